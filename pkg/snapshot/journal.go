package snapshot

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// sessionGap is less than the distance of a session's epochs from the last assignment (J4), and more than the manager's steps.
const sessionGap = 128

// JournalPending says that a member of the last view goes by what was decided without the API server: that is written here before
// anything new is decided.
func (o *Objects) JournalPending() bool {
	return o.anyMember(func(j *v1alpha1.AgentJournal) bool { return j.Pending }) || o.journalAhead()
}

// journalAhead reports whether any node, member or not, has a journal entry from the published view or a later one. The epochs
// that such a node reports are a session's, and the manager must not continue from them (J14).
func (o *Objects) journalAhead() bool {
	published, _ := o.Published()
	return published != nil && slices.ContainsFunc(o.Nodes, func(n *v1alpha1.Node) bool {
		a := n.Status.Agent
		return a != nil && a.Journal != nil && a.Journal.Pending && a.Journal.LastView > 0 && a.Journal.LastView >= published.ID.Number
	})
}

// UnreportedEpochs returns the sum of the epochs of sessions that resource statuses show and their writers' Nodes do not yet;
// 0 if there are none. The two statuses are separate writes and arrive in any order, so a journal may be pending (J14).
func (o *Objects) UnreportedEpochs() (sum int64) {
	published, _ := o.Published()
	// spec.autonomy does not matter: hosts that were cut off when it was disabled have gone on deciding.
	if published == nil || o.Cluster == nil || !slices.ContainsFunc(o.Resources, showsHighEpoch) {
		return 0
	}
	groups := make(map[model.GroupKey]*v1alpha1.ResourceGroup, len(o.Groups))
	for _, g := range o.Groups {
		groups[Key(g)] = g
	}
	inView := func(node string) bool {
		n := o.Node(node)
		return n != nil && slices.ContainsFunc(published.Members, func(m v1alpha1.AgentViewMember) bool { return m.ID == n.Status.ID })
	}
	for _, r := range o.Resources {
		g, st := groups[GroupKeyOf(r)], &r.Status
		if g == nil || g.Status.Assignment == nil || Moving(r) {
			continue
		}
		// A status from outside the view counts only if it would make policy raise the owner's epoch (O7).
		if o.unreported(g, st.Node, st.Epoch) && (inView(st.Node) || inView(g.Status.Assignment.Node)) {
			sum += st.Epoch
		}
		for i := range g.Status.Members {
			m := &g.Status.Members[i]
			if above := epochAbove(r, m); o.unreported(g, m.Node, above) && inView(m.Node) {
				sum += above
			}
		}
	}
	return sum
}

func showsHighEpoch(r *v1alpha1.Resource) bool {
	return r.Status.Epoch > sessionGap || slices.ContainsFunc(r.Status.Members, func(m v1alpha1.ResourceMember) bool { return m.Epoch > sessionGap })
}

// unreported reports whether an epoch is high enough to be a session's, and the node does not report it for the group.
func (o *Objects) unreported(g *v1alpha1.ResourceGroup, node string, shown int64) bool {
	if shown <= g.Status.Assignment.Epoch+sessionGap {
		return false
	}
	n := o.Node(node)
	if n == nil {
		return true
	}
	report := AgentReport(n, g.Identity())
	return report == nil || max(report.Epoch, report.Released, report.Floor) < shown
}

// JournalLost says that a member does not know all of what was decided without the API server: a node outside the view that has not
// reported since may have run anything (O6).
func (o *Objects) JournalLost() bool {
	return o.anyMember(func(j *v1alpha1.AgentJournal) bool { return j.Lost })
}

// JournalPage is the page that the reporter of the last view has published, with its token; empty when it has none.
func (o *Objects) JournalPage() (page []byte, token string) {
	_, reporter := o.Published()
	if reporter == nil || reporter.Status.Agent.Journal == nil {
		return nil, ""
	}
	return reporter.Status.Agent.Journal.Page, reporter.Status.Agent.Journal.Token
}

// Unheard says that a member of the last view has not reported since its present life began: nobody here knows what it runs.
func (o *Objects) Unheard() bool {
	published, _ := o.Published()
	if published == nil {
		return false
	}
	return slices.ContainsFunc(published.Members, func(m v1alpha1.AgentViewMember) bool {
		n := o.NodeByID(m.ID)
		return n != nil && (n.Status.Agent == nil || n.Status.Agent.Generation < m.Generation) // one that is gone can tell nothing
	})
}

// anyMember reports whether the condition holds for the journal of a member of the last view. A report from a later
// generation counts too: the node is then in a view that has not been published yet.
func (o *Objects) anyMember(condition func(*v1alpha1.AgentJournal) bool) bool {
	published, _ := o.Published()
	if published == nil {
		return false
	}
	for _, n := range o.Nodes {
		agent := n.Status.Agent
		if agent == nil || agent.Journal == nil || !condition(agent.Journal) {
			continue
		}
		for _, m := range published.Members {
			if m.ID == n.Status.ID && m.Generation <= agent.Generation {
				return true
			}
		}
	}
	return false
}
