package disks

import (
	"errors"
	"os/exec"
	"testing"

	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/test/vm/guest"
)

// TestGuestWriterPaths has a writer that does not hold the reservation gain a path, change its session, and be preempted.
func TestGuestWriterPaths(t *testing.T) {
	guest.Require(t)
	paths := guest.NewLUN(t, 16).Paths(t, 4)
	ctx, holder, me := t.Context(), key(1, 7), key(2, 5)
	leased := func() error { return nil }
	disk := func(path string) reservation.Device {
		dev, err := reservation.OpenDisk(path)
		must(t, err)
		return dev
	}
	wantWrites := func(want ...bool) {
		t.Helper()
		for i, path := range paths {
			if err := exec.Command("dd", "if=/dev/zero", "of="+path, "bs=4096", "count=1", "oflag=direct").Run(); (err == nil) != want[i] {
				t.Errorf("a write through path %d: %v", i, err)
			}
		}
	}
	must(t, reservation.Join(ctx, disk(paths[0]), holder, leased))
	must(t, reservation.Join(ctx, disk(paths[1]), me, leased))
	both := disk(guest.Multipath(t, paths[1], paths[2]))
	guest.Eventually(t, "the new path's registration", func() bool {
		must(t, reservation.VerifyWriter(ctx, both, me, leased))
		st, err := both.ReadStatus(ctx)
		return err == nil && len(st.Keys) == 3
	})
	must(t, reservation.CheckSession(ctx, both, me))
	wantWrites(true, true, true, false)
	if err := reservation.CheckSession(ctx, disk(paths[3]), me); !errors.Is(err, reservation.ErrLost) {
		t.Errorf("a new session: %v", err)
	}
	must(t, disk(paths[0]).PreemptAbort(ctx, holder, me))
	if err := reservation.VerifyWriter(ctx, both, me, leased); !errors.Is(err, reservation.ErrLost) {
		t.Errorf("after the preempt: %v", err)
	}
	wantWrites(true, false, false, false)
}
