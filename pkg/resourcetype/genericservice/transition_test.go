package genericservice

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/systemd"
)

func TestTransitionsAreBounded(t *testing.T) {
	for name, tc := range map[string]struct {
		state       systemd.State
		unit, limit time.Duration
	}{
		"start without a timeout": {systemd.State{Active: "activating", Job: 1}, 0, 3 * time.Minute},
		"reload":                  {systemd.State{Active: "reloading"}, time.Second, 3 * time.Minute},
		"long stop":               {systemd.State{Active: "deactivating", Job: 1}, 10 * time.Minute, 10 * time.Minute},
		"queued start":            {systemd.State{Active: "inactive", Job: 1}, time.Hour, 3 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			f, inst := newFake(t, t.TempDir()), instance(t, "web.service")
			inst.PendingTimeout = 3 * time.Minute
			f.unit.State, f.unit.StartTimeout, f.unit.StopTimeout = tc.state, tc.unit, tc.unit
			synctest.Test(t, func(t *testing.T) {
				typ, began := f.typ(), time.Now()
				if !typ.Restarting(t.Context(), inst, began) {
					t.Error("failed probes count")
				}
				failed, err := typ.Watch(t.Context(), inst)
				must(t, err)
				err = <-failed
				if took := time.Since(began); took < tc.limit || took > tc.limit+time.Second || !strings.Contains(err.Error(), "pendingTimeout") {
					t.Errorf("after %v, want %v: %v", took, tc.limit, err)
				}
			})
		})
	}
}

func TestPackageManagerMayStopTheUnit(t *testing.T) {
	f, inst := newFake(t, t.TempDir()), instance(t, "web.service")
	lock, err := os.Create(filepath.Join(t.TempDir(), "lock"))
	must(t, err)
	defer lock.Close()
	typ := f.typ()
	typ.packageLocks = []string{lock.Name()}
	if typ.LooksAlive(t.Context(), inst) == nil {
		t.Error("a stopped unit looks alive without a package manager")
	}
	must(t, unix.FcntlFlock(lock.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}))
	must(t, typ.LooksAlive(t.Context(), inst))
	f.unit.Active = "failed"
	if typ.LooksAlive(t.Context(), inst) == nil {
		t.Error("a crash during an upgrade is overlooked")
	}
}

func TestProbesCountOnceTheUnitHasWarmedUp(t *testing.T) {
	f, inst := newFake(t, t.TempDir()), instance(t, "web.service")
	var now unix.Timespec
	must(t, unix.ClockGettime(unix.CLOCK_MONOTONIC, &now))
	for uptime, want := range map[time.Duration]bool{0: true, 2 * warmUp: false} {
		f.unit.Active, f.unit.ActiveSince = "active", time.Duration(now.Nano())-uptime
		if got := f.typ().Restarting(t.Context(), inst, time.Now()); got != want {
			t.Errorf("active for %v: Restarting() = %v", uptime, got)
		}
	}
}

// TestUnlimitedUnitIsWaitedFor: progress renews the pending timeout, unless the operator has set one.
func TestUnlimitedUnitIsWaitedFor(t *testing.T) {
	for _, explicit := range []bool{false, true} {
		f, inst := newFake(t, t.TempDir()), instance(t, "web.service")
		var reports atomic.Int32
		inst.Progress = func(string) { reports.Add(1) }
		s, err := f.typ().subject(inst)
		must(t, err)
		if explicit {
			s.spec.PendingTimeout = &metav1.Duration{Duration: time.Minute}
		}
		synctest.Test(t, func(t *testing.T) {
			defer s.follow(t.Context(), "starts", func(*systemd.Unit) time.Duration { return 0 })()
			time.Sleep(time.Hour)
			before := reports.Load()
			time.Sleep(time.Minute)
			if renewed := reports.Load() > before; renewed == explicit {
				t.Errorf("explicit pendingTimeout %v: renewed %v", explicit, renewed)
			}
		})
	}
}

func TestExplicitTimeoutOverridesSystemd(t *testing.T) {
	s := &subject{}
	if got := s.timeoutSettings(&systemd.Unit{StopTimeout: defaultTimeout}); got != "" {
		t.Errorf("without pendingTimeout: %q", got)
	}
	s.spec.PendingTimeout = &metav1.Duration{Duration: 30 * time.Minute}
	for stop, want := range map[time.Duration]string{
		defaultTimeout: "TimeoutStartSec=infinity\nTimeoutStopSec=1800\n", 5 * time.Second: "TimeoutStartSec=infinity\n",
	} {
		if got := s.timeoutSettings(&systemd.Unit{StopTimeout: stop}); got != want {
			t.Errorf("TimeoutStopSec=%v: %q, want %q", stop, got, want)
		}
	}
}

func TestNextAgentResumesTheStart(t *testing.T) {
	for _, fails := range []bool{false, true} {
		f, inst := newFake(t, cgrouptest.Root(t)), instance(t, "web.service")
		f.queued = true
		ctx, cancel := context.WithCancelCause(t.Context())
		online := make(chan error, 1)
		go func() { online <- f.typ().Online(ctx, inst) }()
		for waits := false; !waits; time.Sleep(time.Millisecond) {
			f.set(func() { waits = f.unit.Job != 0 })
		}
		cancel(proc.ErrDetached)
		<-online
		if err := f.typ().Adopt(t.Context(), inst); err == nil || f.unit.Job == 0 {
			t.Fatalf("after the agent's exit: job %d, Adopt() = %v", f.unit.Job, err)
		}
		f.set(func() {
			f.queued, f.unit.Job, f.unit.Active = false, 0, "failed"
			if !fails {
				f.run(f.script)
			}
		})
		starts := f.starts
		inst.Resumed = true
		if err := f.typ().Online(t.Context(), inst); (err != nil) != fails || f.starts != starts {
			t.Errorf("the job failed: %v; Online() = %v after %d more starts", fails, err, f.starts-starts)
		}
	}
}
