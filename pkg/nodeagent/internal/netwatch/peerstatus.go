package netwatch

import (
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/version"
)

// statusCatchUp is the time that a peer gets to publish its status, and this host to read it, after an API outage.
const statusCatchUp = 10 * time.Second

// noteAPIAccess records whose status may be outdated. A fault that isolates all hosts often cuts them off from the API
// server too. Their statuses then still say Reached, and each host would stop its groups in favour of the others.
func (w *ReachWatcher) noteAPIAccess() {
	s := w.cfg.Snapshot()
	canRead := w.cfg.API.Reachable()
	// An older agent does not reply over the mesh. If the API server runs on this host, only its last status is known.
	peersReply := s.Settings != nil && s.Settings.FunctionalLevel >= version.Level4
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range s.Peers {
		peer := &s.Peers[i]
		cannotPublish := peer.Silent || peersReply && !peer.ReachesAPI
		if cannotPublish || !canRead {
			w.outdatedUntil[peer.ID] = w.cfg.Now() + statusCatchUp
		}
	}
}

// statusIsCurrent reports whether this host would know of a change in the peer's status.
func (w *ReachWatcher) statusIsCurrent(peer model.NodeID) bool {
	canRead := w.cfg.API.Reachable()
	w.mu.Lock()
	defer w.mu.Unlock()
	return canRead && w.cfg.Now() >= w.outdatedUntil[peer]
}
