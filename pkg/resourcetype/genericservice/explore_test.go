package genericservice

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/systemd"
)

// These tests run the type and the systemd client against a model of systemd, with each outside call going wrong in turn.

var scenarios = map[string]func(*testing.T, *outsidetest.Run){
	"service":          func(t *testing.T, run *outsidetest.Run) { exploreLife(newModelHost(t, run, "web.service", "simple")) },
	"oneshot":          func(t *testing.T, run *outsidetest.Run) { exploreLife(newModelHost(t, run, "web.service", "oneshot")) },
	"timer":            func(t *testing.T, run *outsidetest.Run) { exploreLife(newModelHost(t, run, "web.timer", "simple")) },
	"resumed start":    exploreResumedStart,
	"restart by hand":  exploreRestartByHand,
	"failure":          exploreFailure,
	"kill":             exploreKill,
	"stuck stop":       exploreStuckStop,
	"umbrella":         func(t *testing.T, run *outsidetest.Run) { exploreLife(newModelHost(t, run, umbrellaUnit, "simple")) },
	"failed part":      exploreFailedPart,
	"killed part":      exploreKilledPart,
	"new part":         exploreNewPart,
	"stray part":       exploreStrayPart,
	"edit to umbrella": exploreEditToUmbrella,
	"foreign part":     exploreForeignPart,
	"other owner":      exploreOtherOwner,
}

func TestSomeOutsideFaults(t *testing.T) { explore(t, 7) }

func TestEveryOutsideFault(t *testing.T) {
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
	}
	explore(t, 1)
}

func explore(t *testing.T, sample int) {
	for name, scenario := range scenarios {
		t.Run(name, func(t *testing.T) { outsidetest.Explore(t, outsidetest.Options{Repeats: 1, Sample: sample}, scenario) })
	}
}

// onlyObservationsFail reports whether the fault, if any, lets the agent make every change on the host. A hang may use up
// an operation's whole time, except in systemd's client, which gives up on a call and repeats it.
func (h *modelHost) onlyObservationsFail() bool {
	fault, call, struck := h.run.Struck()
	switch {
	case !struck:
		return true
	case fault.Effect == outsidetest.Crash, call.Kind == outside.Write:
		return false
	}
	return fault.Effect != outsidetest.Delay || call.Name == "systemd" && call.Args[0] != "await"
}

// onlySystemdIsBusy reports whether the fault, if any, does no more than withhold answers of systemd for a while. A job or
// a reload has no time limit of its own, so its hang uses up an operation's whole time.
func (h *modelHost) onlySystemdIsBusy() bool {
	fault, call, struck := h.run.Struck()
	switch {
	case !struck:
		return true
	case call.Name != "systemd", fault.Effect == outsidetest.Crash:
		return false
	}
	return fault.Effect != outsidetest.Delay || call.Args[0] != "await" && call.Args[0] != "reload"
}

// outlasting marks a method that has to wait for a busy systemd.
func (h *modelHost) outlasting(what string, m method) method {
	return func(typ *Type, ctx context.Context, inst *resourcetype.Instance) error {
		err := m(typ, ctx, inst)
		if err != nil && h.onlySystemdIsBusy() {
			h.t.Errorf("%s has failed because systemd was busy: %v", what, err)
		}
		return err
	}
}

// succeed repeats a method, and allows it to fail only until the fault ends.
func (h *modelHost) succeed(what string, m method) {
	h.t.Helper()
	const attemptsWithFault, attempts = 2, 4
	var err error
	for n := range attempts {
		if n == attemptsWithFault {
			h.run.Heal()
		}
		if err = h.call(m); err == nil {
			return
		}
		time.Sleep(jobTime)
	}
	h.t.Fatalf("%s still fails after the end of the fault: %v", what, err)
}

func (h *modelHost) start() {
	h.t.Helper()
	h.succeed("the start", h.outlasting("the start", (*Type).Online))
	if u := h.units[h.unit]; !h.holds(func() bool { return u.Active == "active" && u.loaded != "" }) {
		h.t.Errorf("the resource is online, but its unit is not under control: %+v", u)
	}
	if u := h.service(); h.unit == umbrellaUnit && !h.holds(func() bool { return u.Active == "active" && u.Restart == "no" }) {
		h.t.Errorf("the resource is online, but its part is not under control: %+v", u)
	}
}

func (h *modelHost) wantUndisturbed() {
	h.t.Helper()
	u := h.units[h.unit]
	if h.onlyObservationsFail() && h.holds(func() bool { return u.killed || u.stopped }) {
		h.t.Error("a healthy unit was stopped")
	}
}

func (h *modelHost) wantGone() {
	h.t.Helper()
	for range 2 {
		if h.holds(func() bool { return h.service().processes }) {
			h.t.Error("the stop has succeeded, but the service runs")
		}
		time.Sleep(time.Minute)
	}
}

func (t *Type) watchBriefly(ctx context.Context, inst *resourcetype.Instance) error {
	ctx, cancel := context.WithTimeout(ctx, lookPause/2)
	defer cancel()
	failed, err := t.Watch(ctx, inst)
	if err != nil {
		return err
	}
	return <-failed
}

