package genericservice

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/internal/timing"
)

// slowReload is a systemd whose reloads take a given time.
type slowReload struct {
	*fake
	takes time.Duration
	begun atomic.Int32
}

func (s *slowReload) Reload(ctx context.Context) error {
	s.begun.Add(1)
	if err := tick.Sleep(ctx, s.takes); err != nil {
		return err
	}
	return s.fake.Reload(ctx)
}

// TestSlowReloadOfGuardsIsNotRepeated calls PreventStrays as the agent does: again and again, each time with a deadline.
func TestSlowReloadOfGuardsIsNotRepeated(t *testing.T) {
	const deadline = 20 * time.Second
	web := []*v1alpha1.ResourceSpec{{}}
	web[0].GenericService = &v1alpha1.GenericService{Unit: "web.service"}

	for name, c := range map[string]struct {
		takes   time.Duration
		later   []*v1alpha1.ResourceSpec
		reloads int32
		loaded  bool
	}{
		"a quick reload":               {time.Second, web, 1, true},
		"a slow reload":                {3 * deadline, web, 1, true},
		"an edit during the reload":    {3 * deadline, nil, 2, true},
		"a systemd that never answers": {time.Hour, web, 2, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFake(t, t.TempDir())
			synctest.Test(t, func(t *testing.T) {
				typ, units := f.typ(), &slowReload{fake: f, takes: c.takes}
				typ.units = units

				var err error
				for specs, began := web, time.Now(); time.Since(began) < 5*time.Minute; specs = c.later {
					ctx, cancel := context.WithTimeout(t.Context(), deadline)
					err = typ.PreventStrays(ctx, specs)
					cancel()
					time.Sleep(timing.StrayInterval)
				}

				if got := units.begun.Load(); got != c.reloads || (err == nil) != c.loaded {
					t.Errorf("%d reloads in five minutes, want %d; the last call returned %v", got, c.reloads, err)
				}
				time.Sleep(c.takes) // the last reload must end within the test
			})
		})
	}
}
