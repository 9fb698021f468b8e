package reservations

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/test/vm/guest"
)

// TestGuestLongIQN identifies a disk whose target name makes VPD page 0x83 longer than the first INQUIRY asks for.
func TestGuestLongIQN(t *testing.T) {
	guest.Require(t)
	device := guest.NewLUNWithLongIQN(t, 8).Path(t)
	sysfs := filepath.Join("/sys/block", filepath.Base(device), "device")
	if page, err := os.ReadFile(filepath.Join(sysfs, "vpd_pg83")); err != nil || len(page) <= 255 {
		t.Fatalf("the page has %d bytes (%v), want more than 255", len(page), err)
	}
	wwid, err := os.ReadFile(filepath.Join(sysfs, "wwid"))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := reservation.Identity(t.Context(), open(t, device)); err != nil || got != strings.TrimSpace(string(wwid)) {
		t.Errorf("Identity() = %q, %v; the kernel has %s", got, err, wwid)
	}
}

// TestGuestParallelResets sends resets through one adapter at the same time, as groups do that start together.
func TestGuestParallelResets(t *testing.T) {
	guest.Require(t)
	device := guest.NewLUN(t, 8).Path(t)
	var groups sync.WaitGroup
	for range 8 {
		dev := open(t, device)
		groups.Go(func() {
			for range 5 {
				if err := dev.LUNReset(t.Context()); err != nil {
					t.Errorf("LUNReset() = %v", err)
				}
			}
		})
	}
	groups.Wait()
}
