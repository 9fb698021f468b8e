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

// wire builds the real components with the agent's own wiring, and supplies the simulated host.
func (a *agent) wire() {
	n := a.node
	a.Core = agentsim.NewCore(agentsim.CoreConfig{
		Log: a.log(), NodeName: n.name, Cluster: clusterName, Boot: a.boot, Clock: hostClock{n},
		Membership: enrolment{a}, Lease: a.member.Lease, API: &a.api, Server: directReads{n}, Writer: &a.api,
	})
	a.State.Subscribe(agentsim.Subscription{
		Membership: a.wakeThreads,
		Group:      func(*monitor.GroupReport) { n.c.check.noteResetDue(a) }, // before the report can end it
	})
	a.Build(agentsim.Host{
		Files: enrolment{a}, Stored: n.settings, JournalDisk: &a.disk, PreviousDisk: unwrittenDisk{&a.disk}, Epochs: &a.floors,
		OnWait: n.setWait, Network: meshOf{a},
		SendHandOver: a.sendHandOver, SendMigration: a.sendMigration, SendReach: a.sendReach,

		Monitor: monitorOf{a}, Migrations: monitorOf{a}, Freezing: freezerOf{a},
		Prepare:       func(monitor.GroupDesired) {},
		Reconciling:   func(int) time.Duration { return 0 },
		OnBlackoutEnd: func(agentsim.BlackoutOutcome) {},

		Guardian: guardianLock{n}, ResetHost: n.resetHost, CanReset: n.c.sysRq, Power: powerSwitch{a}, WallClock: n.c.wall,
		Describe: a.describe,
		Simulation: agentsim.Simulation{
			NewPublisher: a.newPublisher, NewFencer: a.newFencer, WitnessJournal: witnessJournal{a},
			Go: func(f func()) { a.after(0, f) }, FenceLock: &threadLock{agent: a}, Codec: &n.c.journals, Many: n.c.many,
			NoHints: n.c.opts.noHints,
		},
	})
	a.after(surveyInterval, a.surveyDisks)
}

func (a *agent) newPublisher(cfg agentsim.PublisherConfig) *agentsim.Publisher {
	ctx := context.Background()
	nodes := newQueue(a, cmp.Compare[string], func(string) error { return a.Publisher.StepNode(ctx) })
	byName := func(x, y kube.Key) int { return cmp.Compare(x.Name, y.Name) }
	resources := newQueue(a, byName, func(key kube.Key) error { return a.Publisher.StepResource(ctx, key) })
	return agentsim.NewPublisher(cfg, a.node.c.wall, nodes, resources)
}

func (a *agent) wakeThreads() {
	a.freezer.wake()
	if a.snapshot.Stalled {
		a.loops.weighing.wake()
	}
}

// describe adds the simulated host's facts to an observation.
func (a *agent) describe(o *agentsim.Observation) {
	n := a.node
	o.Version = "sim"
	o.BootID = "boot"
	o.Reports = monitorOf{a}.Reports()
	o.Guards = v1alpha1.AgentGuards{Addresses: n.guards, Guardian: true, Watchdog: n.watchdog}
	if n.watchdog {
		o.Guards.WatchdogTimeout = &metav1.Duration{Duration: n.c.watchdogTimeout}
	}
	if n.c.hasGateway() {
		o.Interfaces = []v1alpha1.AgentInterface{{Network: clientNetwork, Name: "eth0", MTU: 1500}}
	}
	for _, d := range n.c.diskList {
		visible := !a.survey.hidden[d.device]
		o.Disks = append(o.Disks, v1alpha1.AgentDisk{Device: d.device, Visible: visible, Reservation: v1alpha1.ReservationNone})
	}
}

// Floor returns the epoch that the agent reports for a group.
func (s *floorStore) Floor(uid string) model.Epoch {
	if !enforced(ruleFloors) {
		return 0
	}
	return s.known[uid]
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
