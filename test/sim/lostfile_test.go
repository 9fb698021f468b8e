package sim

import (
	"strings"
	"testing"
	"time"
)

// TestR16LostMembershipFile shows why a host without its membership state must get its counters from the API server. All hosts
// reboot, so that no peer remembers the host and can correct it.
func TestR16LostMembershipFile(t *testing.T) {
	for _, seeded := range []bool{true, false} {
		w := calmWorld(t, Options{Nodes: 3})
		lost := w.Host(3)
		w.reboot(lost, false)
		within(t, w, 8*time.Second, "return", func() bool { return lost.On() && w.Settled(1, 2, 3) })
		for _, h := range w.Hosts {
			h.PowerOff()
		}
		run(t, w, 2*time.Second) // no datagram is left on the network
		if lost.disk = nil; seeded {
			lost.disk = lost.remembered()
		}
		w.check.lostDisk(lost)
		for _, h := range w.Hosts {
			h.PowerOn()
		}
		_, settled := w.RunUntil(8*time.Second, func() bool { return w.Settled(1, 2, 3) })
		switch err := w.Err(); {
		case seeded && (err != nil || !settled):
			t.Errorf("with counters from the API server: settled %t, %v", settled, err)
		case !seeded && (err == nil || !strings.Contains(err.Error(), "O3")):
			t.Errorf("from zero: want a reused generation (O3), got %v", err)
		}
	}
}
