package genericservice

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/systemd"
)

// This file models systemd behind the real client, after org.freedesktop.systemd1(5) and systemd.service(5).

const (
	// umbrellaUnit starts and stops web.service, without waiting for it.
	umbrellaUnit = "all.service"

	jobTime = 2 * time.Second
	// noticeTime is how long systemd takes to see that a unit's processes are gone.
	noticeTime = time.Millisecond
)

type modelUnit struct {
	systemd.Unit
	// processes is true while the unit's control group is populated.
	processes bool
	// next is when the job ends, or systemd notices a kill.
	next time.Time
	// loaded is the drop-in that systemd has read.
	loaded string
	// starts counts the starts. killed and stopped say what Quorate has done to the unit while it ran.
	starts          int
	killed, stopped bool
}

// modelHost is a host with one resource.
type modelHost struct {
	t    *testing.T
	run  *outsidetest.Run
	dir  string
	unit string

	process *outsidetest.Process
	typ     *Type

	mu    sync.Mutex
	units map[string]*modelUnit
	// saved is the resource's record in the run state.
	saved json.RawMessage
}

// newModelHost returns a host whose resource names a unit. The service is web.service.
func newModelHost(t *testing.T, run *outsidetest.Run, unit, serviceType string) *modelHost {
	h := &modelHost{t: t, run: run, dir: outsidetest.TempDir(t), unit: unit, units: map[string]*modelUnit{}}
	for _, name := range []string{"web.service", "web.timer", umbrellaUnit} {
		h.units[name] = &modelUnit{Unit: systemd.Unit{
			Name: name, Load: "loaded", File: "disabled", Condition: true, State: systemd.State{Active: "inactive", Sub: "dead"},
			Restart: "always", StartTimeout: time.Hour, StopTimeout: time.Hour,
		}}
	}
	h.service().Type = serviceType
	h.units["web.timer"].Triggers = []string{"web.service"}
	h.units[umbrellaUnit].Type = "oneshot"
	h.units[umbrellaUnit].Parts = []string{"web.service"}
	h.startAgent()
	return h
}

func (h *modelHost) service() *modelUnit        { return h.units["web.service"] }
func (h *modelHost) dropIns() string            { return filepath.Join(h.dir, "units") }
func (h *modelHost) cgroup(u *modelUnit) string { return filepath.Join(h.dir, "cgroup", u.Name) }

func (h *modelHost) startAgent() {
	if h.process != nil {
		h.process.Kill()
	}
	h.process = h.run.Start("agent", h.answer)
	mount := func(string) (string, error) { return filepath.Join(h.dir, "cgroup"), nil }
	h.typ = &Type{units: systemd.New(), dropIns: h.dropIns(), mount: mount}
}

// locked brings the model up to the present, and calls f.
func (h *modelHost) locked(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, u := range h.units {
		if !u.next.IsZero() && !time.Now().Before(u.next) {
			u.next = time.Time{}
			h.advance(u)
		}
	}
	f()
}

func (h *modelHost) holds(condition func() bool) (result bool) {
	h.locked(func() { result = condition() })
	return result
}

// advance ends a job, or reacts to the death of the processes.
func (h *modelHost) advance(u *modelUnit) {
	_, cgroupErr := os.Stat(h.cgroup(u))
	switch {
	case u.Active == "activating" && u.Job != 0 && (u.processes || u.Type == ""):
		u.State = systemd.State{Active: "active", Sub: "running"}
		if u.Type == "oneshot" { // with RemainAfterExit=yes
			u.Sub, u.processes = "exited", false
		}
	case u.Job != 0 && u.Active == "deactivating":
		h.end(u, "inactive")
	case cgroupErr != nil: // nothing will report that the control group is empty
		u.State = systemd.State{Active: "deactivating", Sub: "final-sigterm"}
	case u.Restart != "no":
		h.begin(u, jobTime)
	default:
		h.end(u, "failed")
	}
}

func (h *modelHost) begin(u *modelUnit, takes time.Duration) {
	u.State = systemd.State{Active: "activating", Sub: "start", Job: 1}
	u.next = time.Now().Add(takes)
	u.starts++
	if u.Type != "" {
		u.processes, u.ControlGroup = true, "/"+u.Name
		must(h.t, os.MkdirAll(h.cgroup(u), 0o700))
	}
}

func (h *modelHost) end(u *modelUnit, active string) {
	u.State = systemd.State{Active: active, Sub: "dead"}
	u.processes, u.ControlGroup, u.next = false, "", time.Time{}
	_ = os.Remove(h.cgroup(u))
}