func (h *modelHost) wantHealthy() {
	h.t.Helper()
	for _, check := range []method{(*Type).LooksAlive, (*Type).IsAlive, (*Type).watchBriefly} {
		if err := h.call(check); err != nil && !errors.Is(err, outsidetest.ErrCrashed) {
			h.t.Errorf("a check fails a healthy unit: %v", err)
		}
	}
}

func exploreLife(h *modelHost) {
	h.start()
	h.wantUndisturbed()

	h.run.Step("checks")
	h.wantHealthy()

	h.run.Step("adoption")
	h.startAgent()
	if err := h.call((*Type).Adopt); err != nil && h.onlyObservationsFail() {
		h.t.Errorf("a healthy unit is not adopted: %v", err)
	}

	h.run.Step("stop")
	h.locked(func() { h.service().killed, h.service().stopped = false, false })
	if h.call(h.outlasting("the stop", (*Type).Offline)) != nil {
		h.succeed("the forced stop", (*Type).Terminate)
	}
	h.wantGone()
	if h.onlyObservationsFail() && h.holds(func() bool { return h.service().killed }) {
		h.t.Error("the service was killed instead of being stopped")
	}

	h.run.Heal()
	h.start()
}

func exploreResumedStart(t *testing.T, run *outsidetest.Run) {
	h := newModelHost(t, run, "web.service", "simple")
	run.Prepare(func() {
		typ, inst := h.typ, h.instance()
		h.process.Go(func(ctx context.Context) { _ = typ.Online(ctx, inst) })
		time.Sleep(jobTime / 2)
		h.startAgent()
		time.Sleep(time.Millisecond)
	})

	h.succeed("the start", h.outlasting("the start", func(typ *Type, ctx context.Context, inst *resourcetype.Instance) error {
		inst.Resumed = true
		return typ.Online(ctx, inst)
	}))

	h.wantUndisturbed()
}

// An administrator restarts the service, which takes longer than pendingTimeout, but not than its own limit.
func exploreRestartByHand(t *testing.T, run *outsidetest.Run) {
	h := newModelHost(t, run, "web.service", "simple")
	run.Prepare(h.start)
	h.locked(func() { h.begin(h.service(), 30*time.Minute) })

	h.wantHealthy()
	_ = h.call(func(typ *Type, ctx context.Context, inst *resourcetype.Instance) error {
		if !typ.Restarting(ctx, inst, time.Now()) {
			t.Error("a failed probe would kill the service during its restart")
		}
		return nil
	})

	run.Step("late")
	time.Sleep(2 * defaultTimeout)
	h.wantHealthy()
}

func exploreFailure(t *testing.T, run *outsidetest.Run) {
	h := newModelHost(t, run, "web.service", "simple")
	run.Prepare(h.start)
	h.locked(func() { h.kill(h.service()) })
	time.Sleep(time.Second)

	// The empty control group shows the failure, whatever systemd does.
	if h.call((*Type).LooksAlive) == nil {
		t.Error("a dead service looks alive")
	}

	run.Step("adoption")
	h.startAgent()
	if h.call((*Type).Adopt) == nil {
		t.Error("a dead service is adopted")
	}

	run.Step("restart")
	h.succeed("the forced stop", (*Type).Terminate)
	h.start()
}

// killInTime has the guardian's time limit. The guardian resets the host after an error, so no kill may depend on systemd.
func (h *modelHost) killInTime() {
	h.t.Helper()
	if err := h.callWithin(3*time.Second, (*Type).Terminate); err != nil {
		if fault, call, _ := h.run.Struck(); call.Name == "systemd" && fault.Effect != outsidetest.Crash {
			h.t.Errorf("the kill has failed because of systemd: %v", err)
		}
		h.succeed("the forced stop", (*Type).Terminate)
	}
	h.wantGone()

	h.run.Heal()
	h.start()
}

func exploreKill(t *testing.T, run *outsidetest.Run) {
	h := newModelHost(t, run, "web.service", "simple")
	run.Prepare(h.start)
	h.killInTime()
}

// An earlier kill has removed the control group, and systemd waits for it to become empty.
func exploreStuckStop(t *testing.T, run *outsidetest.Run) {
	h := newModelHost(t, run, "web.service", "simple")
	run.Prepare(h.start)
	h.locked(func() {
		h.kill(h.service())
		must(t, os.Remove(h.cgroup(h.service())))
	})
	time.Sleep(time.Second)
	h.killInTime()
}

func exploreOtherOwner(t *testing.T, run *outsidetest.Run) {
	h := newModelHost(t, run, "web.service", "simple")
	path, _ := h.dropIn(h.service())
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(t, os.WriteFile(path, []byte(markPrefix+"other\n"), 0o600))
	h.service().State, h.service().processes = systemd.State{Active: "active", Sub: "running"}, true

	_ = h.call(func(typ *Type, ctx context.Context, inst *resourcetype.Instance) error {
		if stray, _ := typ.FindStray(ctx, inst); stray != "" {
			t.Errorf("another Resource's unit counts as a stray copy: %s", stray)
		}
		return typ.StopStray(ctx, inst)
	})
	if h.call((*Type).Online) == nil {
		t.Error("the resource is online with another Resource's unit")
	}

	if h.holds(func() bool { return h.service().killed || h.service().stopped }) {
		t.Error("another Resource's unit was stopped")
	}
}
