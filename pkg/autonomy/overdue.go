package autonomy

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

const (
	// lostOwnerWait is how long the manager has to reassign the groups of a lost node before the hosts step in (J12).
	lostOwnerWait = 500 * time.Millisecond
	// decisionWait is the same for all other needs, and for a copy that this process has only read from disk.
	decisionWait = 1500 * time.Millisecond
	// maxRequestInterval bounds the backoff between a member's requests for a session.
	maxRequestInterval = 5 * time.Second
	// minSessionRetry and maxSessionRetry bound the backoff after a session that was given up. The manager decides meanwhile.
	minSessionRetry = 5 * time.Second
	maxSessionRetry = time.Minute
)

// needKind says why a group needs a decision.
type needKind int

const (
	noNeed needKind = iota
	// ownerLost: the group is assigned to a node generation that is not in the view.
	ownerLost
	// failoverRequested: the group has failed on this node.
	failoverRequested
	// unassigned: the group was withdrawn, has stopped, and has no new owner.
	unassigned
	// refusedHere: this node knows a higher epoch than its assignment has, as after a restore (O6).
	refusedHere
	// promotionBlocked: the owner's instance of a promotable resource is not fit, and this node's is.
	promotionBlocked
)

// need is a decision that a group is waiting for. Every answer to it raises the epoch.
type need struct {
	kind  needKind
	uid   string
	epoch int64
}

// needs tracks the decisions that the current view is waiting for.
type needs struct {
	// deadlines says when each open need becomes overdue.
	deadlines map[need]time.Duration
	// considered are the needs that a session has had the chance to answer. They cause no second one.
	considered map[need]bool
	// copy and report are the inputs from which deadlines was computed.
	copy   *replica.Copy
	report *Report
	// requested is set on the coordinator when a member has asked for a session.
	requested bool
	// notBefore delays the next attempt; backoff is the last such delay.
	notBefore, backoff time.Duration
}

// delay postpones the next attempt by twice the last delay, within the bounds.
func (n *needs) delay(now, least, most time.Duration) {
	n.backoff = min(max(2*n.backoff, least), most)
	n.notBefore = now + n.backoff
}

// markConsidered records that a session has planned with all open needs.
func (n *needs) markConsidered() {
	if n.considered == nil {
		n.considered = map[need]bool{}
	}
	for open := range n.deadlines {
		n.considered[open] = open.kind != refusedHere // that need may only have waited for a stop on another node
	}
	n.deadlines, n.notBefore, n.backoff = nil, 0, 0
}

// StepInAt returns the time from which the caller must call StepIn, or false if no decision is outstanding.
func (m *Machine) StepInAt() (time.Duration, bool) {
	n := &m.needs
	if !m.tracksNeeds() || m.cfg.Unlinked || m.lead != nil || m.haste > 0 || m.ViewPending() {
		return 0, false
	}
	if n.requested {
		return n.notBefore, true
	}
	first, found := time.Duration(0), false
	// A member that heard of the session before it entered the view would assume a lost journal (J5).
	noManager := len(n.deadlines) > 0 && m.managerIsGone() && m.allAnnounced()
	for open, deadline := range n.deadlines {
		if noManager && open.kind == ownerLost {
			deadline = 0
		}
		if !found || deadline < first {
			first, found = deadline, true
		}
	}
	return max(first, n.notBefore), found
}

// managerIsGone reports whether it is useless to wait for the manager: its host has left the view, or no member could read its decision.
func (m *Machine) managerIsGone() bool {
	if !m.sawAPI {
		return false // the connection may still be coming up
	}
	host := snapshot.ManagerNode(m.needs.copy.Cluster)
	return !m.anyReaches() || host != 0 && !m.st.View.Has(host)
}

// StepIn opens a session, or asks the coordinator for one, if a decision is overdue (J12). It reports whether it did. The caller
// must first stop applying assignments, and pass the current objects and report to Seen and Report (J7).
func (m *Machine) StepIn(now time.Duration) bool {
	m.trackNeeds(now)
	if at, found := m.StepInAt(); !found || now < at {
		return false
	}
	view := m.st.View.ID
	if view.Coordinator != m.cfg.Self {
		m.needs.delay(now, resend, maxRequestInterval)
		request := Message{Session: Session{View: view}, Follow: &Follow{Overdue: true}}
		m.out.Send = append(m.out.Send, Envelope{To: view.Coordinator, Message: request})
		return true
	}
	m.open(now)
	m.lead.hasty, m.lead.urgent = true, true
	m.pump(now)
	return true
}

// takeRequest takes a member's request for a session. The member repeats one that is ignored here.
func (m *Machine) takeRequest(now time.Duration) {
	if m.st.View.ID.Coordinator == m.cfg.Self && m.lead == nil && now >= m.needs.notBefore {
		m.needs.requested = true
	}
}

// decideUntilReplayed lets a session decide again when the manager has not replayed its journal soon after the API server
// became reachable. The manager decides nothing until then (J8), and may not be running at all.
func (m *Machine) decideUntilReplayed(now time.Duration) {
	l := m.lead
	if enforced(ruleStepIn) && !l.hasty && !l.over && len(l.log) > 0 && m.reachableFor(now, l.opened) >= lostOwnerWait {
		l.hasty, l.due = true, true
	}
}

