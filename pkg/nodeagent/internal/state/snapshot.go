package state

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/heartbeat"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
)

// SnapshotInterval is the longest time between two snapshots, and between two steps of the membership loop. It also bounds how
// soon the loop joins a network whose address has appeared.
const SnapshotInterval = 250 * time.Millisecond

// Snapshot is the node's membership state as the membership loop last published it. It is immutable.
type Snapshot struct {
	membership.Status
	Settings *Settings
	Links    []heartbeat.Link
	// Speech is the protocol version and the key in use with each peer.
	Speech []heartbeat.Peer
	// Keys are the ids of the heartbeat keys in force, newest first.
	Keys []heartbeat.KeyID
	// Listening tells for each internal network whether heartbeats can be received on it.
	Listening map[string]bool
	Heartbeat heartbeat.Stats
	// Installed is the wall clock at the installation of the view; Detect is how long the last lost member had been silent then.
	Installed time.Time
	Detect    time.Duration
	// Trouble says why the membership loop cannot do its work, such as a state directory that cannot be written.
	Trouble string
}

// Reporting reports whether this node should publish the view. While a member is silent a new view is imminent, so a node
// that became the reporter through that silence waits: its write would delay the one that matters.
func (s *Snapshot) Reporting() bool {
	if !s.Acting || s.Reporter != s.Self.ID {
		return false
	}
	for _, m := range s.View.Members {
		if p, found := s.Peer(m.ID); found && p.Silent {
			return false
		}
	}
	return true
}

// Peer returns the status of another node. It returns false for this node and for unknown ones.
func (s *Snapshot) Peer(id model.NodeID) (membership.PeerStatus, bool) {
	for _, p := range s.Peers {
		if p.ID == id {
			return p, true
		}
	}
	return membership.PeerStatus{}, false
}

// LinkState converts a heartbeat link's state to its API value.
func LinkState(l heartbeat.Link) v1alpha1.LinkState {
	if l.Up {
		return v1alpha1.LinkUp
	}
	return v1alpha1.LinkDown
}

// KeyIDs returns the ids of the heartbeat keys in use, newest first.
func KeyIDs(s *Snapshot) []string {
	var ids []string
	for _, id := range s.Keys {
		ids = append(ids, fmt.Sprintf("%08x", uint32(id)))
	}
	return ids
}

// MembersPending reports whether another member of the view takes its assignments from a journal.
func (s *Snapshot) MembersPending() bool {
	if s.View == nil {
		return false
	}
	for _, m := range s.View.Members {
		if p, found := s.Peer(m.ID); found && p.Pending {
			return true
		}
	}
	return false
}

// Quorate reports whether this node is in a view and may keep its resources running.
func (s *Snapshot) Quorate() bool { return s.Keeping && s.View != nil }

// NodeReachesAPI reports whether the heartbeats of a node, which may be this one, say that it reaches the API server.
func (s *Snapshot) NodeReachesAPI(id model.NodeID) bool {
	peer, _ := s.Peer(id)
	return peer.ReachesAPI || id == s.Self.ID && s.ReachesAPI
}

// AnyReachesAPI reports whether any member of the view reaches the API server.
func (s *Snapshot) AnyReachesAPI() bool {
	return s.ReachesAPI || s.View != nil && slices.ContainsFunc(s.View.Members, func(m model.Member) bool {
		p, found := s.Peer(m.ID)
		return found && p.ReachesAPI && !p.Silent
	})
}

// IsLiveMember reports whether a peer is in the view and not silent, so that its Node status is current.
func IsLiveMember(s *Snapshot, id model.NodeID) bool {
	p, known := s.Peer(id)
	return known && !p.Silent && s.View.Has(id)
}
