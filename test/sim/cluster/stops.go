package cluster

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// S14: every stop of a serving group needs an operator's request or policy, a safety rule, or a gain. A group stops when
// its host excludes itself, when it is withdrawn, or when its host ends a process; each has its check here.

const (
	// newsDelay is how long a host may act on a cause that has ended: a report, a wait and a heartbeat each expire.
	newsDelay = 3 * time.Second
	// faultMemory is how long after its end a fault of one host can still explain an exclusion.
	faultMemory = 10 * time.Second
)

// stopCauses records what really happened, as opposed to what the agents believe.
type stopCauses struct {
	// downAt is when each group was last wanted and not served.
	downAt map[string]time.Duration
	// blockedAt is when an operator's request last waited, or a member could not act.
	blockedAt time.Duration
	// unequalAt is when the hosts last differed in their faults.
	unequalAt time.Duration
	// failedAt is when an operation or a health check of a group last failed on a node.
	failedAt map[ended]time.Duration
	// resetDueAt is when each node last announced a reset.
	resetDueAt map[model.NodeID]time.Duration
	// ready has the hand-overs for which the successor was ready.
	ready map[groupEpoch]bool
}

func newStopCauses() stopCauses {
	return stopCauses{
		downAt:     map[string]time.Duration{},
		failedAt:   map[ended]time.Duration{},
		resetDueAt: map[model.NodeID]time.Duration{},
		ready:      map[groupEpoch]bool{},
	}
}

func (g *group) noteFailure() {
	n := g.agent.node
	n.c.check.causes.failedAt[ended{n.id, g.name}] = n.c.Now()
}

func (k *checker) noteResetDue(a *agent) {
	if snapshot.HasProblem(&v1alpha1.AgentStatus{Problems: a.Problems.List()}, snapshot.ProblemResetPending) {
		k.causes.resetDueAt[a.node.id] = k.c.Now()
	}
}

func (k *checker) within(d, at time.Duration) bool { return at > 0 && k.c.Now()-at <= d }

// sampleCauses runs with each sample of the availability.
func (k *checker) sampleCauses() {
	c := k.c
	running := slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return !n.up })
	for _, n := range running {
		k.holdFailures(n)
		first := running[0]
		alike := n.stateDisk == first.stateDisk && n.apiCut == first.apiCut && (n == first || n.linked(first))
		if !alike || n.agent == nil || n.host.Frozen() {
			k.causes.unequalAt = c.Now()
		}
		if a := n.agent; a != nil && (len(a.asking) > 0 || a.snapshot.Keeping && !a.snapshot.Acting) {
			k.causes.blockedAt = c.Now()
		}
		if n.drained() && len(n.instances) > 0 || n.evicted() && c.committedRecord().HasVoter(n.id) {
			k.causes.blockedAt = c.Now()
		}
	}
	for _, name := range c.groups {
		if g := c.api.group(name); g != nil && k.requestWaits(g) {
			k.causes.blockedAt = c.Now()
		}
	}
}

// holdFailures keeps a failure from expiring while maintenance postpones the reaction to it.
func (k *checker) holdFailures(n *node) {
	if n.agent == nil {
		return
	}
	for _, g := range n.agent.groups {
		if key := (ended{n.id, g.name}); g.desired.Frozen && k.within(faultMemory, k.causes.failedAt[key]) {
			k.causes.failedAt[key] = k.c.Now()
		}
	}
}

func (k *checker) requestWaits(g *v1alpha1.ResourceGroup) bool {
	if g.Spec.DesiredState == v1alpha1.DesiredOffline || g.DeletionTimestamp != nil {
		return k.serving(g.Name) != nil
	}
	if a := g.Status.Assignment; a != nil && a.Node == "" && a.Target != "" {
		n := k.serving(g.Name)
		return n != nil && n.name != a.Target
	}
	return snapshot.MoveRequest(g) != nil
}

func (n *node) drained() bool {
	o, _ := n.c.api.objects[ref{"Node", n.name}].(*v1alpha1.Node)
	return o != nil && o.Spec.Availability == v1alpha1.AvailabilityDrained
}

// excludes checks a host that is about to stop all its groups because of R17.
func (k *checker) excludes(n *node) {
	k.c.count("exclusion", 1)
	var stopped, lost, gained []string
	for _, name := range k.c.groups {
		owners := snapshot.PossibleOwners(k.resources(name))
		movable := slices.ContainsFunc(k.c.nodes, func(o *node) bool {
			return o != n && (owners == nil || slices.Contains(owners, o.name))
		})
		// A host without API access cannot know of a recent edit.
		movable = movable || k.within(faultMemory, k.c.edited[name])
		if movable && (k.within(newsDelay, k.causes.downAt[name]) || n.runsErased(name)) {
			gained = append(gained, name)
		}
		if k.serving(name) == n {
			stopped = append(stopped, name)
			if !movable {
				lost = append(lost, name)
			}
		}
	}
	switch {
	case len(stopped) == 0 || n.older:
	case len(gained) == 0 && !k.within(newsDelay, k.causes.blockedAt) && !k.misledByOlder(n, stopped):
		k.c.Fail("S14: %s excludes itself and stops %v, although nothing waits that the others could serve", n.name, stopped)
	case len(lost) > 0 && len(lost) >= len(gained):
		k.c.Fail("S14: %s excludes itself for the sake of %v, although no other host may run %v", n.name, gained, lost)
	case !k.within(faultMemory, k.causes.unequalAt):
		k.c.Fail("S14: %s excludes itself and stops %v, although the other hosts are no healthier", n.name, stopped)
	}
}

