package apiservers

import (
	"errors"
	"testing"
	"time"
)

const slowHandshake = int64(1200 * time.Millisecond)

func TestSlowServerIsUsed(t *testing.T) {
	for name, other := range map[string]func(*fakeServer){
		"alone":             nil,
		"the other is dead": (*fakeServer).kill,
		"both are slow":     func(f *fakeServer) { f.delay.Store(slowHandshake) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b, s := pair(t)
			a.delay.Store(slowHandshake)
			if other == nil {
				s = open(t, a)
			} else {
				other(b)
			}
			if err := create(t, s); err != nil || a.posts.Load()+b.posts.Load() != 1 {
				t.Errorf("%d and %d writes: %v", a.posts.Load(), b.posts.Load(), err)
			}
		})
	}
}

func TestTimeoutsFollowTheLatency(t *testing.T) {
	const usual = 100 * time.Millisecond
	a := newFakeServer(t, &world{})
	a.delay.Store(slowHandshake)
	s := open(t, a)
	for range quickProbes {
		if err := s.Check(t.Context(), usual); !errors.Is(err, ErrNoAnswer) {
			t.Fatalf("got %v, want a timeout", err)
		}
	}
	if err := s.Check(t.Context(), usual); err != nil || s.Timeout(usual) == usual {
		t.Fatalf("the timeout is %s: %v", s.Timeout(usual), err)
	}
	for range 40 {
		s.pace.answeredAfter(time.Millisecond)
	}
	if got := s.Timeout(usual); got != usual {
		t.Errorf("after fast answers, the timeout is %s", got)
	}
}
