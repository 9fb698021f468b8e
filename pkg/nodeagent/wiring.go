package nodeagent

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/blackout"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/core"
	"github.com/quorate/quorate/pkg/nodeagent/internal/groups"
	"github.com/quorate/quorate/pkg/nodeagent/internal/history"
	"github.com/quorate/quorate/pkg/nodeagent/internal/hosthealth"
	"github.com/quorate/quorate/pkg/nodeagent/internal/inventory"
	"github.com/quorate/quorate/pkg/nodeagent/internal/journal"
	"github.com/quorate/quorate/pkg/nodeagent/internal/member"
	"github.com/quorate/quorate/pkg/nodeagent/internal/netwatch"
	"github.com/quorate/quorate/pkg/nodeagent/internal/nlb"
	"github.com/quorate/quorate/pkg/nodeagent/internal/override"
	"github.com/quorate/quorate/pkg/nodeagent/internal/peerlink"
	"github.com/quorate/quorate/pkg/nodeagent/internal/process"
	"github.com/quorate/quorate/pkg/nodeagent/internal/publish"
	"github.com/quorate/quorate/pkg/nodeagent/internal/readiness"
	"github.com/quorate/quorate/pkg/nodeagent/internal/repair"
	"github.com/quorate/quorate/pkg/nodeagent/internal/shutdown"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/nodeagent/internal/storageprobe"
	"github.com/quorate/quorate/pkg/powerfence"
	"github.com/quorate/quorate/pkg/resourcetype/networkloadbalancer"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/pkg/version"
	"github.com/quorate/quorate/pkg/watchdog"
)

// initFastComponents builds the components that need no I/O, among them all that the membership loop notifies. stored are the
// settings from the state directory, or nil.
func (a *agent) initFastComponents(now func() time.Duration, stored *state.Settings) {
	guardian := guardianLock{runDir: a.opts.RunDir, log: a.log}
	a.member = member.New(member.Config{
		Log: a.log, Now: now, Files: a.files, BootID: a.bootID, Lease: a.lease, Invalidated: guardian.Invalidated,
		OnChange: func() { a.state.MembershipChanged() },
		Linked:   func() map[model.NodeID]bool { return a.links.Linked() },
	})
	a.core = core.New(core.Config{
		Log: a.log, NodeName: a.opts.Node, Cluster: a.opts.Cluster, Boot: a.boot, Clock: systemClock{},
		Membership: a.member, Lease: a.lease, API: &a.api, Server: &a.client, Writer: &a.client,
	})
	a.state = a.core.State
	a.problems = a.core.Problems
	a.evacuation = &a.core.Evacuation

	a.guards = process.NewGuards(a.nodeChanged)
	a.metrics = publish.NewMetrics()
	a.links = peerlink.New(peerlink.Config{
		Log: a.log.WithName("mesh"), Snapshot: a.member.Snapshot, Source: a.state.Gate.Current, Problems: a.problems,
		OnJournalMessage: func(from model.NodeID, m *autonomy.Message) { a.journal.Receive(from, m) },
		OnBalancerMessage: func(from model.NodeID, balancer string, w *balance.Word) {
			a.balancers.Hub().Receive(from, balancer, w)
		},
	})
	a.blackouts = blackout.NewReporter(blackout.ReporterConfig{
		Log: a.log.WithName("blackout"), NodeName: a.opts.Node, Objects: a.state.Reader, Events: &a.client,
	})
	a.buildCore(guardian, stored)

	a.balancers = nlb.New(nlb.Config{
		Log: a.log.WithName("balancers"), Now: now, Snapshot: a.member.Snapshot, Groups: a.groups, Objects: a.state.Objects,
		Reports: func() []monitor.GroupReport { return a.monitor.Reports() }, Send: a.links.SendBalancerMessage,
		InUse: stored != nil && stored.Balancers, OnStatusChange: a.publisher.ResourceChanged,
	})
	a.state.Subscribe(a.links.Inputs(), a.balancers.Inputs(), clusterstate.Subscription{Group: a.metrics.GroupReported})
	a.initCheckpoints(now)
	a.initPromotions(now)
	a.initExchange()
	a.initAlerts()
	a.state.Subscribe(clusterstate.Subscription{Host: a.queueLocalStatus})
}

