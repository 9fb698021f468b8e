package checkpoint

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Waiting returns the resources whose start waits for a newer save, by identity. The value is the newest version within reach.
func (s *Service) Waiting() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()

	waiting := map[string]string{}
	for uid, r := range s.resources {
		if status := r.report.status; r.start != nil && status != nil && status.State == v1alpha1.CheckpointWaiting {
			waiting[uid] = cmp.Or(status.Version, protocol.Version{}.String())
		}
	}
	return waiting
}

// Consent takes a value of v1alpha1.AcceptCheckpointAnnotation that names nodes. It applies to the start that is waiting now,
// so nothing remains that could release a later one.
func (s *Service) Consent(uid, accept string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if r := s.resources[uid]; r != nil && r.start != nil {
		r.consent = accept
		s.worker(uid).wakeUp()
	}
}

// givenUp reports whether an operator has declared gone every node that may have a newer save (O69). A member whose answer is
// missing is alive whatever the operator has said, so the start keeps waiting for it.
func (w *worker) givenUp(missing []model.NodeID) bool {
	absent := w.absent(missing)
	if absent == nil {
		return false
	}

	covers := func(accept string) bool {
		version, list, _ := strings.Cut(accept, "/")
		gone := strings.Split(list, ",")
		undeclared := func(node string) bool { return !slices.Contains(gone, node) }
		return version == w.machine.Replica().Head.Version.String() && !slices.ContainsFunc(absent, undeclared)
	}
	return covers(w.want.consent) || covers(w.want.hints.Accept)
}

// absent returns the names of the nodes if all of them are outside the view, and otherwise nil.
func (w *worker) absent(nodes []model.NodeID) []string {
	s := w.service.cfg.Snapshot()
	if s.Settings == nil || s.View == nil {
		return nil
	}

	var names []string
	for _, id := range nodes {
		name := state.NodeName(s.Settings, id)
		if name == "" || s.View.Has(id) {
			return nil
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// keepSuperseded sets this node's save aside before a message replaces it with one that may not descend from it. An operator may
// have given the save up while the node was away, and its writer may never return (O69).
//
// The writer needs no such copy: its files stay in place, and a restore sets them aside (O35).
func (w *worker) keepSuperseded(msg protocol.Message) {
	replica := w.machine.Replica()
	have, next := replica.Head, msg.Head
	if msg.Data == nil || have.Version.IsZero() || replica.Local || next.Version.Compare(have.Version) <= 0 {
		return
	}

	wasAway := replica.Synced != w.service.cfg.Snapshot().Self
	sameOwner := next.Version.View == have.Version.View && next.Version.Epoch == have.Version.Epoch
	if !wasAway || sameOwner || next.Origin == have.Digest || next.Digest == have.Digest {
		return
	}

	store := w.store()
	if w.want.id.UID == "" { // the resource has not been assigned here since the agent started
		store.Owner = "checkpoint " + w.uid
		if working := w.lastWorking.Load(); working != nil {
			store.Owner = working.Owner
		}
	}

	// A failure must not keep this node from storing new saves, because they are not safe without it.
	data, err := w.file.Data()
	if err == nil {
		err = keepArchive(store, kept.Request{Reason: keptSuperseded, Key: have.Digest}, data)
	}
	if err != nil {
		w.log().Error(err, "Failed to keep the checkpoint that this host had before it was away; replacing it with the newest")
	}
}
