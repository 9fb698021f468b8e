package watchdog

import (
	"errors"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestNegotiate(t *testing.T) {
	for name, tc := range map[string]struct {
		wanted            time.Duration
		least, most, want int
	}{
		"accepted":          {time.Second, 1, 60, 1},
		"below the minimum": {time.Second, 3, 613, 3},
		"above the minimum": {5 * time.Second, 3, 613, 5},
		"firmware minimum":  {time.Second, 30, 600, 30},
		"above the maximum": {10 * time.Second, 1, 8, 0},
	} {
		got := 0
		err := negotiate(tc.wanted, func(seconds int) error {
			if seconds < tc.least || seconds > tc.most {
				return unix.EINVAL
			}
			got = seconds
			return nil
		})
		if err != nil || got != tc.want {
			t.Errorf("%s: set %d s, %v; want %d s", name, got, err, tc.want)
		}
	}
	if err := negotiate(time.Second, func(int) error { return unix.EIO }); !errors.Is(err, unix.EIO) {
		t.Errorf("a broken device: %v", err)
	}
}

// TestIntelCountsTwice: other nodes wait for two countdowns, and the guardian, which feeds four times in that time, is still in time
// for a chipset that counts once.
func TestIntelCountsTwice(t *testing.T) {
	for reported := 3 * time.Second; reported <= maxTimeout; reported += time.Second {
		k := &Kernel{info: &unix.WatchdogInfo{}, timeout: reported}
		if k.Timeout() != reported {
			t.Errorf("another driver with %s: %s", reported, k.Timeout())
		}
		copy(k.info.Identity[:], "iTCO_wdt")
		if got := k.Timeout(); got < 2*reported || got/4 >= reported.Truncate(tcoTick)-tcoTick {
			t.Errorf("iTCO_wdt with %s: %s", reported, got)
		}
	}
}
