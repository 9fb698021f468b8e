package loopbackdisk

import (
	"context"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
)

func TestUnreadableMountsFailNoDisk(t *testing.T) {
	d := newDisk(t)
	host, inst := d.host(), d.instance(1, 1, sized)
	online(t, host, inst)

	outsidetest.Once(t, func(t *testing.T, run *outsidetest.Run) {
		reads := 0
		failRead := func(context.Context, outside.Call) (any, error) {
			reads++
			return nil, outsidetest.ErrInjected
		}

		run.Start("agent", failRead).Do(func(ctx context.Context) {
			if err := host.LooksAlive(ctx, inst); err != nil || reads == 0 {
				t.Errorf("after %d failed reads, LooksAlive() = %v", reads, err)
			}

			limited, cancel := context.WithTimeout(ctx, time.Minute)
			defer cancel()
			if err := d.host().Adopt(limited, inst); err == nil || limited.Err() == nil {
				t.Errorf("Adopt() has not waited for the mounts, and returned %v", err)
			}
		})
	})
}
