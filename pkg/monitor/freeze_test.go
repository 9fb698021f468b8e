package monitor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/resourcetype"
)

type (
	verifiedDisk     struct{ fakeDisk }
	announcedAddress struct{ fakeAddress }
	freezableApp     struct{ fakeType }
)

func (d verifiedDisk) Verify(_ context.Context, inst *resourcetype.Instance) error {
	return d.host.call("Verify", inst)
}

func (a announcedAddress) Reannounce(_ context.Context, inst *resourcetype.Instance) error {
	return a.host.call("Reannounce", inst)
}

func (freezableApp) FreezerPath(*resourcetype.Instance) (string, bool) { return "", true }

// beginBlackout starts a group that can be frozen unless change prevents it, and takes quorum away.
func (b *bed) beginBlackout(change func(*GroupDesired)) {
	b.types.Register("VerifiedDisk", verifiedDisk{fakeDisk{fakeType{b.host}}})
	b.types.Register("AnnouncedAddress", announcedAddress{fakeAddress{fakeType{b.host}}})
	b.types.Register("FreezableApp", freezableApp{fakeType{b.host}})
	b.m.opts.GuardsAddresses = true
	d := desired(1, true)
	d.Resources[0].Type, d.Resources[1].Type, d.Resources[2].Type = "VerifiedDisk", "AnnouncedAddress", "FreezableApp"
	if change != nil {
		change(&d)
	}
	b.apply(d)
	b.eventually("online", isOnline)
	b.setQuorum(errors.New("no quorum"))
	b.m.Freeze(b.now(), time.Second)
	time.Sleep(700 * time.Millisecond)
}

func (b *bed) setQuorum(denied error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.mayAct = denied
}

func (b *bed) endBlackout() {
	b.setQuorum(nil)
	b.m.Thaw()
	time.Sleep(time.Second)
}

func (b *bed) wantFreeze(want FreezeState) {
	b.t.Helper()
	if got := b.m.FreezeState(); got != want {
		b.t.Fatalf("the state is %+v, want %+v; calls %v", got, want, b.host.log())
	}
}

func (b *bed) wantApp(instances, starts int) {
	b.t.Helper()
	if n, started := b.host.count("app"); n != instances || started != starts {
		b.t.Fatalf("%d instances after %d starts, want %d after %d", n, started, instances, starts)
	}
}

func (b *bed) wantKilledWithoutStop() {
	b.t.Helper()
	if calls := b.host.log(); slices.Contains(calls, "Offline app") || !slices.Contains(calls, "Terminate app") {
		b.t.Fatalf("the application was not killed outright: %v", calls)
	}
}

func TestFrozenGroupResumes(t *testing.T) {
	inFakeTime(t, func(t *testing.T, b *bed) {
		b.beginBlackout(nil)
		b.host.set(func() { b.host.sick["app"] = errors.New("a frozen process answers no check") })
		time.Sleep(30 * time.Second)
		b.wantFreeze(FreezeState{Settled: true, Frozen: 1})
		if reason := b.report().Resources[2].Reason; reason != lifecycle.ReasonBlackout {
			t.Errorf("the reason is %q", reason)
		}
		b.host.set(func() { delete(b.host.sick, "app") })
		b.endBlackout()
		b.wantApp(1, 1)
		if calls := b.host.log(); !slices.Contains(calls, "Reannounce ip") || b.m.FreezeState().Frozen != 0 {
			t.Errorf("not resumed: %v", calls)
		}
	})
}

func TestOtherGroupsStopAndReturn(t *testing.T) {
	for name, change := range map[string]func(*GroupDesired){
		"the process depends on nothing": func(d *GroupDesired) { d.Resources[2].DependsOn = nil },
		"its type cannot be frozen":      func(d *GroupDesired) { d.Resources[2].Type = "App" },
		"the address is a balancer's":    func(d *GroupDesired) { d.Resources[1].Type = "Address" },
	} {
		t.Run(name, func(t *testing.T) {
			inFakeTime(t, func(_ *testing.T, b *bed) {
				b.beginBlackout(change)
				b.wantFreeze(FreezeState{Settled: true})
				b.wantApp(0, 1)
				if !b.m.Active() {
					b.t.Error("the guardian would not watch a group that is about to start again")
				}
				b.endBlackout()
				b.wantApp(1, 2)
			})
		})
	}
}

func TestFrozenGroupIsKilledWithTheGeneration(t *testing.T) {
	inFakeTime(t, func(t *testing.T, b *bed) {
		b.beginBlackout(nil)
		if left := b.m.StopAll(t.Context(), b.now()+time.Second); len(left) > 0 {
			t.Fatalf("left: %v", left)
		}
		if b.m.Active() {
			t.Error("the monitor is active after its generation has ended")
		}
		b.wantKilledWithoutStop()
		b.endBlackout()
		b.wantApp(0, 1)
	})
}

func TestTakeoverKillsFrozenGroup(t *testing.T) {
	inFakeTime(t, func(_ *testing.T, b *bed) {
		b.beginBlackout(nil)
		b.host.set(func() { b.host.fail["Verify disk"] = &resourcetype.StaleError{Epoch: 2} })
		time.Sleep(time.Second)
		b.wantFreeze(FreezeState{Settled: true, TakenOver: true})
		b.wantKilledWithoutStop()
	})
}

func TestThawNeedsTheReservation(t *testing.T) {
	for name, tc := range map[string]struct {
		err  error
		wait time.Duration
	}{
		"lost":    {err: fmt.Errorf("the array has restarted: %w", resourcetype.ErrReservationLost)},
		"unknown": {err: errors.New("no answer"), wait: thawTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			inFakeTime(t, func(_ *testing.T, b *bed) {
				b.beginBlackout(nil)
				b.host.set(func() { b.host.fail["Verify disk"] = tc.err })
				b.endBlackout()
				if tc.wait > 0 {
					b.wantFreeze(FreezeState{Settled: true, Frozen: 1})
				}
				time.Sleep(tc.wait)
				b.wantKilledWithoutStop()
				b.wantApp(1, 2)
			})
		})
	}
}
