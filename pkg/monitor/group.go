package monitor

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/lastoutput"
	"github.com/quorate/quorate/internal/sharedwriters"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

// group is one group with its machine. Everything below mu is guarded by it; ops and health checks run without it.
type group struct {
	monitor *Monitor
	id      resourcetype.Identity

	mu      sync.Mutex
	machine *lifecycle.Machine
	desired GroupDesired
	raw     json.RawMessage // desired, as it is kept in the record
	timer   *time.Timer
	wake    time.Duration
	closed  bool
	// forgotten says that the group is dropped as soon as it is down.
	forgotten bool
	// applied says that desired was told by the agent, and is not what the record has of it, which may be older.
	applied   bool
	resources map[string]*resource
	// cancels end the ops under way, by serial.
	cancels   map[uint64]func(graceful bool)
	saved     *lifecycle.SavedGroup
	report    GroupReport
	announced bool
	// hold is valid while the machine is held; takenOver says that it ended because another node had reserved a disk.
	hold      *hold
	takenOver bool
	// applications are the sockets of the cluster-aware resources, by UID.
	applications map[string]*application
	// outgoing and incoming are the latest live migrations from and to this host; nil for none.
	outgoing *outgoing
	incoming *incoming
	// checks counts the health checks under way that may start a process. It needs no lock.
	checks atomic.Int32
}

// resource is what the monitor keeps of a resource beside its machine.
type resource struct {
	record runstate.Resource
	// written says that the record is on disk; dirty that it has changed in more than the machine's part.
	written, dirty bool
	unwatch        context.CancelFunc
	// checker runs the health checks while unwatch is set.
	checker *checker
	// apart says that a call of it has hung in this process: the next ones run in a process of its own.
	apart bool
	// attempt is where the output of the latest start begins.
	attempt lastoutput.Mark
	// writer belongs to the latest start of a disk with shared writers.
	writer *sharedwriters.Member
}

func newGroup(m *Monitor, id resourcetype.Identity, machine *lifecycle.Machine) *group {
	return &group{
		monitor: m, id: id, machine: machine,
		desired:   GroupDesired{Group: id},
		resources: map[string]*resource{}, cancels: map[uint64]func(graceful bool){},
		report: GroupReport{Group: id, Generation: m.opts.Generation},
	}
}

func (g *group) apply(d GroupDesired) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.forgotten || g.closed {
		return &lifecycle.RefusedError{Message: fmt.Sprintf("group %s is being removed from this node", g.id)}
	}
	machineWants, err := g.translate(d)
	if err != nil {
		return err
	}
	if err := g.machine.Refuses(machineWants); err != nil {
		g.publish() // the controller has to hear of the epoch that is known here, or it never goes above it (O7)
		return err
	}
	if err := g.admitImage(&d); err != nil {
		return err
	}
	if err := g.monitor.opts.Store.RaiseFloor(g.id.UID, d.Epoch); err != nil {
		if d.Run {
			return fmt.Errorf("group %s: %w", g.id, err)
		}
		// A stop must not depend on a disk that is full.
		g.monitor.opts.Log.Error(err, "Failed to save the epoch of a withdrawn assignment; stopping the group anyway", "group", g.id.String(), "epoch", d.Epoch)
	}
	if !d.Run {
		// What it ran with stays known until it has stopped.
		d.Resources, d.Networks = g.desired.Resources, g.desired.Networks
	}
	raw, err := json.Marshal(d)
	if err != nil {
		return fmt.Errorf("group %s: encoding its assignment: %w", g.id, err)
	}
	if d.Run {
		g.configureCheckpoints(d)
	}
	before := g.desired
	g.desired, g.raw, g.applied = d, raw, true
	g.followAssignment(&before)
	g.step(append(g.deferEdits(&d, &machineWants), g.monitor.currentFacts(), lifecycle.Apply{Desired: machineWants})...)
	g.simulate()
	return nil
}

// simulate fails the resources whose token has changed; one that is being started, stopped or adopted waits for the end of that. The token is on disk before the failure is counted, in the same write: after a crash
// between the two it would otherwise fail twice.
func (g *group) simulate() {
	if !g.desired.Run || !g.applied {
		return
	}
	for _, d := range g.desired.Resources {
		r := g.resources[d.Resource.UID]
		if r == nil || r.record.FailToken == d.FailToken || g.machine.Busy(d.Resource.UID) {
			continue
		}
		r.record.FailToken, r.dirty = d.FailToken, true
		if d.FailToken == "" {
			continue // it is withdrawn, or its author cleans up
		}
		g.monitor.opts.Log.Info("Simulating a resource failure at an operator's request", "group", g.id.String(), "resource", d.Resource.Name, "token", d.FailToken)
		g.step(lifecycle.Simulate{UID: d.Resource.UID, Message: "failure simulated at an operator's request (" + d.FailToken + ")"})
	}
}

