package genericservice

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	calls "github.com/quorate/quorate/pkg/bounded"
)

// busy is a systemd that answers no request for a stop until a given time.
type busy struct {
	*fake
	until time.Time
	err   error
}

func (b busy) Stop(ctx context.Context, unit string) (string, error) {
	if time.Now().Before(b.until) {
		return "", fmt.Errorf("calling systemd about %s: %w", unit, b.err)
	}
	return b.fake.Stop(ctx, unit)
}

func TestStopOutlastsBusySystemd(t *testing.T) {
	const timeout = 3 * time.Minute
	for name, c := range map[string]struct {
		err        error
		busy, took time.Duration
		stops      bool
	}{
		"a slow answer":     {context.DeadlineExceeded, time.Minute, time.Minute, true},
		"a slow connection": {calls.ErrHung, time.Minute, time.Minute, true},
		"no answer at all":  {context.DeadlineExceeded, time.Hour, timeout, false},
		"a refusal":         {errors.New("access denied"), time.Minute, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			f, inst := newFake(t, t.TempDir()), instance(t, "web.service")
			f.unit.Active = "active"
			synctest.Test(t, func(t *testing.T) {
				typ, began := f.typ(), time.Now()
				typ.units = busy{f, began.Add(c.busy), c.err}
				s, err := typ.patientSubject(inst)
				must(t, err)
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				defer cancel()
				err = s.stop(ctx)
				if took := time.Since(began); (err == nil) != c.stops || f.stops != c.stops || took != c.took {
					t.Errorf("after %v, want %v: asked systemd: %t, error: %v", took, c.took, f.stops, err)
				}
			})
		})
	}
}
