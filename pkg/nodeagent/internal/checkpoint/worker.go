package checkpoint

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/archive"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
)

// slot holds the newest message of one kind from one peer.
type slot struct {
	from model.NodeID
	kind protocol.Kind
}

// worker does all I/O for one resource, so that a slow file system delays no other.
type worker struct {
	service *Service
	uid     string
	file    replicaFile
	wake    chan struct{}

	// Service.mu guards these.
	inbox      map[slot]protocol.Message
	lastWanted time.Duration
	retired    bool
	// busy is set during a step, which began at busySince.
	busy      bool
	busySince time.Duration
	// untested has the digests of the files of the last start, until the resource has proved to run with them.
	untested []string

	// keeping is held while a working version is written.
	keeping     sync.Mutex
	nextWorking atomic.Pointer[workingVersion]
	lastWorking atomic.Pointer[kept.Entry]

	// Only the worker's goroutine uses the rest. want is the resource as of the current step.
	machine *protocol.Machine
	want    resource
	// claimed is the start for which the machine looks for the newest save, and answered the last one that has its result.
	claimed, answered *startRequest
	claimedAt         time.Duration
	stopping          *stopRequest
	reader            archive.Reader
	watch             watch
	progress          progress
	trial             trial
	lastError         string
}

func newWorker(s *Service, uid string) *worker {
	return &worker{
		service: s, uid: uid, file: replicaFile(filepath.Join(s.dir, uid+saveSuffix)), wake: make(chan struct{}, 1),
		inbox: map[slot]protocol.Message{}, lastWanted: s.cfg.Now(),
	}
}

func (w *worker) wakeUp() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

func (w *worker) now() time.Duration { return w.service.cfg.Now() }

func (w *worker) log() logr.Logger {
	if w.want.id.UID == "" {
		return w.service.cfg.Log.WithValues("uid", w.uid)
	}
	return w.service.cfg.Log.WithValues("resource", w.want.id.String())
}

// load begins with the replica on disk.
func (w *worker) load() {
	replica, _, err := w.file.read()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		w.log().Error(errors.Join(err, os.Rename(string(w.file), string(w.file)+".unreadable")),
			"Failed to read a checkpoint; setting it aside and using the copies of other nodes")
	}
	w.machine = protocol.New(w.file, replica)
	if witness := w.service.cfg.Witness; witness != nil {
		w.machine.SetWitness(witness("checkpoint/"+w.uid, w.wakeUp))
	}
}

func (w *worker) run(ctx context.Context) {
	w.load()
	w.keeping.Lock()
	w.findLastWorking()
	w.keeping.Unlock()
	for ctx.Err() == nil && w.step() {
		var timeout <-chan time.Time
		if w.watch.changing() {
			timeout = time.After(settleInterval)
		} else if w.saving() || w.machine.Busy() {
			timeout = time.After(pollInterval)
		}
		select {
		case <-ctx.Done():
		case <-w.wake:
		case <-timeout:
		}
	}
}

// step does what is due, and reports whether the worker is still needed.
func (w *worker) step() bool {
	s := w.service
	s.mu.Lock()
	cluster, inbox, retired := s.cluster, w.inbox, w.retired
	w.inbox, w.busy, w.busySince = map[slot]protocol.Message{}, true, w.now()
	if r := s.resources[w.uid]; r != nil {
		if r.epoch != w.want.epoch {
			w.progress = progress{saves: w.progress.saves}
		}
		w.want, r.stop = *r, nil
	} else {
		w.want = resource{}
	}
	s.mu.Unlock()
	if retired {
		w.retire()
		return false
	}
	w.machine.Observe(cluster)
	if w.want.generation != cluster.Self.Generation {
		w.want.running = false // it is about to be stopped, and may already run elsewhere
	}
	// The final save goes before any answer to the next owner.
	if w.want.stop != nil {
		w.stop(w.want.stop)
	}
	w.followTrial(&cluster)
	for from, msg := range inbox {
		w.receive(from.from, msg)
	}
	w.start()
	if len(w.want.roots) == 0 && w.want.running {
		w.machine.Release()
	} else if w.saving() {
		w.poll()
	}
	w.machine.Tick(w.now())
	for _, e := range w.machine.Outbox() {
		s.send(w.uid, e)
	}
	w.publish()
	w.reportWait()
	if w.stopping != nil && (w.machine.Safe() || !w.machine.Owner()) {
		close(w.stopping.done)
		w.stopping = nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	w.busy = false
	return true
}

// reportWait names the members that delay a start, or keep saves from becoming safe (R17). The former owner may be reading a slow file
// system, so it gets the time to answer that it is stalled.
func (w *worker) reportWait() {
	wait := w.machine.Wait(w.saving())
	wait.Progress += w.progress.saves
	wait.Patience = stalledAfter
	w.service.cfg.OnWait.Report("checkpoint "+w.uid, wait)
}

func (w *worker) saving() bool { return w.want.running && len(w.want.roots) > 0 }

func (w *worker) retire() {
	w.machine.DropDeposit()
	// The last one stays for an operator to discard: the hosts' own files may be the ones that do not work.
	if err := trimWorking(w.store(), 1); err != nil {
		w.log().Error(err, "Failed to discard the working versions of a checkpoint that no longer exists")
	}
	if err := os.Remove(string(w.file)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		w.log().Error(err, "Failed to delete the checkpoint of a resource that no longer has one")
	}
	s := w.service
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.workers, w.uid)
	if r := s.resources[w.uid]; r != nil && (r.start != nil || r.running && len(r.roots) > 0) {
		s.worker(w.uid) // it has got checkpoints again meanwhile
	} else if r != nil && !r.running {
		delete(s.resources, w.uid)
	}
}

func (w *worker) receive(from model.NodeID, msg protocol.Message) {
	if msg.Kind == protocol.Stalled && w.claimed != nil && w.lastError != string(msg.Kind) {
		w.lastError = string(msg.Kind)
		w.log().Info("A node's file system hangs; not waiting for its final save of the checkpoint", "node", w.names([]model.NodeID{from}))
	}
	w.keepSuperseded(msg)
	err := w.machine.Receive(w.now(), from, msg)
	if err == nil {
		return
	}
	if msg.Kind == protocol.Reply && w.claimed != nil {
		w.failStart(err)
	}
	// Temporary names differ between attempts, so only the cause is compared.
	if cause := cause(err); cause != w.lastError {
		w.lastError = cause
		w.log().Error(err, "Failed to replicate a checkpoint; its saves are not safe until this node can store them")
	}
}

// cause returns the text of the system call's error if there is one, which names no file.
func cause(err error) string {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno.Error()
	}
	return err.Error()
}
