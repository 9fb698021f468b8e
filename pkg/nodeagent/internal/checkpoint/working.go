package checkpoint

// A save spreads a mistake to every node as fast as any other change. Each node therefore also keeps the last working
// versions: the files with which the resource has started, and then kept running. Only an operator restores them.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/archive"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
)

const (
	// worksAfter is how long a resource must stay online. Many servers count as started before they read their files.
	worksAfter = 10 * time.Second
	// maxWorking is above one because a resource can also fail later.
	maxWorking = 3
	// workingPrefix and a digest form the key of a kept entry.
	workingPrefix = "working "
	// workingKind is the message with a working version. It has no view, so older agents ignore it.
	workingKind protocol.Kind = "working"
)

type workingHeader struct {
	Kind protocol.Kind `json:"kind"`
	// Resource is namespace/name.
	Resource string `json:"resource"`
}

// trial follows the files with which the resource was started on this node.
type trial struct {
	data   []byte
	passed bool
	// The members of view get the files at sendAt, when their connections are up. sendAt is 0 after that.
	view   model.ViewID
	sendAt time.Duration
}

// Started implements monitor.CheckpointAdviser.
func (s *Service) Started(uid string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.resources[uid]; r != nil {
		r.onlineAt = s.cfg.Now()
	}
}

// Advice implements monitor.CheckpointAdviser.
func (s *Service) Advice(uid string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := s.workers[uid]
	if w == nil || len(w.untested) == 0 {
		return ""
	}
	last := w.lastWorking.Load()
	if last == nil || slices.Contains(w.untested, strings.TrimPrefix(last.Key, workingPrefix)) {
		return ""
	}
	return fmt.Sprintf("its checkpoint has changed since its last good start; to go back to the files of %s, "+
		"run quorate-agent kept restore %s on this node", last.Created.Format(time.RFC3339), last.ID)
}

// beginTrial takes the files that have just been saved at a start. restoredFrom is the digest of the save that they
// came from, if any. It differs from theirs if the hosts have different user ids.
func (w *worker) beginTrial(restoredFrom string) {
	w.trial = trial{}
	if !w.watch.dirty {
		w.trial.data, _ = w.file.Data() // the next save reports an unreadable replica
	}
	w.setUntested(archive.Digest(w.trial.data), restoredFrom)
}

func (w *worker) setUntested(digests ...string) {
	w.service.mu.Lock()
	defer w.service.mu.Unlock()
	w.untested = digests
}

// followTrial has all members keep the files once the resource has stayed online, or until it was stopped on request.
func (w *worker) followTrial(cluster *protocol.Cluster) {
	t, now := &w.trial, w.now()
	if t.data == nil {
		return
	}
	stayed := w.saving() && w.want.onlineAt != 0 && now-w.want.onlineAt >= worksAfter
	stoppedInOrder := w.want.stop != nil && w.want.stop.orderly
	switch {
	case !t.passed && (stayed || stoppedInOrder):
		t.passed, t.view = true, cluster.View
		w.setUntested()
		w.keepWorking(w.want.id.String(), t.data)
		w.sendWorking(cluster)
	case t.passed && t.view != cluster.View:
		t.view, t.sendAt = cluster.View, now+worksAfter
	case t.sendAt != 0 && now >= t.sendAt:
		t.sendAt = 0
		w.sendWorking(cluster)
	}
	if w.want.stop != nil {
		w.trial = trial{}
	}
}

func (w *worker) sendWorking(cluster *protocol.Cluster) {
	raw, err := pack(workingHeader{Kind: workingKind, Resource: w.want.id.String()}, w.trial.data)
	if err != nil {
		w.log().Error(err, "Failed to encode a working version of the checkpoint; only this node keeps it")
		return
	}
	for _, member := range cluster.Members {
		if member != cluster.Self.ID {
			w.service.cfg.Send(member, w.uid+"/"+string(workingKind), raw)
		}
	}
}

func (s *Service) receiveWorking(uid string, raw []byte) {
	if header, data, err := unpack[workingHeader](raw); err == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.worker(uid).keepWorking(header.Resource, data)
	}
}

// workingVersion waits to be kept.
type workingVersion struct {
	owner string
	data  []byte
}

// keepWorking does not block: writing many files must not delay the worker's answers to other nodes.
func (w *worker) keepWorking(owner string, data []byte) {
	if w.nextWorking.Swap(&workingVersion{owner, data}) != nil {
		return // the goroutine of the replaced version takes this one
	}
	go func() {
		w.keeping.Lock()
		defer w.keeping.Unlock()
		next := w.nextWorking.Swap(nil)
		if err := addWorking(w.service.store(w.uid, next.owner), next.data); err != nil {
			w.service.cfg.Log.Error(err, "Failed to keep a working version of a checkpoint; this node cannot offer it",
				"resource", next.owner)
		}
		w.findLastWorking()
	}()
}

func (w *worker) findLastWorking() {
	var last *kept.Entry
	if all := workingVersions(w.service.store(w.uid, "")); len(all) > 0 {
		last = &all[len(all)-1]
	}
	w.lastWorking.Store(last)
}

// workingVersions returns the oldest first. An unreadable store has none to offer.
func workingVersions(store kept.Store) []kept.Entry {
	entries, _ := store.List()
	return slices.DeleteFunc(entries, func(e kept.Entry) bool { return !strings.HasPrefix(e.Key, workingPrefix) })
}

func addWorking(store kept.Store, data []byte) error {
	request := kept.Request{Reason: keptWorking, Key: workingPrefix + archive.Digest(data), Hold: true}
	if all := workingVersions(store); len(all) == 0 || all[len(all)-1].Key != request.Key {
		if err := keepArchive(store, request, data); err != nil {
			return err
		}
	}
	// A good start verifies the files that have replaced the other entries.
	return errors.Join(store.Confirm(time.Now()), trimWorking(store, maxWorking))
}

// trimWorking discards all but the newest working versions.
func trimWorking(store kept.Store, keep int) (err error) {
	all := workingVersions(store)
	for _, e := range all[:max(0, len(all)-keep)] {
		err = errors.Join(err, store.Discard(context.Background(), e.ID))
	}
	return err
}