// runsErased reports whether the node runs a group that a restore has replaced. The restored one waits for its stop.
func (n *node) runsErased(name string) bool {
	g := n.c.api.group(name)
	erased := func(inst *instance) bool { return inst.of == name && inst.group != g.Identity() }
	return g != nil && n.c.api.restores > 0 && slices.ContainsFunc(n.all(), erased)
}

// misledByOlder reports whether a reporter of the last release names the host for a group whose start the API lacks.
// That reporter reads no relayed report, and the host cannot tell its complaint from one about a group that is down.
func (k *checker) misledByOlder(n *node, served []string) bool {
	object, _ := k.c.api.objects[ref{"Node", n.name}].(*v1alpha1.Node)
	unreported := func(name string) bool {
		g := k.c.api.group(name)
		if g == nil || object == nil {
			return false
		}
		report := snapshot.AgentReport(object, g.Identity())
		return report == nil || report.Epoch == 0
	}
	olderReporter := func(o *node) bool { return o.older && o.agent != nil && o.agent.snapshot.Reporting() }
	return n.apiCut && slices.ContainsFunc(k.c.nodes, olderReporter) && slices.ContainsFunc(served, unreported)
}

// noteReady takes each message of a hand-over, even if it is lost.
func (k *checker) noteReady(from *node, data []byte) {
	var h struct {
		UID   string
		Epoch model.Epoch
		To    model.Member
	}
	if json.Unmarshal(data, &h) == nil && h.To.ID == from.id {
		k.causes.ready[epochKey(h.UID, h.Epoch)] = true
	}
}

// withdraws checks a host that is about to stop a group because of an assignment.
func (k *checker) withdraws(g *group, d *monitor.GroupDesired) {
	n, objects := g.agent.node, g.agent.State.Objects()
	for _, inst := range n.instances {
		inst.withdrawn = inst.withdrawn || inst.group == g.uid
	}
	if k.serving(g.name) != n || g.report.Failover != nil || objects == nil {
		return
	}
	object, _ := objects.Group(kube.Key{Namespace: namespace, Name: g.name})
	if object == nil || snapshot.Balanced(object) {
		return
	}
	a := snapshot.Assignment(object.Status.Assignment)
	k.stopsGuest(g, d, a.Reason)
	handsOver := a.Successor() != nil && a.Unproven[0].ID == n.id && n.settings.FunctionalLevel >= version.Level4
	switch {
	case handsOver && !k.causes.ready[epochKey(g.uid, d.Epoch)]:
		k.c.Fail("S14: %s stops %s before its successor %s is ready", n.name, g.name, a.Target)
	case !k.justifies(a.Reason, object, n):
		k.c.Fail("S14: %s stops %s for the reason %s, which nothing justifies", n.name, g.name, a.Reason)
	}
}

// justifies reports whether a group that serves may be withdrawn for this reason.
func (k *checker) justifies(reason model.Reason, g *v1alpha1.ResourceGroup, owner *node) bool {
	switch reason {
	case model.ReasonMove, model.ReasonDrain, model.ReasonDesiredOffline, model.ReasonDeleted, model.ReasonNotPossibleOwner:
		return true // only an operator's edit causes these
	case model.ReasonResetPending:
		k.noteResetDue(owner.agent)
		return k.within(newsDelay, k.causes.resetDueAt[owner.id])
	case model.ReasonNodeCannotRecord: // decided while the group was down; it has restarted before the withdrawal came
		justStarted := func(inst *instance) bool { return inst.of == g.Name && k.within(newsDelay, inst.since) }
		return slices.ContainsFunc(owner.all(), justStarted)
	case model.ReasonAffinity:
		return len(g.Spec.Affinity) > 0
	case model.ReasonFailback:
		return len(g.Spec.PreferredOwners) > 0 || k.c.counts["hostdrain"] > 0 // a resume can ask for a failback
	case model.ReasonResourceFailed, model.ReasonRetry:
		return k.causes.failedAt[ended{owner.id, g.Name}] > 0
	case model.ReasonDiskNotVisible:
		return k.c.counts["hang"]+k.c.counts["storagepause"]+k.c.counts["iohang"] > 0
	default:
		// With two histories another host may have the group, and S1 comes first (O6, J18).
		hasEntries := owner.kept() != nil && len(owner.kept().Journal) > 0
		return hasEntries || k.c.api.restores > 0 || k.c.counts["autonomous"] > 0
	}
}

// kills checks a process that its host ends although the group is still assigned there.
func (k *checker) kills(inst *instance, why string) {
	n := inst.node
	if why == itExits || inst.kind != lifecycle.KindProcess || n.agent == nil || inst.name == nomad {
		return
	}
	st, g := n.agent.snapshot, n.agent.groups[inst.group]
	fenced := inst.life != st.Self.Generation || n.lock.Burns(inst.life) || k.within(faultMemory, n.lapsedAt)
	withdrawn := inst.withdrawn || g != nil && !g.desired.Run
	owners := snapshot.PossibleOwners(k.resources(inst.of))
	forbidden := owners != nil && !slices.Contains(owners, n.name) // by an operator's edit (S7)
	if fenced || withdrawn || forbidden || k.within(faultMemory, k.causes.failedAt[ended{n.id, inst.of}]) {
		return
	}
	k.c.Fail("S14: %s ends %s (%s), although it has quorum and nothing of the group has failed", n.name, inst.name, why)
}
