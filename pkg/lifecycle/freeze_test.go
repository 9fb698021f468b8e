package lifecycle

import (
	"testing"
	"time"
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
