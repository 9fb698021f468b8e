package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// AgreeSelfFence makes a change of selfFence.timeout safe while the nodes learn of it at different times (O4). On entry
// s.SelfFence is the Cluster's value. before is nil on a host without earlier settings.
//
// Each node announces the Cluster's value as it has applied it. It waits for a peer as long as the greater of the two nodes'
// values, and it stops its own resources within the least value of all nodes that are not down. So a lower timeout shortens a
// wait only after the peer has applied it, and a higher one delays a stop only after all peers wait for it.
func AgreeSelfFence(s, before *Settings, nodes []*v1alpha1.Node) {
	configured := s.SelfFence
	for i := range s.Nodes {
		peer := &s.Nodes[i]
		peer.SelfFence = configured
		if peer.ID == s.Self {
			continue
		}
		at := slices.IndexFunc(nodes, func(n *v1alpha1.Node) bool { return n.Name == peer.Name })
		if at < 0 || announcedSelfFence(nodes[at]) == 0 {
			// An agent of the first release announces nothing, and may still use any value that was ever configured.
			peer.SelfFence = max(configured, selfFenceOf(before, peer.ID))
			continue
		}
		announced := announcedSelfFence(nodes[at])
		peer.SelfFence = max(configured, announced)
		if nodes[at].Status.State != v1alpha1.NodeDown {
			s.SelfFence = min(s.SelfFence, announced)
		}
	}
}

// OwnSelfFence returns the value that this node announces. It is never below the deadline that the node keeps.
func OwnSelfFence(s *Settings) time.Duration { return selfFenceOf(s, s.Self) }

// selfFenceOf returns the longest selfFence.timeout that a node may be using; 0 for nil settings or an unknown node.
func selfFenceOf(s *Settings, id model.NodeID) time.Duration {
	if s == nil {
		return 0
	}
	for _, n := range s.Nodes {
		if n.ID == id {
			return cmp.Or(n.SelfFence, s.SelfFence)
		}
	}
	return 0
}

func announcedSelfFence(n *v1alpha1.Node) time.Duration {
	if a := n.Status.Agent; a != nil && a.Guards != nil && a.Guards.SelfFenceTimeout != nil {
		return a.Guards.SelfFenceTimeout.Duration
	}
	return 0
}
