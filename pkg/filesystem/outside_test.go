package filesystem

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
)

func TestMountWaitsForAnAbandonedShutdown(t *testing.T) {
	outsidetest.Once(t, func(t *testing.T, run *outsidetest.Run) {
		place := Place{Path: filepath.Join(t.TempDir(), "mnt")}
		slowShutdown := func(_ context.Context, call outside.Call) (any, error) {
			if call.Name == "take away" {
				time.Sleep(time.Minute)
			}
			return nil, nil
		}
		mount := func() error { return (&Type{name: "ext4"}).Mount("/dev/model", "model", place.Path, nil) }

		run.Start("agent", slowShutdown).Do(func(ctx context.Context) {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			if place.TakeAway(ctx) == nil {
				t.Error("the shutdown has not been abandoned")
			}
			if err := mount(); !errors.Is(err, ErrOccupied) {
				t.Errorf("during the shutdown, the mount returned %v", err)
			}

			time.Sleep(time.Minute)
			if err := mount(); err != nil {
				t.Errorf("after the shutdown: %v", err)
			}
		})
	})
}

func TestWatchIgnoresUnreadableMounts(t *testing.T) {
	outsidetest.Once(t, func(t *testing.T, run *outsidetest.Run) {
		readable := time.Now().Add(time.Minute)
		noMounts := func(context.Context, outside.Call) (any, error) {
			if time.Now().Before(readable) {
				return nil, outsidetest.ErrInjected
			}
			return nil, nil
		}

		run.Start("agent", noMounts).Do(func(ctx context.Context) {
			err := <-Watch(ctx, Place{Path: "/model"}.Mounted)
			if err == nil || time.Now().Before(readable) {
				t.Errorf("the watch has ended %s before the mounts were readable, with %v", time.Until(readable), err)
			}
		})
	})
}
