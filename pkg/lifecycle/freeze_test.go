package lifecycle

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

func TestOnlyPersistentReservationsProtect(t *testing.T) {
	for name, tc := range map[string]struct {
		reservation Reservation
		want        bool
	}{
		"advisory":                      {Reservation{PTPL: true}, false},
		"lost at a power loss":          {Reservation{Enforced: true}, false},
		"kept through a power loss":     {Reservation{Enforced: true, PTPL: true}, true},
		"a proof in an earlier release": {Reservation{Enforced: true, Proof: true}, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.reserve = tc.reservation
			w.step(run(1, demo()...))
			w.run(time.Minute)
			if got := w.m.Protected(); got != tc.want {
				t.Errorf("protected is %t in %v", got, w.states())
			}
			w.restart()
			w.run(time.Minute)
			if got := w.m.Protected(); got != tc.want {
				t.Errorf("after adoption, protected is %t in %v", got, w.states())
			}
		})
	}
}

// Maintenance suspends all stops, but must not leave the providers of a killed process frozen (O23).
func TestKilledHoldEndsInMaintenance(t *testing.T) {
	chain := []Resource{res("disk", KindDisk), res("db", KindProcess, On("disk")), res("app", KindProcess, On("db"))}
	w := online(t, chain...)
	maintenance := run(1, chain...)
	maintenance.Desired.Frozen = true
	w.step(maintenance)
	w.step(Freeze{})
	if !w.m.Held() {
		t.Fatal("the group is not held")
	}
	w.step(Halt{Burn: Burn{Grace: w.m.now, Hard: w.m.now + time.Second}})
	w.step(Thaw{})
	w.run(time.Minute)
	if !w.m.Down() {
		t.Fatalf("resources are left: %v", w.states())
	}
	w.step(run(1, chain...))
	w.run(time.Minute)
	if w.stateOf("app") != model.ResourceOnline {
		t.Errorf("the group did not start after the maintenance: %v", w.states())
	}
}

// An exposed process could send for a moment when it is thawed or killed, unless its traffic is under the lease.
func TestOnlyLeasedExposureIsProtected(t *testing.T) {
	for _, leased := range []bool{false, true} {
		guest := res("guest", KindProcess, On("disk"))
		guest.Exposed, guest.Leased = true, leased
		if got := online(t, res("disk", KindDisk), guest).m.Protected(); got != leased {
			t.Errorf("leased is %t, and protected is %t", leased, got)
		}
	}
}
