package disks

import (
	"context"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/resourcetype/physicaldisk"
	"github.com/quorate/quorate/test/vm/guest"
)

// The guardian can stop a disk whose agent has died while it registered a path (O18).
func TestGuestStopAfterInterruptedAdmission(t *testing.T) {
	guest.RequireFull(t)
	paths := guest.NewLUN(t, 16).Paths(t, 2)
	device := newMap(t, "interrupted", paths...)
	guest.Run(t, "mkfs.ext4", "-q", device)
	guest.CutPath(t, paths[1])
	h := newHost(t, 1, device, `,"fsType":"ext4"`)
	inst := h.instance(1)
	h.online(t, inst)
	guest.MendPath(t, paths[1])
	status, err := open(t, device).ReadStatus(t.Context())
	must(t, err)

	suspended := func() bool { return strings.Contains(guest.Run(t, "dmsetup", "info", device), "SUSPENDED") }
	dieIfSuspended := func() error {
		if suspended() {
			runtime.Goexit()
		}
		return nil
	}
	guest.Eventually(t, "the admission", func() bool {
		var agent sync.WaitGroup
		disk := open(t, device)
		agent.Go(func() { _ = reservation.VerifyWithLease(t.Context(), disk, status.Holder, dieIfSuspended) })
		agent.Wait()
		return suspended()
	})

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	must(t, physicaldisk.New().Terminate(ctx, inst))
	guest.Eventually(t, "the map to resume", func() bool { return !suspended() })
}
