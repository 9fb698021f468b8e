package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/agentsim"
)

// agent is one process of a host's agent. It runs the loops of the real components as threads.
type agent struct {
	*agentsim.Core

	node   *node
	dead   bool
	thawed []func()
	// boot is the wall-clock time at which the host's clock was 0.
	boot time.Time
	// survey is which disks the agent reports as hidden.
	survey survey

	threads map[*thread]bool
	// current is the thread that runs now, and waiters are those that wait for a condition.
	current *thread
	waiters []waiter

	snapshot *agentsim.Snapshot
	member   *agentsim.MemberStepper
	loops    struct{ groups, selfFence, journal, weighing, witness, fencer, levels loop }
	fencer   agentsim.Fencer
	freezer  loop

	api    connection
	floors floorStore
	disk   journalDisk
	outbox []envelope
	asking []*request

	// groups and facts are the simulated monitor's.
	groups map[string]*group
	facts  lifecycle.Facts
}

// formationTime is how long the hosts of a new cluster take to hear each other and to reach the API server.
const formationTime = time.Second

// errDenied marks a failed lease check (O8).
var errDenied = errors.New("this node may not start resources now")

// agentOf is the sim.Agent of a host: it makes an agent at each start of the process.
type agentOf struct{ n *node }

func (h agentOf) Start() {
	if h.n.c.World != nil { // otherwise the world is being made, and New starts the agent
		h.n.startAgent()
	}
}

func (h agentOf) Lost() {
	if a := h.n.agent; a != nil {
		a.member.QuorumLost()
		a.step(h.n.host.Status())
	}
}

func (h agentOf) Step(st membership.Status) {
	if a := h.n.agent; a != nil {
		a.step(st)
	}
}

func (h agentOf) Stop(power bool) {
	if a := h.n.agent; a != nil {
		a.end()
	}
	if power {
		h.n.powerOff()
	}
}

func (h agentOf) Thaw() {
	if a := h.n.agent; a != nil {
		thawed := a.thawed
		a.thawed = nil
		for _, f := range thawed {
			a.after(0, f)
		}
	}
}

// startAgent follows the order of nodeagent.Run: membership has a snapshot before any other loop runs.
func (n *node) startAgent() {
	a := &agent{node: n, boot: n.wall(0), threads: map[*thread]bool{}, groups: map[string]*group{}}
	if l := n.c.opts.Layout; l != nil && int(n.id) < l.nodes {
		a.boot = a.boot.Add(l.clockError)
	}
	a.api, a.disk = connection{agent: a}, journalDisk{agent: a}
	a.floors = floorStore{agent: a, known: maps.Clone(n.floors), refused: map[string]bool{}}
	a.member = agentsim.NewMemberStepper(leaseFile{n}, n.lease, n.now)
	a.wire()
	n.agent = a
	n.cache.cut()
	pending := a.Journal.Open()
	a.step(n.host.Status())
	if pending && a.snapshot.Self.Generation != n.lease.Generation {
		n.host.AnnouncePending(true)
	}
	a.after(n.c.Between(time.Millisecond, 20*time.Millisecond), a.serve)
}

// serve starts the loops.
func (a *agent) serve() {
	ctx := context.Background()
	a.loops.groups.start(a, func() time.Duration { return a.Groups.Step(ctx) })
	a.loops.selfFence.start(a, func() time.Duration { a.Groups.StepSelfFence(ctx); return 0 })
	a.loops.journal.start(a, func() time.Duration { return a.Journal.Step(ctx) })
	a.loops.weighing.start(a, func() time.Duration { return a.Journal.Weigh(ctx) })
	a.loops.witness.start(a, func() time.Duration { a.note(a.Witness.PutJournal(ctx)); return 0 })
	a.every(agentsim.CopyInterval, func() { a.note(a.Witness.Renew(ctx)) })
	a.every(agentsim.ReporterTick, func() { a.Reporter.Step(ctx, a.node.c.wall()) })
	a.startFreezer()
	a.startGatewayCheck()
	a.startFencer(ctx)
	a.api.probe()
	a.watchLinks()
}

