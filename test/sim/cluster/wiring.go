package cluster

import (
	"cmp"
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/agentsim"
	"github.com/quorate/quorate/pkg/runstate"
)

// wire builds the real components. It mirrors wiring.go of package nodeagent, and the rest of this file mirrors its notify.go.
func (a *agent) wire() {
	n, log, lease := a.node, a.log(), a.member.Lease
	ctx := context.Background()
	a.problems = agentsim.NewProblems(a.nodeChanged)
	a.publisher = agentsim.NewPublisher(
		agentsim.PublisherConfig{
			Log: log, NodeName: n.name, Boot: a.boot, API: &a.api, Writer: &a.api, Source: statusSource{a},
			RollCallEnded: statusSource{a}.RollCallEnded,
		}, n.c.wall,
		newQueue(a, cmp.Compare[string], func(string) error { return a.publisher.StepNode(ctx) }),
		newQueue(a, func(x, y kube.Key) int { return cmp.Compare(x.Name, y.Name) }, func(key kube.Key) error { return a.publisher.StepResource(ctx, key) }),
	)
	a.journal = agentsim.NewJournal(agentsim.JournalConfig{
		Log: log, NodeName: n.name, Cluster: clusterName, Boot: a.boot, Problems: a.problems, Gate: &a.gate, Clock: hostClock{n}, Disk: &a.disk,
		Network: meshOf{a}, Membership: a, Lease: lease, Node: journalNode{a}, Epochs: &a.floors, Witness: journalNode{a}, Server: directReads{n},
		Codec: &n.c.journals, Many: n.c.many, OnWait: n.setWait,
	})
	a.witness = agentsim.NewWitnessStore(agentsim.WitnessConfig{
		Log: log, Cluster: clusterName, Clock: hostClock{n}, Objects: a.objects, Membership: a, Epochs: &a.floors, Journal: journalNode{a},
	})
	a.stuck = agentsim.NewStuckWatcher(agentsim.StuckConfig{
		Problems: a.problems, ResetHost: n.resetHost, CanReset: n.c.sysRq, Boot: a.boot, Go: func(f func()) { a.after(0, f) },
	})
	a.wireFencer()
	var groups workloads
	enroller := agentsim.NewEnroller(agentsim.EnrollerConfig{
		Log: log, Now: n.now, NodeName: n.name, Cluster: clusterName, Files: enrolment{a}, Stored: n.settings, Problems: a.problems,
		Membership: enrolment{a}, Workloads: &groups,
	})
	a.reconciler = agentsim.NewReconciler(agentsim.GroupsConfig{
		Log: log, NodeName: n.name, Cluster: clusterName, Problems: a.problems, Evacuation: &agentsim.Evacuation{}, Clock: hostClock{n},
		Membership: a, Lease: lease, Guardian: guardianLock{n}, Monitor: monitorOf{a}, Enroller: enroller, Assignments: &a.gate,
		Observer: groupsObserver{a}, Objects: a.api.Reader, JournalAnnounced: a.journal.Announced, Proofs: a.fencer.Proofs, ResetHost: n.resetHost,
		FenceLock: &threadLock{agent: a}, SendHandOver: a.sendHandOver, Linked: meshOf{a}.Linked, Unfenced: a.fencer.Unfenced,
		Prepare: func(monitor.GroupDesired) {}, SendMigration: a.sendMigration, Migrations: monitorOf{a},
	})
	groups.Reconciler = a.reconciler
	a.after(surveyInterval, a.surveyDisks)
}

// objects returns the journal's copy of the objects while this node uses one, and otherwise the API cache.
func (a *agent) objects() *agentsim.Reader {
	if o := a.gate.Current(); o.Pending && o.Journal != nil {
		return o.Journal
	}
	return a.ownObjects()
}

// ownObjects returns the API cache, or nil if that does not describe this host's cluster.
func (a *agent) ownObjects() *agentsim.Reader {
	if w := a.api.Reader(); w != nil && w.Describes(a.node.settings) {
		return w
	}
	return nil
}

func (a *agent) membershipChanged() {
	a.freezer.wake()
	if a.snapshot.Stalled {
		a.loops.weighing.wake()
	}
	a.journal.WakeUp()
	a.reconciler.WakeUp()
	a.publisher.MembershipChanged()
	a.fencer.WakeUp()
	a.nodeChanged()
}

