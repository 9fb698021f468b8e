package fencing

import (
	"io"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/powerfence"
)

func TestDevicesAreAskedAtASafeRate(t *testing.T) {
	const hosts = 15
	checks := make([]deviceCheck, hosts)
	last := -time.Hour
	for now := time.Duration(0); now < 24*time.Hour; now += 5 * time.Second {
		for turn := range checks {
			if checks[turn] = checks[turn].scheduled("wrong password", "", turn, now); now >= checks[turn].Due {
				if now-last < pauseAtFirst {
					t.Fatalf("logins at %s and %s", last, now)
				}
				checks[turn], last = checks[turn].after(0, 0, io.EOF, hosts, now), now
			}
		}
	}
	if c := checks[0]; c.Cause != problem.NoStatus || c.scheduled("corrected", "", 0, last).Cause != "" {
		t.Errorf("got %+v", c)
	}
}

func TestWrongPlugIsNoProof(t *testing.T) {
	level := powerfence.Level{Number: 1, Driver: "fence_x"}
	for on, want := range []bool{true, false} { // the second has another power supply
		check := deviceCheck{Settings: settingsOf(level)}.after(on, 1, nil, 1, 0)
		f := &Fencer{devices: map[string]deviceCheck{levelName("b", 1): check}}
		corrected := powerfence.Level{Number: 1, Driver: "fence_y"}
		if check.Cause != problem.ReportsOff || f.wrongPlug("b", level) != want || f.wrongPlug("b", corrected) {
			t.Errorf("%d devices on: %+v", on, check)
		}
	}
}

func TestFrozenDevices(t *testing.T) { frozen.JSON[deviceChecks](t, "run/"+DevicesFile) }