// buildCore connects the components of package core to this host. The closures refer to components that are built
// later, but before any loop runs.
func (a *agent) buildCore(guardian guardianLock, stored *state.Settings) {
	handOvers := a.links.Channel(groups.HandOverChannel, peerlink.ChannelConfig{
		Needed:    func() bool { return a.groups.HandingOver() },
		OnMessage: func(from model.NodeID, key string, data []byte) { a.groups.ReceiveHandOver(from, key, data) },
	})
	migrations := a.links.Channel(groups.MigrationChannel, peerlink.ChannelConfig{
		Needed:    func() bool { return false }, // a migration is part of a hand-over
		OnMessage: func(from model.NodeID, key string, data []byte) { a.groups.ReceiveMigration(from, key, data) },
	})
	reaches := a.links.Channel(netwatch.ReachChannel, peerlink.ChannelConfig{
		Needed:    func() bool { return a.reach.NeedsMesh() },
		OnMessage: func(from model.NodeID, key string, data []byte) { a.reach.Receive(from, key, data) },
	})
	a.stateProbed = make(chan struct{})
	journalFile := state.DiskFile(a.files.StatePath(journal.FileName))
	var gc process.GCTuner

	a.core.Build(core.Host{
		Files: a.files, Stored: stored, Epochs: &a.store,
		JournalDisk:  state.ProbedFile{DiskFile: journalFile, Probed: a.stateProbed},
		PreviousDisk: state.ProbedFile{DiskFile: journalFile + journal.PreviousSuffix, Probed: a.stateProbed},

		OnWait: a.member.SetWait, Network: a.links,
		SendHandOver: handOvers.Send, SendMigration: migrations.Send, SendReach: reaches.Send,
		OnHandOver: a.links.WakeUp,

		Monitor: &a.monitor, Migrations: &a.monitor, Freezing: &a.monitor, OnBlackoutEnd: a.blackouts.Record,
		Prepare:     func(d monitor.GroupDesired) { go a.monitor.Prepare(d) },
		Reconciling: func(count int) time.Duration { return gc.Observe(count, time.Now()) },

		Guardian: guardian, Power: powerfence.New(), WallClock: time.Now,
		ResetHost: Stuck(watchdog.Host{Trigger: a.opts.SysRqTrigger}, a.log), CanReset: a.opts.SysRqTrigger != "",
		Secret: func(ctx context.Context, namespace, name string) (map[string][]byte, error) {
			return a.secrets.Get(ctx, namespace, name)
		},

		Describe: a.describe, Checkpoint: a.checkpointStatus,
		Throttle: publish.NewThrottle(a.opts.Cluster, a.member.Snapshot), Metrics: a.metrics,
		Instances:      func() []v1alpha1.AgentInstance { return a.promotions.Report() },
		HasBalancers:   func() bool { return a.balancers.InUse() },
		BalancerStatus: func(uid string) (*v1alpha1.BalancerStatus, bool) { return a.balancers.Status(uid) },
	})

	a.publisher = a.core.Publisher
	a.journal = a.core.Journal
	a.witness = a.core.Witness
	a.fencer = a.core.Fencer
	a.enroller = a.core.Enroller
	a.groups = a.core.Groups
	a.freezer = a.core.Freezer
	a.reach = a.core.Reach
}