func (m *Machine) tracksNeeds() bool {
	return enforced(ruleStepIn) && m.cfg.Decides && m.st.Acting && m.st.View != nil && !m.saved.Pending
}

// trackNeeds updates the deadlines from the copy and this node's report.
func (m *Machine) trackNeeds(now time.Duration) {
	n, c := &m.needs, m.saved.Copy
	if !m.tracksNeeds() || c == nil || c.Cluster == nil || c == n.copy && m.report == n.report {
		return
	}
	if !slices.Equal(capabilities(n.report), capabilities(m.report)) {
		n.considered = nil // a group that had no eligible node may have one now
	}
	before := n.deadlines
	n.copy, n.report, n.deadlines = c, m.report, map[need]time.Duration{}
	for _, open := range m.openNeeds(c) {
		deadline, known := before[open]
		switch {
		case n.considered[open]:
			continue
		case known:
		case open.kind == ownerLost && m.sawAPI:
			deadline = now + lostOwnerWait
		default:
			deadline = now + decisionWait
		}
		n.deadlines[open] = deadline
	}
}

// capabilities lists what a node has that placement depends on.
func capabilities(r *Report) []string {
	if r == nil || snapshot.CannotRecord(r.Agent) {
		return nil
	}
	list := append(fitInstances(r), "state")
	for _, d := range r.Agent.Disks {
		if d.Visible {
			list = append(list, d.Device)
		}
	}
	for _, image := range r.Agent.Images {
		if image.State == v1alpha1.ImagePresent {
			list = append(list, image.Name)
		}
	}
	// A node reports only the software that it lacks. One entry stands for the rest, and changes with each repair.
	software := "software except"
	for _, p := range r.Agent.Problems {
		if problem.PreventsRunning(p.Reason) {
			software += " " + p.Reason + ":" + p.Object
		}
	}
	list = append(list, software)
	return list
}

// openNeeds lists the groups that should be online and are waiting for a decision, as far as this node can tell.
func (m *Machine) openNeeds(c *replica.Copy) []need {
	if c.Cluster.Spec.Maintenance {
		return nil
	}
	local := map[string]v1alpha1.AgentGroup{}
	if m.report != nil {
		for _, g := range m.report.Agent.Groups {
			local[g.UID] = g
		}
	}
	var list []need
	for _, g := range c.Groups {
		if g.Status.Assignment == nil || g.Spec.Maintenance || g.Spec.DesiredState == v1alpha1.DesiredOffline || g.DeletionTimestamp != nil {
			continue
		}
		here, kind := local[g.Identity()], noNeed
		switch {
		case !snapshot.Balanced(g):
			kind = cmp.Or(failoverNeed(g.Status.Assignment, &here, &m.st), promotionNeed(c, g, m.report))
		case c.Cluster.Status.FunctionalLevel >= version.Level2:
			kind = membersNeed(g.Status.Members, &here, &m.st)
		}
		if kind != noNeed {
			list = append(list, need{kind: kind, uid: g.Identity(), epoch: g.Status.Assignment.Epoch})
		}
	}
	return list
}

// failoverNeed classifies a Failover group. here is this node's report of it.
func failoverNeed(a *v1alpha1.Assignment, here *v1alpha1.AgentGroup, st *membership.Status) needKind {
	if a.Node != "" {
		return ownerNeed(memberOf(a.NodeID, a.Generation), a.Epoch, here, st)
	}
	if reason := model.Reason(a.Reason); reason == model.ReasonDesiredOffline || reason == model.ReasonDeleted {
		return noNeed // bringing a group online is not a failover
	}
	// Only a former owner knows when it has stopped the group, so the other members leave this need to it.
	kind := unassigned
	for _, o := range a.Unproven {
		switch former := memberOf(o.NodeID, o.Generation); {
		case o.Epoch > a.Epoch: // the successor of a hand-over has nothing to stop
		case former == st.Self && max(here.Released, here.Epoch) >= a.Epoch: // it has stopped, or declined the hand-over
			return unassigned
		case slices.Contains(st.View.Members, former):
			kind = noNeed
		}
	}
	return kind
}

// membersNeed classifies a LoadBalanced group.
func membersNeed(members []v1alpha1.GroupMember, here *v1alpha1.AgentGroup, st *membership.Status) needKind {
	for i := range members {
		o := &members[i]
		if kind := ownerNeed(memberOf(o.NodeID, o.Generation), o.Epoch, here, st); kind != noNeed && !o.Withdrawn {
			return kind
		}
	}
	return noNeed
}

// ownerNeed classifies an assignment to owner at the epoch.
func ownerNeed(owner model.Member, epoch int64, here *v1alpha1.AgentGroup, st *membership.Status) needKind {
	switch {
	case !slices.Contains(st.View.Members, owner):
		return ownerLost
	case owner == st.Self && here.FailoverWanted != nil && here.FailoverWanted.Epoch == epoch:
		return failoverRequested
	case owner == st.Self && here.Epoch == 0 && max(here.Floor, here.Released) > epoch:
		return refusedHere
	}
	return noNeed
}

func memberOf(id int32, generation int64) model.Member {
	return model.Member{ID: model.NodeID(id), Generation: model.Generation(generation)}
}
