package checkpoint

import (
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/archive"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/version"
)

const (
	// pollInterval is how often the owner compares the files' metadata.
	pollInterval = 200 * time.Millisecond
	// After a change, the owner waits until the files have been still for settleInterval, so that it rarely saves a half-written
	// file. It stops waiting after maxSettle.
	settleInterval = 50 * time.Millisecond
	maxSettle      = 300 * time.Millisecond
	// maxInFlight is how long a new save waits for the previous one to reach all nodes. Without that wait, files that change all
	// the time might never have a safe save.
	maxInFlight = time.Second
	// rereadInterval is how often the contents are compared, because a write through a memory mapping may leave the metadata alone.
	rereadInterval = 30 * time.Second
	// retryInterval is the pause after a failed save.
	retryInterval = time.Second
)

// watch is the state of the search for changes.
type watch struct {
	roots     []string
	signature uint64
	// dirty is set from when a change was noticed until it is saved.
	dirty bool
	// moving says that the last poll found a change. changedAt is when that run of changes began.
	moving              bool
	changedAt           time.Duration
	nextPoll, attempted time.Duration
	failed              bool
}

func (t *watch) changing() bool { return t.dirty && !t.failed }

func (t *watch) markDirty(now time.Duration) {
	if !t.dirty {
		t.dirty, t.changedAt = true, now
	}
}

// settled records a poll, and reports whether the files may be saved. Each run of changes gets its own maxSettle, even if an earlier
// change is still unsaved: otherwise the first part of a file that is being rewritten would be saved at once.
func (t *watch) settled(moved bool, now time.Duration) bool {
	if moved && !t.moving {
		t.changedAt = now
	}
	if t.moving = moved; moved {
		t.markDirty(now)
	}
	return !moved || now-t.changedAt >= maxSettle
}

// beginSaving makes the host's files the checkpoint. If they were not all just restored, it keeps the save that they replace: they may
// be half written after a power cut.
func (w *worker) beginSaving(keepPrevious bool) {
	w.machine.UseLocalFiles()
	head := w.machine.Replica().Head
	previous, err := w.file.Data()
	// The first poll saves again, because a change in the same tick of the file system's clock would not show in the metadata.
	w.watch = watch{}
	w.save()
	if !keepPrevious || err != nil || head.Digest == w.machine.Replica().Head.Digest {
		return
	}
	if err := w.setSaveAside(previous); err != nil {
		w.log().Error(err, "Failed to back up the save that the host's newer files replace")
	}
}

// poll saves the files of the running resource if they have changed.
func (w *worker) poll() {
	now, t := w.now(), &w.watch
	if !w.machine.Owner() {
		if w.machine.Adopt(w.want.epoch); w.machine.Owner() {
			w.beginSaving(true)
			// The files may have changed since the start, so they must not displace a version that is known to work.
			if w.lastWorking.Load() == nil {
				w.beginTrial("")
			}
		}
		return
	}
	if now < t.nextPoll {
		return
	}
	signature, _ := archive.Signature(w.want.roots) // the save reports the same error
	moved := signature != t.signature || !slices.Equal(t.roots, w.want.roots)
	t.signature, t.roots = signature, w.want.roots
	settled := t.settled(moved, now)
	held := w.machine.Busy() && now-t.attempted < maxInFlight || t.failed && now-t.attempted < retryInterval
	if (t.dirty || now-t.attempted >= rereadInterval) && settled && !held {
		if w.save(); moved {
			t.markDirty(now)
		}
	}
	t.nextPoll = now + pollInterval
	if t.changing() {
		t.nextPoll = now + settleInterval
	}
}

// stop makes the final save.
func (w *worker) stop(request *stopRequest) {
	w.stopping = request
	if len(w.want.roots) > 0 {
		if w.machine.Stop(request.view); w.machine.Owner() {
			w.save()
		}
	}
	w.watch = watch{}
}

func (w *worker) read() (*archive.Archive, []byte, error) {
	settings := w.service.cfg.Snapshot().Settings
	w.reader.ACLs = settings != nil && settings.FunctionalLevel >= version.Level3 // older agents would restore only the mode
	files, err := w.reader.Read(w.want.roots)
	if err != nil {
		return nil, nil, err
	}
	if !w.want.numericOwners {
		files.NameOwners()
	}
	data, err := files.Encode()
	return files, data, err
}

// save never fails the resource: the last safe save stays, and the status reports the error.
func (w *worker) save() {
	files, data, err := w.read()
	if err == nil {
		err = w.checkNothingLost(files)
	}
	if err == nil {
		err = w.machine.Save(w.now(), archive.Digest(data), data)
	}
	t := &w.watch
	if t.attempted = w.now(); err == nil {
		t.dirty, t.failed, w.progress.failure = false, false, ""
		return
	}
	if t.markDirty(t.attempted); errors.Is(err, archive.ErrChanging) || errors.Is(err, protocol.ErrNotOwner) {
		return
	}
	if !t.failed {
		w.log().Error(err, "Failed to save a checkpoint; a failover would restore older files")
	}
	t.failed, w.progress.failure = true, "changes are not being saved, so a failover would restore older files: "+describe(err)
}