// initSlowComponents builds the remaining components while the heartbeats already run.
func (a *agent) initSlowComponents(ctx context.Context, now func() time.Duration, store *runstate.Store) error {
	node, cluster := a.opts.Node, a.opts.Cluster
	a.store.Store = store
	a.initGuard(ctx, now)
	a.balancers.Expect(store)
	balancers := networkloadbalancer.New(a.guard, a.balancers.Hub(), a.balancers.Offer)
	balancers.ListLast = func() bool { // an older agent would not recognise such an address
		s := a.enroller.Settings()
		return s != nil && s.FunctionalLevel >= version.Level4 && readiness.RunsPods()
	}
	a.types = Types(a.guard, a.opts.ContainerdSocket, balancers)
	keepMachineNotes(a.types, a.opts.StateDir)
	containDriverChecks(ctx, a.types, a.opts.CgroupRoot)
	a.repairer.Attach(UseRegistryConfig(a.types, a.opts.RegistryConfigDir))
	if err := errors.Join(a.initTickles(), a.initSendGuard()); err != nil {
		return err
	}
	if err := a.startNames(ctx); err != nil {
		return err
	}
	if err := a.initMonitor(now); err != nil {
		return err
	}
	if err := a.initAPI(); err != nil {
		return err
	}
	a.scanner = inventory.New(inventory.Config{
		Log: a.log.WithName("inventory"), Cluster: cluster, Types: a.types, Secrets: a.secrets, Objects: a.state.Objects,
		Settings: a.enroller.Settings, Interfaces: netwatch.InterfacesByAddress, Problems: a.problems, OnChange: a.nodeChanged,
		UsedDirectories: a.history.UsedDirectories,
	})
	a.unused = inventory.NewUnusedDisks(inventory.UnusedConfig{Log: a.log.WithName("inventory"), OnChange: a.nodeChanged})
	a.clearer = override.NewClearer(override.ClearerConfig{
		Log: a.log.WithName("disks"), NodeName: node, Cluster: cluster, Now: time.Now, Snapshot: a.member.Snapshot, API: a.state,
		Types: a.types, OnChange: a.nodeChanged,
	})
	a.diskTest = storageprobe.New(storageprobe.Config{
		Log: a.log.WithName("disks"), NodeName: node, OnChange: a.nodeChanged,
		Host: storageprobe.LocalHost{NodeName: node, Cluster: cluster, Objects: a.state.Reader, Settings: a.enroller.Settings},
	})
	a.forcer = override.NewForcer(override.ForcerConfig{
		Log: a.log.WithName("quorum"), NodeName: node, Cluster: cluster, Path: a.files.StatePath(override.ForcingFile),
		Snapshot: a.member.Snapshot, Objects: a.state.Reader, Quorum: a.member, Now: a.api.ServerTime, OnChange: a.nodeChanged,
	})
	a.shutdown = shutdown.New(shutdown.Config{
		Log: a.log, NodeName: node, Cluster: cluster, StateDir: a.opts.StateDir, RunDir: a.opts.RunDir, Evacuation: a.evacuation,
		Membership: a.member, Lease: a.lease, Groups: a.groups, State: a.state, OnChange: a.nodeChanged,
	})
	a.initDrills()
	a.member.BindWitnessStore(a.witness)
	a.state.Subscribe(
		a.scanner.Inputs(), a.diskTest.Inputs(),
		clusterstate.Subscription{Object: a.clearer.ObjectChanged},
		clusterstate.Subscription{Object: a.forcer.ObjectChanged},
	)
	return nil
}

// initGuard is Guard for the agent itself, whose address guard is repaired when another program changes it.
func (a *agent) initGuard(ctx context.Context, now func() time.Duration) {
	a.repairer = repair.New(repair.Config{
		Log: a.log.WithName("repair"), NodeName: a.opts.Node, RunDir: a.opts.RunDir, Store: a.store.Store, Problems: a.problems,
		API: a.state, Events: &a.client,
	})
	if err := a.repairer.Open(ctx, !a.opts.UnpinnedRules); err != nil {
		a.log.Error(err, "Failed to set up the kernel's address guard")
		a.guard = addressguard.NewFake(now)
		a.problems.SetOne(v1alpha1.ProblemNoAddressGuard, "", "the address guard is unavailable, so other nodes wait longer before taking over this host's addresses: "+err.Error())
		return
	}
	a.guard = a.repairer.Guard()
	a.guards.Update(func(g *v1alpha1.AgentGuards) { g.Addresses, g.RulesPinned = true, a.repairer.Pinned() })
}

