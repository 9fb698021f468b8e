package autonomy

import (
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Wait returns the members that hold up the journal while that matters (R17). A member that merely cannot join an idle session is
// not among them. The caller checks whether their exclusion would serve anything.
func (m *Machine) Wait() membership.Wait {
	pauseBetweenSessions := writesToLeave * m.cfg.WriteTime // it can outlast a recovery of slow disks
	w := membership.Wait{Patience: m.joinTimeout() + pauseBetweenSessions}
	view := m.st.View
	if !m.st.Acting || view == nil || !m.urgent() {
		return w
	}
	if view.ID.Coordinator != m.cfg.Self {
		// The coordinator writes to each member at least once a second, also while it waits for another.
		w.For = []model.NodeID{view.ID.Coordinator}
		w.Progress = m.leadsHeard
		return w
	}
	if m.lead != nil {
		w.Progress = uint64(m.lead.commit)
	}
	for i := range m.st.Peers {
		if p := &m.st.Peers[i]; view.Has(p.ID) && m.lags(p) {
			w.For = append(w.For, p.ID)
		}
	}
	return w
}

// Pausing reports whether this node has ended a session, and deliberately opens no other yet. It stays true for one more
// write, so that the members can see the next session begin.
func (m *Machine) Pausing(now time.Duration) bool { return now < m.resumed }

// MemberReports returns the last report of each member of the session that this node leads.
func (m *Machine) MemberReports() map[model.NodeID]*Report {
	if m.lead == nil {
		return nil
	}
	reports := map[model.NodeID]*Report{}
	for id, o := range m.lead.members {
		if o.report != nil {
			reports[id] = o.report
		}
	}
	return reports
}

// HoldsRequest reports whether this node leads a session in which an operator's request waits for a member's disk.
func (m *Machine) HoldsRequest() bool {
	l := m.lead
	return l != nil && slices.ContainsFunc(l.log[l.commit-l.trim:], func(e replica.Entry) bool { return e.Request != nil })
}

// Informed reports whether no member of the acting view has a journal that this node lacks. On the coordinator, no
// member may lack the merged copy either, because such a member's complaints rest on outdated objects (R17).
func (m *Machine) Informed() bool {
	if l := m.lead; l != nil && !l.over && !l.all(func(o *member) bool { return o.at.Begun }) {
		return false
	}
	// Without a session or the API server, nothing has updated the copy of a member that has just joined.
	return m.merged() || m.Told() && !m.ViewPending() && m.anyReaches()
}

// lags reports whether the coordinator waits for a member to join the session, to store its entries, or to leave it.
func (m *Machine) lags(p *membership.PeerStatus) bool {
	l := m.lead
	if l == nil || l.over {
		// No session opens while a connection is down. Membership finds out which one that is.
		return p.Pending || m.cfg.Unlinked && !m.anyReaches()
	}
	o := l.members[p.ID]
	if o == nil {
		return false
	}
	return !o.joined || l.running && (!o.at.Begun || o.at.Has < l.end())
}

// urgent reports whether a journal keeps the manager from deciding, or the hosts have something to decide without it.
func (m *Machine) urgent() bool {
	if m.anyReaches() {
		return m.ViewPending()
	}
	c := m.saved.Copy
	if !m.cfg.Decides || c == nil || c.Cluster == nil || c.Cluster.Spec.Maintenance {
		return false
	}
	l := m.lead
	if l == nil {
		return m.groupIsDown(c, m.report)
	}
	undelivered := slices.ContainsFunc(l.log[l.commit-l.trim:], func(e replica.Entry) bool { return e.Decided || e.Request != nil })
	standsStill := !l.running || !l.all(func(o *member) bool { return o.at.Begun && o.at.Has >= l.end() })
	return standsStill && (undelivered || !l.all(func(o *member) bool { return !m.groupIsDown(c, o.report) }))
}

// groupIsDown reports whether a group waits for a failover that no decision has considered yet. report may be nil.
func (m *Machine) groupIsDown(c *replica.Copy, report *Report) bool {
	failedAt := map[string]int64{}
	if report != nil {
		for i := range report.Agent.Groups {
			if g := &report.Agent.Groups[i]; g.FailoverWanted != nil {
				failedAt[g.UID] = g.FailoverWanted.Epoch
			}
		}
	}
	return slices.ContainsFunc(c.Groups, func(g *v1alpha1.ResourceGroup) bool {
		a := g.Status.Assignment
		failed := WantsOwner(g) && a.Node != "" && failedAt[g.Identity()] == a.Epoch && g.Status.FailedSince == nil
		return failed || BetweenOwners(g, m.st.View)
	})
}

// WantsOwner reports whether a failover group has had an assignment, and should be online.
func WantsOwner(g *v1alpha1.ResourceGroup) bool {
	wanted := !g.Spec.Maintenance && g.Spec.DesiredState != v1alpha1.DesiredOffline && g.DeletionTimestamp == nil
	return wanted && g.Status.Assignment != nil && !snapshot.Balanced(g)
}

// BetweenOwners reports whether a group that wants an owner has lost it, or is on its way to another.
func BetweenOwners(g *v1alpha1.ResourceGroup, view *membership.View) bool {
	a := g.Status.Assignment
	switch {
	case !WantsOwner(g):
		return false
	case a.Node == "":
		return a.Target != ""
	}
	return !view.HasMember(memberOf(a.NodeID, a.Generation))
}