func (a *agent) groupReported(r monitor.GroupReport) {
	a.publisher.GroupReported(r)
	a.node.c.check.noteResetDue(a) // before this report can end it
	a.stuck.Observe(&r)
	a.reconciler.MigrationReported(&r)
	if r.Gone || r.Running == 0 {
		a.reconciler.WakeUp()
	}
	a.nodeChanged()
}

func (a *agent) nodeChanged() {
	a.publisher.NodeChanged()
	if enforced(ruleNews) {
		a.journal.NodeChanged()
	}
}

// objectChanged takes a changed object of the API cache, or nil when the whole cache was replaced.
func (a *agent) objectChanged(obj kube.Object) {
	a.journal.ObjectChanged(obj)
	a.reconciler.Touch(obj)
	a.fencer.WakeUp()
	if obj == nil {
		a.publisher.Resync()
		return
	}
	a.publisher.ObjectChanged(obj)
}

func (a *agent) reachabilityChanged(reachable bool) {
	a.node.host.AnnounceReachesAPI(reachable)
	if reachable {
		a.reconciler.Touch(nil)
		a.publisher.Resync()
	}
}

// groupsObserver implements groups.Observer.
type groupsObserver struct{ a *agent }

func (groupsObserver) Reconciling(int) time.Duration { return 0 }
func (o groupsObserver) Reconciled()                 { o.a.nodeChanged() }

func (o groupsObserver) GenerationBegan(present []monitor.GroupReport) {
	o.a.publisher.GenerationBegan(present)
}

func (o groupsObserver) ResourcesDeparted(from *v1alpha1.ResourceGroup) {
	o.a.publisher.ResourcesDeparted(from)
}

// statusSource implements publish.Source.
type statusSource struct{ a *agent }

func (s statusSource) Applied(uid string) (agentsim.Applied, bool) {
	return s.a.reconciler.Applied(uid)
}

func (s statusSource) EpochFloor(uid string) model.Epoch {
	if !enforced(ruleFloors) {
		return 0
	}
	return s.a.floors.known[uid]
}

func (s statusSource) BalancerStatus(string) (*v1alpha1.BalancerStatus, bool) { return nil, true }

func (s statusSource) RollCallEnded(ctx context.Context, w *agentsim.Reader) bool {
	return s.a.reconciler.RollCallEnded(ctx, w)
}

func (s statusSource) Journal() *v1alpha1.AgentJournal { return s.a.gate.Current().Status }

func (s statusSource) GenerationBegun() bool {
	return s.a.reconciler.HasBegun(s.a.snapshot.Self.Generation)
}

func (s statusSource) Observe() *agentsim.Observation {
	a, n := s.a, s.a.node
	o := &agentsim.Observation{
		Version: "sim", BootID: "boot", Snapshot: a.snapshot, Reports: monitorOf{a}.Reports(), Problems: a.problems.List(), Boot: a.boot,
		Assignments: a.gate.Current(), Guards: v1alpha1.AgentGuards{Addresses: n.guards, Guardian: true, Watchdog: n.watchdog},
	}
	o.CanFence, o.Fencings, o.Confirmations = a.fencer.Report()
	if n.watchdog {
		o.Guards.WatchdogTimeout = &metav1.Duration{Duration: n.c.watchdogTimeout}
	}
	for _, d := range n.c.diskList {
		o.Disks = append(o.Disks, v1alpha1.AgentDisk{Device: d.device, Visible: !a.survey.hidden[d.device], Reservation: v1alpha1.ReservationNone})
	}
	return o
}

// guardianLock implements groups.Guardian.
type guardianLock struct{ n *node }

func (g guardianLock) Invalidated(generation model.Generation) bool {
	return g.n.lock.Burns(generation)
}

func (g guardianLock) Unlock() error {
	g.n.lock = nil
	return nil
}

// leaseFile implements member.LeaseFile with the host's run directory.
type leaseFile struct{ n *node }

func (leaseFile) Recreate() (bool, error) { return false, nil }
func (leaseFile) Close() error            { return nil }

func (f leaseFile) Write(content runstate.Lease) error {
	f.n.lease = content
	return nil
}