func (a *agent) initMonitor(now func() time.Duration) error {
	a.history = history.Load(a.log.WithName("history"), a.opts.StateDir, a.opts.Node)
	log := a.log.WithName("monitor")
	options := monitor.Options{
		Types: a.types, Hosts: monitorHosts(&a.opts, log), Store: a.store.Store, Now: now, MayAct: a.groups.MayAct,
		Variables: a.secrets.Variables, Isolated: a.isolated, OnChange: a.state.GroupReported, NodeName: a.opts.Node,
		Cluster: a.opts.Cluster, BootID: a.bootID, CgroupRoot: a.opts.CgroupRoot, RunDir: a.opts.RunDir, Log: log,
		GuardsAddresses: a.guards.Get().Addresses, Checkpointer: a.checkpoints, Promoter: a.promotions, Peers: a.writerPeers(),
		UsedDirectories: a.history.UsedDirectories, StateDir: a.opts.StateDir, Streams: a.links,
	}
	if s := a.enroller.Settings(); s != nil {
		options.Node, options.ClusterID = s.Self, s.ClusterID
	}
	m, err := monitor.New(options)
	if err != nil {
		return fmt.Errorf("starting the monitor: %w", err)
	}
	a.monitor.Monitor = m
	return nil
}

// loops returns the loops of the second phase, and builds the components that nothing else refers to.
func (a *agent) loops(now func() time.Duration) []func(context.Context) {
	health := hosthealth.New(hosthealth.Config{
		Log: a.log, StateDir: a.opts.StateDir, RunDir: a.opts.RunDir, LogBlockedFor: a.opts.LogBlockedFor, Store: a.store.Store,
		Problems: a.problems, State: a.state, Membership: a.member, Lease: a.lease, Monitor: a.monitor.Monitor,
		OnStateProbed: sync.OnceFunc(func() { close(a.stateProbed) }), OnRestored: a.readiness.RewriteRecords,
	})
	clients := netwatch.NewClientWatcher(netwatch.ClientConfig{Log: a.log, Settings: a.enroller.Settings, SetServes: a.member.SetServes})
	heartbeats := netwatch.NewHeartbeatWatcher(netwatch.HeartbeatConfig{Now: now, Snapshot: a.member.Snapshot, Problems: a.problems})
	a.state.Subscribe(clients.Inputs(), heartbeats.Inputs())
	guardian := process.NewSupervisor(process.SupervisorConfig{
		Log: a.log, RunDir: a.opts.RunDir, CgroupRoot: a.opts.CgroupRoot, SysRqTrigger: a.opts.SysRqTrigger,
		ContainerdSocket: a.opts.ContainerdSocket, Settings: a.enroller.Settings, Problems: a.problems, Guards: a.guards,
	})
	return []func(context.Context){
		func(ctx context.Context) { process.KeepPriority(ctx, a.scheduling.Priority, a.log) },
		health.Run, a.witness.Run, a.journal.Run, a.links.Run, a.balancers.Run, a.balancers.Hub().Run, a.tickles.Run, clients.Run,
		a.groups.Run, a.publisher.Run, a.core.Reporter.Run, a.scanner.Run, a.unused.Run, a.reach.Run, a.api.Run, a.writeLocalStatus,
		heartbeats.Run, a.diagnose, a.serveSocket, a.groups.RunSelfFence, a.fencer.Run, a.clearer.Run, a.forcer.Run, a.secrets.Run,
		a.repairer.Run, a.diskTest.Run, guardian.Run, a.freezer.Run, a.blackouts.Run, a.checkpoints.Run, a.promotions.Run, a.serveLogs,
		a.drills.Run,
	}
}