func (g *group) forget() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.forgotten = true
	epoch := g.desired.Epoch
	if g.desired.Run {
		epoch++                              // a withdrawal that nobody has written
		g.desired.Image = runstate.ImageID{} // it names a received image, and must not pass for a sent one
	}
	g.incoming.discard("the group was deleted")
	g.desired.Run, g.desired.Epoch = false, epoch
	g.step(lifecycle.Apply{Desired: lifecycle.Desired{Epoch: epoch, View: g.desired.View}})
}

func (g *group) rewrite() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.saved = nil
	for _, r := range g.resources {
		r.dirty = true
	}
	g.step()
}

func (g *group) refresh() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.step(g.monitor.currentFacts())
}

func (g *group) burn(b lifecycle.Burn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.incoming.discard("the node has lost quorum")
	g.step(g.hasten(b))
}

func (g *group) down() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.machine.Down() && !g.incoming.exists()
}

func (g *group) mayRun() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.machine.MayRun() || g.incoming.exists()
}

func (g *group) lastReport() GroupReport {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.report
}

func (g *group) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closed = true
	if g.timer != nil {
		g.timer.Stop()
	}
	for _, r := range g.resources {
		if r.unwatch != nil {
			r.unwatch()
		}
	}
	g.closeApplications()
	for _, cancel := range g.cancels {
		cancel(false)
	}
}

// step feeds the machine, writes what it says to the run state, and only then acts (rule O8). Several inputs share the writes.
func (g *group) step(inputs ...lifecycle.Input) {
	// Close cancels all operations before it reaches this group. Their errors are not failures of the resources, and must not
	// make this agent terminate what the next one will adopt.
	closing := g.monitor.ctx.Err() != nil
	if g.closed || closing {
		return
	}
	var actions []lifecycle.Action
	for _, in := range inputs {
		actions = append(actions, g.machine.Step(g.monitor.opts.Now(), in)...)
	}
	for _, a := range actions {
		if a.Op == lifecycle.OpReserve || starts(a) {
			g.renewRecord(a.UID, a.Op)
		}
	}
	for _, a := range actions {
		g.startEarly(a)
	}
	err := g.persist()
	if err != nil {
		g.monitor.opts.Log.Error(err, "Failed to write the run state; no resources of the group will be started", "group", g.id.String())
	}
	g.serveApplications(actions)
	for _, a := range actions {
		g.act(a, err)
	}
	g.arm()
	g.publish()
}

// starts reports whether the action begins a new start.
func starts(a lifecycle.Action) bool { return a.Op == lifecycle.OpOnline && !a.Resumed }

// arm sets the timer to the machine's next deadline.
func (g *group) arm() {
	at, ok := g.machine.Deadline()
	if !ok {
		if g.timer != nil {
			g.timer.Stop()
		}
		g.wake = 0
		return
	}
	if g.timer != nil && g.wake == at {
		return
	}
	g.wake = at
	wait := max(0, at-g.monitor.opts.Now())
	if g.timer == nil {
		g.timer = time.AfterFunc(wait, g.tick)
		return
	}
	g.timer.Reset(wait)
}

func (g *group) tick() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.wake = 0
	g.step(lifecycle.Tick{})
}

// publish tells a changed report, and ends a forgotten group.
func (g *group) publish() {
	report := GroupReport{Group: g.id, Generation: g.report.Generation, Report: g.machine.Report()}
	report.Migration = g.migrationReport()
	report.Gone = g.forgotten && g.machine.Down() && !g.incoming.exists()
	if !g.announced || !reflect.DeepEqual(report, g.report) {
		g.report, g.announced = report, true
		if g.monitor.opts.OnChange != nil {
			g.monitor.opts.OnChange(report)
		}
		g.monitor.announce()
	}
	if report.Gone && !g.closed {
		g.closed = true
		if g.timer != nil {
			g.timer.Stop()
		}
		go g.monitor.drop(g) // it takes this group's lock
	}
}

// leftovers names what is not gone.
func (g *group) leftovers() []Leftover {
	g.mu.Lock()
	defer g.mu.Unlock()
	var left []Leftover
	if in := g.incoming; in.exists() {
		left = append(left, Leftover{Group: g.id, Resource: in.record.Resource, Type: in.record.Type, Message: "its memory image remains"})
	}
	if g.machine.Down() {
		return left
	}
	_, saved := g.machine.Saved()
	for uid, s := range saved {
		if s.Phase == lifecycle.PhaseIdle {
			continue
		}
		l := Leftover{Group: g.id, Message: "it is still " + string(s.Phase)}
		if r := g.resources[uid]; r != nil {
			l.Resource, l.Type = r.record.Resource, r.record.Type
		}
		left = append(left, l)
	}
	if len(left) == 0 {
		left = append(left, Leftover{Group: g.id, Message: "a cancelled operation has not returned"})
	}
	return left
}