func (h *modelHost) kill(u *modelUnit) {
	if u.processes {
		u.processes, u.killed, u.next = false, true, time.Now().Add(noticeTime)
	}
}

func (h *modelHost) dropIn(u *modelUnit) (path, content string) {
	path = filepath.Join(h.dropIns(), u.Name+".d", dropInName)
	raw, _ := os.ReadFile(path)
	return path, string(raw)
}

func (h *modelHost) reload(u *modelUnit) {
	path, content := h.dropIn(u)
	u.loaded, u.Restart, u.Environment, u.DropIns = content, "always", nil, nil
	for line := range strings.Lines(content) {
		u.DropIns = []string{path}
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), "="); key {
		case "Restart":
			u.Restart = value
		case "Environment":
			u.Environment = append(u.Environment, unquote(h.t, value))
		case "TimeoutStopSec":
			if u.Sub == "final-sigterm" {
				h.end(u, "failed")
			}
		}
	}
}

// answer is the host's outsidetest.Model. The files of the units are real.
func (h *modelHost) answer(ctx context.Context, call outside.Call) (result any, err error) {
	if call.Name == "systemd" && call.Args[0] == "await" {
		for err == nil && h.holds(func() bool { return h.units[call.Args[1]].Job != 0 }) {
			err = tick.Sleep(ctx, jobTime)
		}
		return "done", err
	}

	h.locked(func() {
		u := h.units[filepath.Base(call.Args[len(call.Args)-1])]
		switch call.Name {
		case "systemd":
			result = h.systemd(call.Args[0], u)
		case "populated":
			result = u.processes
		case "kill":
			h.kill(u)
		case "kill and remove":
			h.kill(u)
			_ = os.Remove(h.cgroup(u))
		case "save":
			h.saved = call.Input.([]byte)
		default:
			err = outsidetest.ErrReal
		}
	})
	return result, err
}

func (h *modelHost) systemd(operation string, u *modelUnit) any {
	switch operation {
	case "unit":
		_, content := h.dropIn(u)
		u.Stale = content != u.loaded
		described := u.Unit
		guards, _ := filepath.Glob(filepath.Join(h.dropIns(), u.Name+".d", guardName))
		described.DropIns = append(guards, u.DropIns...)
		return &described
	case "state":
		return u.State
	case "start":
		if !u.Runs() {
			h.begin(u, jobTime)
		}
		if u.Parts != nil && !h.service().Runs() {
			h.begin(h.service(), jobTime+lookPause)
		}
	case "stop":
		if u.Parts != nil {
			h.systemd(operation, h.service())
		}
		u.stopped = u.stopped || u.Runs()
		if !u.processes {
			h.stopAtOnce(u)
		} else if u.Active != "deactivating" {
			u.State, u.next = systemd.State{Active: "deactivating", Sub: "stop", Job: 2}, time.Now().Add(jobTime)
		}
	case "kill":
		h.kill(u)
	case "reset":
		if u.Active == "failed" {
			u.Active = "inactive"
		}
	case "reload":
		for _, u := range h.units {
			h.reload(u)
		}
	}
	return nil
}

// stopAtOnce stops a unit without processes, unless it waits for its control group.
func (h *modelHost) stopAtOnce(u *modelUnit) {
	if u.Runs() && u.Sub != "final-sigterm" {
		h.end(u, "inactive")
	}
}

func (h *modelHost) instance() *resourcetype.Instance {
	spec, _ := json.Marshal(map[string]any{"genericService": map[string]string{"unit": h.unit}})
	inst := &resourcetype.Instance{Resource: resourcetype.Identity{UID: "own", Name: "web"}, Spec: spec, RunDir: h.dir}
	h.locked(func() { inst.Data = h.saved })
	inst.SaveData = func(v any) error {
		raw, _ := json.Marshal(v)
		return outside.Run(context.Background(), outside.Call{Kind: outside.Write, Name: "save", Args: []string{"record"}, Input: raw}, nil)
	}
	return inst
}

type method func(*Type, context.Context, *resourcetype.Instance) error

// call runs a method with the agent's time limit, and restarts an agent that has crashed.
func (h *modelHost) call(m method) error { return h.callWithin(v1alpha1.DefaultPendingTimeout, m) }

func (h *modelHost) callWithin(limit time.Duration, m method) (err error) {
	h.process.Do(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		err = m(h.typ, ctx, h.instance())
	})
	if h.process.Crashed() {
		h.startAgent()
		return outsidetest.ErrCrashed
	}
	return err
}
