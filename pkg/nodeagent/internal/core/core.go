// Package core builds and connects the components that decide what runs on a host. The agent and the cluster
// simulation both use it, and supply only the host: its clock, disks, network and resources.
package core

import (
	"cmp"

	"github.com/quorate/quorate/pkg/nodeagent/internal/blackout"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/enrol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/fencing"
	"github.com/quorate/quorate/pkg/nodeagent/internal/groups"
	"github.com/quorate/quorate/pkg/nodeagent/internal/journal"
	"github.com/quorate/quorate/pkg/nodeagent/internal/netwatch"
	"github.com/quorate/quorate/pkg/nodeagent/internal/publish"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Core holds the components. The caller runs their loops.
type Core struct {
	// Set by New.
	State      *clusterstate.Store
	Problems   *state.Problems
	Evacuation state.Evacuation

	// Set by Build.
	Publisher *publish.Publisher
	Reporter  *publish.Reporter
	Journal   *journal.Journal
	Witness   *journal.WitnessStore
	Fencer    *fencing.Fencer
	Enroller  *enrol.Enroller
	Groups    *groups.Reconciler
	Freezer   *blackout.Freezer
	Reach     *netwatch.ReachWatcher

	cfg  Config
	host Host
}

// New builds the store and the list of problems, which the parts of a Host may need. Call Build next.
func New(cfg Config) *Core {
	c := &Core{cfg: cfg}
	c.State = clusterstate.New(clusterstate.Config{
		Cluster: cfg.Cluster, Now: cfg.Clock.Now, Snapshot: cfg.Membership.Snapshot, API: cfg.API, Server: cfg.Server,
		Settings: func() *state.Settings { return c.Enroller.Settings() },
	})
	c.Problems = state.NewProblems(c.State.HostChanged)
	return c
}

// Build builds the components and subscribes them to the store. Its only I/O is one read of the membership state.
func (c *Core) Build(host Host) {
	c.host = host
	c.buildPublisher()
	c.buildJournal()
	c.buildFencer()
	c.buildGroups()

	cfg := &c.cfg
	c.Freezer = blackout.NewFreezer(blackout.Config{
		Log: cfg.Log.WithName("blackout"), Now: cfg.Clock.Now, Membership: cfg.Membership, Lease: cfg.Lease,
		Monitor: host.Freezing, HasBegun: c.Groups.HasBegun, OnEnd: host.OnBlackoutEnd, OnWait: host.OnWait,
	})
	c.Reach = netwatch.NewReachWatcher(netwatch.ReachConfig{
		Log: cfg.Log.WithName("reach"), Now: cfg.Clock.Now, Boot: cfg.Boot, Snapshot: cfg.Membership.Snapshot,
		Settings: c.Enroller.Settings, State: c.State, Problems: c.Problems,
		Instances: host.Instances, Send: host.SendReach, OnChange: c.State.HostChanged,
	})
	stuck := groups.NewStuckWatcher(groups.StuckConfig{
		Problems: c.Problems, ResetHost: host.ResetHost, CanReset: host.CanReset, Boot: cfg.Boot, Go: host.Simulation.Go,
	})

	journalInputs := c.Journal.Inputs()
	if !enforced(ruleNews) {
		journalInputs.Host = nil
	}
	// The freezer comes first because it has a deadline. The publisher must have a group's report before any other
	// component changes the host's status because of that report.
	c.State.Subscribe(
		c.Freezer.Inputs(), journalInputs, c.Publisher.Inputs(), stuck.Inputs(), c.Groups.Inputs(), c.Fencer.Inputs(),
		c.Reporter.Inputs(),
	)
}

func (c *Core) buildPublisher() {
	cfg, host := &c.cfg, &c.host
	newPublisher := publish.New
	if host.Simulation.NewPublisher != nil {
		newPublisher = host.Simulation.NewPublisher
	}
	c.Publisher = newPublisher(publish.Config{
		Log: cfg.Log.WithName("publisher"), NodeName: cfg.NodeName, Boot: cfg.Boot, API: c.State, Writer: cfg.Writer,
		Source: statusSource{c}, RollCallEnded: statusSource{c}.RollCallEnded, Started: cfg.Clock.Now(),
		Throttle: host.Throttle, Metrics: host.Metrics, Checkpoint: host.Checkpoint,
	})
	c.Reporter = publish.NewReporter(publish.ReporterConfig{
		Log: cfg.Log.WithName("reporter"), NodeName: cfg.NodeName, Cluster: cfg.Cluster, Writer: cfg.Writer,
		Snapshot: cfg.Membership.Snapshot, Reachable: c.State.Reachable, Source: c.State.Gate.Current,
	})
}

func (c *Core) buildJournal() {
	cfg, host := &c.cfg, &c.host
	c.Journal = journal.New(journal.Config{
		Log: cfg.Log.WithName("journal"), NodeName: cfg.NodeName, Cluster: cfg.Cluster, Boot: cfg.Boot,
		Problems: c.Problems, State: c.State, Gate: &c.State.Gate, Node: journalNode{c}, Witness: journalNode{c},
		Clock: cfg.Clock, Membership: cfg.Membership, Lease: cfg.Lease, Server: cfg.Server,
		Disk: host.JournalDisk, PreviousDisk: host.PreviousDisk, Network: host.Network, Epochs: host.Epochs, OnWait: host.OnWait,
		Codec: host.Simulation.Codec, Many: host.Simulation.Many,
	})
	c.Witness = journal.NewWitnessStore(journal.WitnessConfig{
		Log: cfg.Log.WithName("witness-store"), Cluster: cfg.Cluster, Clock: cfg.Clock, Objects: c.State.Objects,
		Membership: cfg.Membership, Epochs: host.Epochs,
		Journal: cmp.Or[journal.WitnessJournal](host.Simulation.WitnessJournal, c.Journal),
	})
}

func (c *Core) buildFencer() {
	cfg, host := &c.cfg, &c.host
	newFencer := fencing.New
	if host.Simulation.NewFencer != nil {
		newFencer = host.Simulation.NewFencer
	}
	c.Fencer = newFencer(fencing.Config{
		Log: cfg.Log.WithName("fencer"), NodeName: cfg.NodeName, Cluster: cfg.Cluster, Now: host.WallClock,
		Snapshot: cfg.Membership.Snapshot, Objects: c.State.Objects, Problems: c.Problems,
		Power: host.Power, Secret: host.Secret, Path: host.Files.StatePath(fencing.FileName),
		OnChange: func() {
			c.State.HostChanged()
			c.Groups.WakeUp() // a start may wait for the new proof
		},
	})
}

func (c *Core) buildGroups() {
	cfg, host := &c.cfg, &c.host

	// The enroller and the reconciler call each other, so the enroller gets the reconciler afterwards.
	var workloads struct{ *groups.Reconciler }
	c.Enroller = enrol.New(enrol.Config{
		Log: cfg.Log.WithName("enrolment"), Now: cfg.Clock.Now, NodeName: cfg.NodeName, Cluster: cfg.Cluster,
		Files: host.Files, Stored: host.Stored, Problems: c.Problems, Membership: cfg.Membership,
		Workloads: &workloads, HasBalancers: host.HasBalancers,
	})
	reconciler := groups.Config{
		Log: cfg.Log.WithName("groups"), NodeName: cfg.NodeName, Cluster: cfg.Cluster,
		Clock: cfg.Clock, Membership: cfg.Membership, Lease: cfg.Lease,
		Problems: c.Problems, Evacuation: &c.Evacuation, Enroller: c.Enroller, Observer: groupsObserver{c},
		Objects: c.State.Reader, Assignments: &c.State.Gate, JournalAnnounced: c.Journal.Announced,
		Proofs: c.Fencer.Proofs, Unfenced: c.Fencer.Unfenced, PeersShuttingDown: c.State.PeersShuttingDown,
		Guardian: host.Guardian, ResetHost: host.ResetHost, FenceLock: host.Simulation.FenceLock,
		Monitor: host.Monitor, Migrations: host.Migrations, Prepare: host.Prepare,
		SendHandOver: host.SendHandOver, SendMigration: host.SendMigration, Linked: host.Network.Linked,
	}
	if !host.Simulation.NoHints {
		reconciler.OnOutage = c.Publisher.Yield
		reconciler.OnEditApplied = c.Publisher.ResourceChanged
	}
	c.Groups = groups.New(reconciler)
	workloads.Reconciler = c.Groups
}
