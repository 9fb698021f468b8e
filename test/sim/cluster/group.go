package cluster

import (
	"encoding/json"
	"reflect"
	"time"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

// group is one group in one process: its machine, what the monitor keeps beside it, and the operations under way.
type group struct {
	agent     *agent
	uid, name string
	machine   *lifecycle.Machine
	desired   lifecycle.Desired
	closed    bool
	forgotten bool
	wake      time.Duration
	// ops are the operations under way by serial, watches the health checks by resource.
	ops     map[uint64]*thread
	watches map[string]*watching
	report  monitor.GroupReport
	// announced is true once a report was published.
	announced bool
	// hold and takenOver are as in package monitor.
	hold      *hold
	takenOver bool
	// image is the one in the last assignment, and migration the latest that the agent remembers.
	image     runstate.ImageID
	migration monitor.Migration
}

func (a *agent) newGroup(uid, name string, m *lifecycle.Machine) *group {
	g := &group{agent: a, uid: uid, name: name, machine: m, ops: map[uint64]*thread{}, watches: map[string]*watching{}}
	g.report = monitor.GroupReport{Group: resourcetype.Identity{UID: uid, Namespace: namespace, Name: name}, Generation: a.facts.Self.Generation}
	a.groups[uid] = g
	return g
}

// restore makes the group anew from its record, which passes through its encoding as in a real run directory.
func (a *agent) restore(uid string, r groupRecord) *group {
	var saved groupRecord
	copyJSON(a, r.group, &saved.group)
	copyJSON(a, r.resources, &saved.resources)
	saved.group.Floor = max(saved.group.Floor, a.floors.known[uid])
	g := a.newGroup(uid, r.name, lifecycle.Restore(saved.group, saved.resources))
	g.desired = saved.group.Desired
	g.image = r.image
	if img := g.received(); img != nil && !img.complete {
		g.discard("the agent has restarted")
	}
	return g
}

func copyJSON(a *agent, from, into any) {
	raw, err := json.Marshal(from)
	if err == nil {
		err = json.Unmarshal(raw, into)
	}
	if err != nil {
		a.node.c.Fail("a record of the run state: %v", err)
	}
}

// step feeds the machine, writes the run state, and only then acts (rule O8).
func (g *group) step(inputs ...lifecycle.Input) {
	a, n := g.agent, g.agent.node
	if g.closed || a.dead {
		return
	}
	var actions []lifecycle.Action
	for _, in := range inputs {
		actions = append(actions, g.machine.Step(n.now(), in)...)
	}
	saved, resources := g.machine.Saved()
	n.records[g.uid] = groupRecord{name: g.name, life: g.report.Generation, group: saved, resources: resources, image: g.image}
	if n.dieAfterSave && len(actions) > 0 {
		n.dieAfterSave = false
		n.c.Trace("node %d agent dies between its record and its act", n.id)
		a.after(0, n.host.Crash) // nothing of this step is done
		n.c.restartLater(n, n.c.Between(5*time.Millisecond, time.Second))
		g.closed = true
		return
	}
	for _, act := range actions {
		g.act(act)
	}
	g.arm()
	g.tell()
}

// arm sets the timer to the machine's next deadline.
func (g *group) arm() {
	at, due := g.machine.Deadline()
	if !due || at == g.wake {
		return
	}
	g.wake = at
	n := g.agent.node
	g.agent.after(n.host.Truly(at)-n.c.Now()+time.Microsecond, func() {
		if g.wake == at {
			g.wake = 0
			g.step(lifecycle.Tick{})
		}
	})
}

// tell publishes a changed report, and drops a forgotten group that is down.
func (g *group) tell() {
	report := g.report
	report.Report, report.Gone = g.machine.Report(), g.forgotten && g.machine.Down()
	report.Migration = g.migrationReport()
	if !g.announced || !reflect.DeepEqual(&report, &g.report) {
		g.report, g.announced = report, true
		g.agent.State.GroupReported(report)
	}
	if report.Gone {
		g.drop()
	}
}

// drop removes a group that is down, with its record.
func (g *group) drop() {
	g.closed = true
	delete(g.agent.groups, g.uid)
	delete(g.agent.node.records, g.uid)
}

func (g *group) act(act lifecycle.Action) {
	switch act.Op {
	case lifecycle.OpCancel:
		if t := g.ops[act.Serial]; t != nil {
			t.cancelled = true
			if g.agent.node.now() >= t.timesOutAt {
				g.noteFailure()
			}
		}
	case lifecycle.OpUnwatch:
		g.unwatch(act.UID)
	case lifecycle.OpWatch:
		g.watch(act)
	case lifecycle.OpReserve, lifecycle.OpOnline, lifecycle.OpOffline, lifecycle.OpTerminate, lifecycle.OpAdopt:
		g.launch(act)
	}
}

// spec is the resource as the machine was told of it; one that has left the spec is found in the record.
func (g *group) spec(uid string) lifecycle.Resource {
	for _, list := range [][]lifecycle.Resource{g.desired.Resources, g.agent.node.records[g.uid].group.Removed} {
		for _, r := range list {
			if r.UID == uid {
				return r
			}
		}
	}
	saved, _ := g.machine.Saved()
	for _, r := range append(saved.Desired.Resources, saved.Removed...) {
		if r.UID == uid {
			return r
		}
	}
	return lifecycle.Resource{UID: uid, Name: uid, Kind: lifecycle.KindProcess}
}
