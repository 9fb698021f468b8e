package journal

import (
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// managerCheckInterval is how often the groups are read while a member cannot follow the manager.
const managerCheckInterval = membership.WaitExpiry / 2

// reportWait names the members that hold up the journal (R17). A node that cannot write its own would gain nothing if they left,
// so it names itself.
func (j *Journal) reportWait(ctx context.Context, s *state.Snapshot) {
	w := j.loop.machine.Wait()
	switch now := j.cfg.Clock.Now(); {
	case j.loop.unsaved != nil || (len(w.For) > 0 || s.Excluded) && j.diskFails():
		w = membership.Wait{For: []model.NodeID{s.Self.ID}}
		j.loop.helpful = awaitedLeave
	case len(w.For) == 0:
		j.loop.gainCheckAt = 0
		j.loop.helpful = awaitedLeave
	case j.loop.gainCheckAt == 0: // every session waits for a moment, and must not pay for the check
		j.loop.gainCheckAt = now + w.Patience/2
	case now >= j.loop.gainCheckAt:
		j.loop.gainCheckAt = now + weighInterval + j.loop.machine.Pace()
		j.loop.helpful = j.whoShouldLeave(ctx, s, w.For)
	}
	if j.loop.helpful != awaitedLeave && enforced(ruleGain) {
		w = membership.Wait{Stranded: j.loop.helpful == selfLeaves}
	}
	w.Patience += j.loop.slowest.extraPatience(j.loop.writeTime, j.cfg.Clock.Now())

	// A member that has not seen the slow disks, as after its reboot, takes the pause between two sessions for a hang.
	able := !w.Stranded && !slices.Contains(w.For, s.Self.ID)
	w.Indispensable = able && j.loop.machine.Pausing(j.cfg.Clock.Now())
	j.cfg.OnWait.Report("journal", w)
}

// slowestWrite is the slowest recent write of the journal. When all disks recover at once, the other members may still
// be in such a write, and the coordinator then pauses for three more before its next session.
type slowestWrite struct{ took, expires time.Duration }

const slowWritesAwaited = 6

func (w *slowestWrite) note(took, now time.Duration) {
	if expires := now + slowWritesAwaited*took; expires > w.expires {
		*w = slowestWrite{took, expires}
	}
}

// extraPatience is what a wait needs if this node's last write was faster.
func (w *slowestWrite) extraPatience(last, now time.Duration) time.Duration {
	if now >= w.expires {
		return 0
	}
	return slowWritesAwaited * max(0, w.took-last)
}

// remedy is the exclusion that would help a journal that stands still.
type remedy int

const (
	awaitedLeave remedy = iota
	selfLeaves
	nobodyLeaves
)

// whoShouldLeave finds the exclusion after which the other members could serve a group or an operator that waits.
func (j *Journal) whoShouldLeave(ctx context.Context, s *state.Snapshot, awaited []model.NodeID) remedy {
	known, _ := j.situation(s)
	if known == nil {
		return nobodyLeaves
	}
	for id, report := range j.loop.machine.MemberReports() {
		if !known.isCurrent(id) && !slices.Contains(awaited, id) {
			known.reports[id] = report.Agent
			delete(known.catchingUp, id)
		}
	}
	down := j.confirmed(ctx, s, known, known.down())
	helps := func(leaving ...model.NodeID) bool {
		return j.loop.machine.HoldsRequest() || known.gain(down, leaving...) > 0 || known.requestWaits(leaving...)
	}
	// Membership goes by broken connections first, so the awaited members need not be those that leave.
	leaving, unlinked := awaited, j.unlinkedMembers(s)
	switch {
	case 2*len(unlinked) > len(s.View.Members):
		leaving = []model.NodeID{s.Self.ID}
	case len(unlinked) > 0:
		leaving = unlinked
	}
	switch {
	case helps(leaving...):
		return awaitedLeave
	case len(unlinked) > 0 && len(s.View.Members) == 2 && helps(s.Self.ID):
		return selfLeaves
	}
	return nobodyLeaves
}

func (j *Journal) unlinkedMembers(s *state.Snapshot) (ids []model.NodeID) {
	for id, works := range j.cfg.Network.Linked() {
		if !works && s.View.Has(id) {
			ids = append(ids, id)
		}
	}
	return ids
}

func (j *Journal) diskFails() bool {
	return snapshot.HasProblem(&v1alpha1.AgentStatus{Problems: j.cfg.Problems.List()}, v1alpha1.ProblemStateNotWritable, v1alpha1.ProblemStateDiskFull)
}

// watchManager names the members that keep a group down because they cannot follow the manager (R17): they do not reach the API
// server, or cannot enter the view. Only the reporter does this. It returns when to call it again.
func (j *Journal) watchManager(ctx context.Context, s *state.Snapshot) time.Duration {
	cutOff := cutOffMembers(s)
	now := j.cfg.Clock.Now()
	switch {
	case len(cutOff) == 0 || j.loop.machine.Pending() && len(j.loop.machine.Journal()) > 0: // the API lacks the hosts' decisions
		j.cfg.OnWait.Report("manager", membership.Wait{})
		return journalIdle
	case now < j.loop.managerCheckAt:
		return j.loop.managerCheckAt - now
	}
	j.loop.managerCheckAt = now + managerCheckInterval
	o, err := j.cfg.State.ListAPI()
	known, _ := j.situation(s)
	if err != nil || known == nil || o.Cluster == nil || o.Cluster.Spec.Maintenance {
		return managerCheckInterval // the last report expires
	}
	for _, p := range cutOff {
		known.inferReport(p)
	}
	var w membership.Wait
	for _, p := range cutOff {
		down := groupSet{}
		for _, g := range o.Groups {
			if keepsDown(o, g, p, known) && !j.owners.erased(g, s.View) && !known.runs(g) {
				down[g.Identity()] = true
			}
		}
		if known.gain(j.confirmed(ctx, s, known, down), p.ID) > 0 {
			w.For = append(w.For, p.ID)
		}
	}
	j.cfg.OnWait.Report("manager", w)
	return managerCheckInterval
}

// keepsDown reports whether a group is down until the member answers the manager. A group that the member may still be serving, as
// before a move, does not count.
func keepsDown(o *snapshot.Objects, g *v1alpha1.ResourceGroup, p *membership.PeerStatus, known *situation) bool {
	n, a := o.NodeByID(int32(p.ID)), g.Status.Assignment
	if n == nil || n.Spec.Maintenance || !autonomy.WantsOwner(g) {
		return false
	}
	if known.namesakeElsewhere(g, p.ID) {
		return false // the group waits for that stop, with or without this member (O11)
	}
	if holdsUpDecision(o, g, n, p, known.view) {
		return true
	}
	report := known.lastReport(n, p, g)
	serving := report != nil && report.Epoch > 0 && report.FailoverWanted == nil
	isMember := func(id int32, generation int64) bool { return id == n.Status.ID && generation == int64(p.Generation) }
	if a.Node != "" {
		return isMember(a.NodeID, a.Generation) && (report == nil || report.Epoch == 0)
	}
	mustRelease := slices.ContainsFunc(a.Unproven, func(u v1alpha1.UnprovenOwner) bool { return isMember(u.NodeID, u.Generation) })
	return a.Target != "" && mustRelease && !serving
}

// holdsUpDecision reports whether a group needs a new assignment, which the manager cannot make before it has heard from the member.
func holdsUpDecision(o *snapshot.Objects, g *v1alpha1.ResourceGroup, n *v1alpha1.Node, p *membership.PeerStatus, view *membership.View) bool {
	stale := outdated(o, g)
	if !stale && !autonomy.BetweenOwners(g, view) {
		return false
	}
	_, answered := snapshot.RollCallAnswer(n.Status.Agent, o.Cluster.Status.RollCall)
	owesAnswer := !answered && (stale || awaitsRollCall(g))             // O24
	owesReplay := p.Behind && showsJournal(n)                           // J8
	return owesAnswer || owesReplay || showsNamesake(n.Status.Agent, g) // O11
}

// outdated reports whether a group is not online, and its assignment is older than a node knows, as after a restore.
func outdated(o *snapshot.Objects, g *v1alpha1.ResourceGroup) bool {
	if g.Status.State == v1alpha1.GroupOnline {
		return false
	}
	known := g.Status.EpochFloor
	var running int64
	for _, n := range o.Nodes {
		if report := snapshot.AgentReport(n, g.Identity()); report != nil {
			known = max(known, report.Floor, report.Released)
			running = max(running, report.Epoch)
		}
	}
	return known > g.Status.Assignment.Epoch && running <= g.Status.Assignment.Epoch
}

func showsNamesake(agent *v1alpha1.AgentStatus, g *v1alpha1.ResourceGroup) bool {
	return agent != nil && slices.ContainsFunc(agent.Groups, func(o v1alpha1.AgentGroup) bool {
		return o.Epoch > 0 && o.Namespace == g.Namespace && o.Name == g.Name && o.UID != g.Identity()
	})
}

func awaitsRollCall(g *v1alpha1.ResourceGroup) bool {
	return slices.ContainsFunc(g.Status.Conditions, func(c metav1.Condition) bool { return c.Reason == string(model.ReasonWaitingForReports) })
}

func showsJournal(n *v1alpha1.Node) bool {
	return n.Status.Agent != nil && n.Status.Agent.Journal != nil && n.Status.Agent.Journal.Pending
}

// cutOffMembers returns, on the reporter, the members that cannot follow the manager.
func cutOffMembers(s *state.Snapshot) []*membership.PeerStatus {
	var cutOff []*membership.PeerStatus
	for i := range s.Peers {
		if p := &s.Peers[i]; s.Reporting() && s.View.Has(p.ID) && (p.Behind || !p.ReachesAPI) {
			cutOff = append(cutOff, p)
		}
	}
	return cutOff
}
