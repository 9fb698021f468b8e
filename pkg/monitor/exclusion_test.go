package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/pkg/resourcetype"
)

// outside describes the fixture's application, or a resource of another group that overlaps it.
func outside(twin bool) *Outside {
	d := desired(1, true)
	o := &Outside{Group: d.Group, Resource: d.Resources[2]}
	o.Overlaps = func(spec json.RawMessage) bool { return twin && strings.Contains(string(spec), `"App"`) }
	if twin {
		o.Group.UID, o.Resource.Resource.UID = "uid-other-group", "uid-twin"
	}
	return o
}

func TestExclusiveLeavesAloneWhatRuns(t *testing.T) {
	inFakeTime(t, func(t *testing.T, b *bed) {
		expect := func(when string, want error) {
			t.Helper()
			for _, twin := range []bool{false, true} {
				called := false
				err := b.m.Exclusive(t.Context(), outside(twin), func(context.Context, *resourcetype.Instance) error { called = true; return nil })
				if !errors.Is(err, want) || called != (want == nil) {
					t.Errorf("%s, twin %v: called %v, error %v", when, twin, called, err)
				}
			}
		}
		expect("before the assignment", nil)
		b.online()
		expect("online", ErrInUse)

		b.host.set(func() { b.host.fail["Offline app"], b.host.fail["Terminate app"] = errors.New("no"), errors.New("no") })
		b.apply(desired(2, false))
		synctest.Wait()
		expect("withdrawn and not stopped", ErrInUse)

		b.host.set(func() { clear(b.host.fail) })
		time.Sleep(time.Minute)
		expect("stopped", nil)

		d := desired(3, true)
		d.Resources[2].Online = false
		b.apply(d)
		synctest.Wait()
		expect("offline on the owner", nil)
	})
}

func TestStartCancelsAStopAndWaitsForIt(t *testing.T) {
	for _, twin := range []bool{false, true} {
		inFakeTime(t, func(t *testing.T, b *bed) {
			result := make(chan error, 1)
			go func() {
				result <- b.m.Exclusive(t.Context(), outside(twin), func(ctx context.Context, _ *resourcetype.Instance) error {
					<-ctx.Done()
					time.Sleep(2 * readOnlyGrace)
					if _, starts := b.host.count("app"); starts != 0 {
						t.Errorf("twin %v: the application started during the stop", twin)
					}
					return ctx.Err()
				})
			}()
			synctest.Wait()
			b.online()
			if err := <-result; !errors.Is(err, ErrInUse) {
				t.Errorf("twin %v: %v", twin, err)
			}
		})
	}
}

func TestHungCheckDoesNotHoldUpAStart(t *testing.T) {
	inFakeTime(t, func(t *testing.T, b *bed) {
		o, release := outside(false), make(chan struct{})
		o.Overlaps = nil
		result := make(chan error, 1)
		go func() {
			result <- b.m.Exclusive(t.Context(), o, func(context.Context, *resourcetype.Instance) error { <-release; return nil })
		}()
		synctest.Wait()
		began := time.Now()
		b.online()
		if took := time.Since(began); took > 2*readOnlyGrace {
			t.Errorf("the start took %v", took)
		}
		close(release)
		if err := <-result; !errors.Is(err, ErrInUse) {
			t.Errorf("the outdated check returned %v", err)
		}
	})
}
