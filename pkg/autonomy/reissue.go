package autonomy

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// unconfirmed returns the Failover groups whose assignment only the merged journal has, and no member's copy. known is base with
// that journal applied.
//
// Such an entry may never have been committed. The other members of its view may then have returned to the API server without it,
// and started an assignment that is older by view and by epoch. The entry does not list that owner (J18).
//
// It also returns the groups for which the journal has a superseded entry with a higher epoch. Replayed into a restored backup that
// lacks the newer assignment, that entry would outrank the running owner.
func unconfirmed(base, known *replica.Copy, log []replica.Entry) []*v1alpha1.ResourceGroup {
	journaled := map[string]int64{}
	for i := range log {
		if st := log[i].Status; st != nil && st.Assignment != nil {
			journaled[log[i].UID] = max(journaled[log[i].UID], st.Assignment.Epoch)
		}
	}
	var groups []*v1alpha1.ResourceGroup
	for i, g := range known.Groups {
		outranksCopies := journaled[g.Identity()] > replica.EpochOf(base.Groups[i])
		if outranksCopies && !snapshot.Balanced(g) && enforced(ruleReissue) {
			groups = append(groups, g)
		}
	}
	return groups
}

// reissue returns entries that repeat the groups' assignments in this view, with every node that may run them as an unproven owner.
// The members commit them together with the inherited entries, so no node applies an inherited assignment alone.
func (m *Machine) reissue(known *replica.Copy, groups []*v1alpha1.ResourceGroup, wall time.Time) []replica.Entry {
	if len(groups) == 0 {
		return nil
	}
	absent, running := m.absentNodes(known), m.runningGroups(known)
	starting := m.startingGroups()
	entries := make([]replica.Entry, 0, len(groups))
	for _, g := range groups {
		st := g.Status.DeepCopy()
		a, old := st.Assignment, st.Assignment.Epoch
		a.Epoch = min(max(old, m.lead.starts[g.Identity()])+1, int64(model.MaxEpoch))
		a.ViewID, a.Time = m.view().ID, &metav1.MicroTime{Time: wall.Truncate(time.Microsecond)}
		for _, node := range absent {
			node.Epoch = a.Epoch - 1
			addUnproven(a, node)
		}
		if withdrawFromOthers(a, slices.Concat(running[g.Identity()], starting[g.Identity()])) {
			st.Owner = ""
		}
		if f := st.LastFailover; f != nil && f.Epoch == old {
			f.Epoch = a.Epoch
		}
		if move := st.LastMove; move != nil && move.Epoch == old {
			move.Epoch = a.Epoch
		}
		entries = append(entries, replica.Entry{Time: wall, Namespace: g.Namespace, Name: g.Name, UID: g.Identity(), Status: st, Decided: true})
	}
	return entries
}

// withdrawFromOthers turns the assignment into a withdrawal if a member other than its owner may run the group, and reports whether
// it did. A node in the view is proven stopped only by releasing the group (O1).
func withdrawFromOthers(a *v1alpha1.Assignment, runners []v1alpha1.UnprovenOwner) bool {
	if !slices.ContainsFunc(runners, func(r v1alpha1.UnprovenOwner) bool { return r.NodeID != a.NodeID || r.Generation != a.Generation }) {
		return false
	}
	if a.Node != "" {
		a.Target, a.Node, a.NodeID, a.Generation = a.Node, "", 0, 0
	}
	for _, r := range runners {
		addUnproven(a, r)
	}
	return true
}

// addUnproven lists a node generation once, with its highest epoch.
func addUnproven(a *v1alpha1.Assignment, o v1alpha1.UnprovenOwner) {
	at := slices.IndexFunc(a.Unproven, func(x v1alpha1.UnprovenOwner) bool { return x.NodeID == o.NodeID && x.Generation == o.Generation })
	if at < 0 {
		a.Unproven = append(a.Unproven, o)
	} else {
		a.Unproven[at].Epoch = max(a.Unproven[at].Epoch, o.Epoch)
	}
}

// absentNodes returns the nodes that may run anything, as in J6.
func (m *Machine) absentNodes(known *replica.Copy) []v1alpha1.UnprovenOwner {
	departed := m.departed(known.Objects(m.cfg.Cluster))
	var absent []v1alpha1.UnprovenOwner
	for _, n := range known.Nodes {
		if id := model.NodeID(n.Status.ID); id != 0 && !m.st.View.Has(id) && !slices.Contains(departed, id) {
			absent = append(absent, v1alpha1.UnprovenOwner{Node: n.Name, NodeID: n.Status.ID, Generation: n.Status.Generation})
		}
	}
	return absent
}

// runningGroups returns the members that run each group, by the group's identity.
func (m *Machine) runningGroups(known *replica.Copy) map[string][]v1alpha1.UnprovenOwner {
	running := map[string][]v1alpha1.UnprovenOwner{}
	objects := known.Objects(m.cfg.Cluster)
	for _, member := range m.st.View.Members {
		node, report := objects.NodeByID(int32(member.ID)), m.lead.members[member.ID].report
		if node == nil || report == nil || report.Agent.Generation != int64(member.Generation) {
			continue
		}
		for i := range report.Agent.Groups {
			if g := &report.Agent.Groups[i]; g.Epoch != 0 {
				owner := v1alpha1.UnprovenOwner{Node: node.Name, NodeID: node.Status.ID, Generation: report.Agent.Generation, Epoch: g.Epoch}
				running[g.UID] = append(running[g.UID], owner)
			}
		}
	}
	return running
}

// startingGroups returns the members that may start each group before the reissued entries are committed, by the group's identity.
// Until then a member applies its own copy, and then the merged one. No report shows such a start in time.
func (m *Machine) startingGroups() map[string][]v1alpha1.UnprovenOwner {
	starting := map[string][]v1alpha1.UnprovenOwner{}
	if !enforced(ruleStarting) {
		return starting
	}
	for _, inView := range m.st.View.Members {
		member := m.lead.members[inView.ID]
		released := member.releasedEpochs()
		for _, applied := range []*replica.Copy{member.at.Copy, m.lead.base} {
			if applied == nil {
				continue
			}
			for _, g := range applied.Groups {
				next := starterOf(g.Status.Assignment)
				isMember := next.NodeID == int32(inView.ID) && next.Generation == int64(inView.Generation)
				if isMember && next.Epoch >= released[g.Identity()] {
					starting[g.Identity()] = append(starting[g.Identity()], next)
				}
			}
		}
	}
	return starting
}

// starterOf returns the node that an assignment allows to start: its owner, or the successor of a hand-over (O49).
func starterOf(a *v1alpha1.Assignment) v1alpha1.UnprovenOwner {
	if a != nil && a.Node != "" {
		return v1alpha1.UnprovenOwner{Node: a.Node, NodeID: a.NodeID, Generation: a.Generation, Epoch: a.Epoch}
	}
	if next := snapshot.Assignment(a).Successor(); next != nil {
		return v1alpha1.UnprovenOwner{Node: next.Node, NodeID: int32(next.ID), Generation: int64(next.Generation), Epoch: int64(next.Epoch)}
	}
	return v1alpha1.UnprovenOwner{}
}

// releasedEpochs returns the last withdrawal that the member has completed, by the group's identity. It refuses lower epochs (O6).
func (m *member) releasedEpochs() map[string]int64 {
	released := map[string]int64{}
	if m.report == nil {
		return released
	}
	for i := range m.report.Agent.Groups {
		g := &m.report.Agent.Groups[i]
		released[g.UID] = g.Released
	}
	return released
}
