package autonomy

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

// fencingEntries returns an entry for each node whose fencing state differs from the journal's. o has the members' reports.
func (m *Machine) fencingEntries(o *snapshot.Objects, wall time.Time) []replica.Entry {
	if !replica.Extended(o.Cluster) {
		return nil
	}
	journal := m.lead.base.Objects(m.cfg.Cluster)
	var entries []replica.Entry
	for _, n := range o.Nodes {
		before, now := replica.FencingOf(journal.Node(n.Name)), replica.FencingOf(n)
		var events []status.Event
		if enforced(ruleProof) {
			now.Proof, events = status.FencingProof(n, o.Nodes)
		}
		if !equality.Semantic.DeepEqual(before, now) {
			entries = append(entries, replica.Entry{Time: wall, Name: n.Name, UID: string(n.UID), Fencing: now, Events: events})
		}
	}
	return entries
}

// Granted reports whether the journal's copy of a Node has the node's claim to fence another: a Running record for an attempt
// that has not begun. Of two members with a claim, the later one finds the earlier claim in the same copy and yields (J16).
func Granted(claim *v1alpha1.AgentFencing, claimant *v1alpha1.Node) bool {
	if !enforced(ruleClaim) {
		return true
	}
	return claimant != nil && slices.ContainsFunc(replica.FencingOf(claimant).Fencings, func(k v1alpha1.AgentFencing) bool {
		return k.State == v1alpha1.FencingRunning && k.NodeID == claim.NodeID && k.Generation == claim.Generation && k.Time.Equal(claim.Time)
	})
}

// departed returns the absent nodes that announced a clean leave in their newest known generation. They run nothing, and
// nobody fences them, so they are no unproven owners (J6).
func (m *Machine) departed(o *snapshot.Objects) []model.NodeID {
	var ids []model.NodeID
	for _, p := range m.st.Peers {
		n := o.NodeByID(int32(p.ID))
		if (p.Left || p.Leaving) && !m.st.View.Has(p.ID) && n != nil && int64(p.Generation) >= n.Status.Generation {
			ids = append(ids, p.ID)
		}
	}
	return ids
}
