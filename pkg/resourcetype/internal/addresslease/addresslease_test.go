package addresslease

import (
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/resourcetype"
)

func TestCheck(t *testing.T) {
	for name, c := range map[string]struct {
		resumesAfter time.Duration
		quorum       error
		passes       bool
	}{
		"a late renewal":  {200 * time.Millisecond, nil, true},
		"a lasting fault": {time.Second, nil, false},
		"no quorum":       {time.Millisecond, errors.New("no quorum"), false},
	} {
		synctest.Test(t, func(t *testing.T) {
			guard, ip := addressguard.NewFake(nil), netip.MustParseAddr("10.0.0.1")
			if err := errors.Join(guard.Add(ip), guard.Silence()); err != nil {
				t.Fatal(err)
			}
			defer time.AfterFunc(c.resumesAfter, func() { _ = guard.Resume(time.Hour) }).Stop()
			inst := &resourcetype.Instance{MayAct: func() error { return c.quorum }}
			if err := Check(t.Context(), inst, guard, ip); (err == nil) != c.passes {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}
