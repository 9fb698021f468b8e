package clusterstate

import (
	"cmp"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// CatchUp is the time that a peer gets to publish its status, and this host to read it, after an outage.
//
// A status carries no usable age: a healthy agent writes nothing for days. It is therefore current only if a change
// would have arrived. A fault that affects all hosts often cuts them off from the API server too, and when the server
// returns, every status still shows the time before the fault.
const CatchUp = 10 * time.Second

// Doubt is the reason why a peer's published status may be outdated.
type Doubt int

// A report has the first doubt that applies.
const (
	// NoDoubt means that the status is current.
	NoDoubt Doubt = iota
	// NoAPI means that this host does not reach the API server.
	NoAPI
	// PeerSilent means that no heartbeats arrive from the peer.
	PeerSilent
	// PeerWithoutAPI means that the peer cannot publish.
	PeerWithoutAPI
	// CatchingUp means that one of the other doubts has ended less than CatchUp ago.
	CatchingUp
)

// Report is what this host knows about a peer.
type Report struct {
	// Agent is the peer's current status, or nil if it is unknown. It comes from the API server if Doubt is NoDoubt,
	// and otherwise directly from the peer.
	Agent *v1alpha1.AgentStatus
	// Published is the last status that this host has read, however old, or nil. Unless Doubt is NoDoubt, it may be a
	// reason to wait or to keep something, but never to stop or exclude.
	Published *v1alpha1.AgentStatus
	Doubt     Doubt
}

// streak is an uninterrupted time during which a condition has held.
type streak struct {
	holds bool
	since time.Duration
}

func (s streak) next(holds bool, now time.Duration) streak {
	if holds == s.holds {
		return s
	}
	return streak{holds: holds, since: now}
}

func (s streak) caughtUp(now time.Duration) bool { return s.holds && now-s.since >= CatchUp }

// peerAccess records since when a peer has been heard, and since when it has also reached the API server.
type peerAccess struct{ heard, publishes streak }

// Peer returns what is known about another node. A status that the peer has relayed counts for maxAge; with 0, only
// the published status counts.
func (s *Store) Peer(id model.NodeID, maxAge time.Duration) Report {
	members, now := s.cfg.Snapshot(), s.cfg.Now()
	var report Report
	if node := s.nodeOf(members, id); node != nil {
		report.Published = node.Status.Agent
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	switch peer, known := members.Peer(id); {
	case !s.reads.holds:
		report.Doubt = NoAPI
	case !known || peer.Silent:
		report.Doubt = PeerSilent
	case !peer.ReachesAPI:
		report.Doubt = PeerWithoutAPI
	case !s.reads.caughtUp(now) || !s.access[id].publishes.caughtUp(now):
		report.Doubt = CatchingUp
	default:
		report.Agent = report.Published
		return report
	}

	if relayed, current := s.relayed.Get(id, now, maxAge); current && maxAge > 0 {
		report.Agent = relayed
	}
	return report
}

// Watched reports whether this host has heard the peer and read from the API server for CatchUp. The peer's published
// status is then the last one that it could write.
func (s *Store) Watched(id model.NodeID) bool {
	now := s.cfg.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reads.caughtUp(now) && s.access[id].heard.caughtUp(now)
}

// CatchingUp reports whether the status of any member may still be from before an outage that has ended.
func (s *Store) CatchingUp() bool {
	members := s.cfg.Snapshot()
	for i := range members.Peers {
		if id := members.Peers[i].ID; members.View.Has(id) && s.Peer(id, 0).Doubt == CatchingUp {
			return true
		}
	}
	return false
}

// PeersShuttingDown returns the statuses of the other members that are still stopping their groups for a shutdown.
// A status from just before an outage counts, because a shutdown is not called off and the result only delays a stop.
func (s *Store) PeersShuttingDown() []*v1alpha1.AgentStatus {
	members := s.cfg.Snapshot()
	var statuses []*v1alpha1.AgentStatus
	for i := range members.Peers {
		peer := &members.Peers[i]
		if peer.Leaving || !members.View.Has(peer.ID) {
			continue
		}
		report := s.Peer(peer.ID, 0)
		publishes := report.Doubt == NoDoubt || report.Doubt == CatchingUp
		node := v1alpha1.Node{Status: v1alpha1.NodeStatus{Agent: report.Published}}
		if publishes && snapshot.ShuttingDown(&node, peer.Generation) {
			statuses = append(statuses, report.Published)
		}
	}
	return statuses
}

// Relayed takes the status that a peer without API access has sent directly (R17).
func (s *Store) Relayed(from model.NodeID, status *v1alpha1.AgentStatus) {
	now := s.cfg.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.relayed.Put(from, status, now)
}

// nodeOf returns a peer's Node, or nil. The API cache has newer statuses than the journal's copy.
func (s *Store) nodeOf(members *state.Snapshot, id model.NodeID) *v1alpha1.Node {
	objects := cmp.Or(s.ownCache(), s.Objects())
	if objects == nil || members.Settings == nil {
		return nil
	}
	node, err := objects.Node(state.NodeName(members.Settings, id))
	if err != nil || node == nil || model.NodeID(node.Status.ID) != id {
		return nil
	}
	return node
}

// notePeers records the beginning and the end of each peer's outages.
func (s *Store) notePeers() {
	members, now := s.cfg.Snapshot(), s.cfg.Now()
	access := make(map[model.NodeID]peerAccess, len(members.Peers))
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range members.Peers {
		peer := &members.Peers[i]
		before := s.access[peer.ID]
		access[peer.ID] = peerAccess{
			heard:     before.heard.next(!peer.Silent, now),
			publishes: before.publishes.next(!peer.Silent && peer.ReachesAPI, now),
		}
	}
	s.access = access
}

// noteAPI records the beginning and the end of this host's outages.
func (s *Store) noteAPI(reachable bool) {
	now := s.cfg.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reads = s.reads.next(reachable, now)
}