// watchLinks stands for the membership loop, which reads the connections at every step.
func (a *agent) watchLinks() {
	if c := a.node.c; c.Now() < formationTime || c.opts.Layout != nil && c.opts.Layout.noCatchUp {
		a.State.SkipCatchUp()
	}
	a.node.host.UpdateLinks(meshOf{a}.Linked)
	a.after(250*time.Millisecond, a.watchLinks)
}

// note traces an error that the real loop only logs.
func (a *agent) note(err error) {
	if err != nil {
		a.node.c.Trace("node %d %v", a.node.id, err)
	}
}

// log sends the components' logs to the trace.
func (a *agent) log() logr.Logger {
	if !a.node.c.Tracing() {
		return logr.Discard()
	}
	return funcr.New(func(_, text string) { a.node.c.Trace("node %d log %s", a.node.id, text) }, funcr.Options{LogInfoLevel: new("")})
}

// end is the end of the process; its resources run on without it.
func (a *agent) end() {
	a.dead = true
	a.node.agent = nil
	for _, t := range slices.Collect(maps.Keys(a.threads)) {
		t.kill()
	}
}

// whenRunning runs f now, or when the frozen process continues.
func (a *agent) whenRunning(f func()) {
	switch {
	case a.dead:
	case a.node.host.Frozen():
		a.thawed = append(a.thawed, f)
	default:
		f()
	}
}

// after runs f later, in this process.
func (a *agent) after(d time.Duration, f func()) {
	a.node.c.After(d, func() { a.whenRunning(f) })
}

// every runs f periodically, from a random phase.
func (a *agent) every(interval time.Duration, f func()) {
	var tick func()
	tick = func() {
		f()
		a.after(interval, tick)
	}
	a.after(a.node.c.Between(0, interval), tick)
}

// poll runs after every event of the world. It turns the components' wake-ups into events.
func (a *agent) poll() {
	if a.Journal.Woken() {
		a.loops.journal.wake()
	}
	pass, selfFence := a.Groups.Woken()
	if selfFence {
		a.loops.selfFence.wake()
	}
	if pass {
		a.loops.groups.wake()
	}
	if a.Witness.Woken() {
		a.loops.witness.wake()
	}
	if a.node.c.opts.Fencing {
		a.pollFencer()
	}
	if len(a.outbox)+len(a.asking)+len(a.waiters) > 0 {
		a.flushOutbox()
		a.collectReplies()
		a.resumeWaiters()
	}
}

// step publishes the membership machine's status, as the membership loop does after each step.
func (a *agent) step(st membership.Status) {
	if st.Excluded && !a.snapshot.Excluded {
		a.node.c.check.excludes(a.node)
	}
	if !st.Keeping && len(a.node.instances)+len(a.node.images) > 0 {
		a.node.lapsedAt = a.node.c.Now()
	}
	a.snapshot = &agentsim.Snapshot{Status: st, Settings: a.node.settings, Installed: a.node.wall(st.ViewSince)}
	changed := a.member.Publish(a.snapshot)
	a.node.renewAddresses(&st)
	if changed {
		a.State.MembershipChanged()
	}
}

// Snapshot returns the last published membership state.
func (a *agent) Snapshot() *agentsim.Snapshot { return a.snapshot }

// SetReady implements groups.Membership.
func (a *agent) SetReady(_ context.Context, generation model.Generation) error {
	if !a.node.host.AnnounceReady(generation) {
		return fmt.Errorf("generation %d has ended", generation)
	}
	return nil
}

// SetPending implements journal.Membership.
func (a *agent) SetPending(_ context.Context, pending bool) error {
	a.node.host.AnnouncePending(pending)
	return nil
}

// SetReachesAPI implements core.Membership.
func (a *agent) SetReachesAPI(_ context.Context, reaches bool) error {
	a.node.host.AnnounceReachesAPI(reaches)
	return nil
}

// SetState implements journal.WitnessMembership.
func (a *agent) SetState(_ context.Context, version uint64) error {
	a.node.host.AnnounceState(version)
	return nil
}

// mayAct is the check of rule O8.
func (a *agent) mayAct() error {
	if err := a.Groups.MayAct(); err != nil {
		return fmt.Errorf("%w: %w", errDenied, err)
	}
	return nil
}
