package member

import (
	"testing"
	"time"

	"github.com/go-logr/logr/testr"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/runstate"
)

// The guardian's deadline moves only for the blackout in which the groups were frozen, and returns when that ends (O22).
func TestPostpone(t *testing.T) {
	l, now := newLease(t), runstate.BootTime()
	keeping := &membership.Status{Keeping: true, KeepingUntil: now}
	first := &membership.Status{Blackout: true, StopAt: now, BlackoutUntil: now + time.Hour}
	second := &membership.Status{Blackout: true, StopAt: now, BlackoutUntil: now + 2*time.Hour}
	for _, step := range []struct {
		name string
		do   func()
		want time.Duration
	}{
		{"not frozen yet", func() { l.renew(keeping); l.renew(first) }, now},
		{"frozen", func() { l.Postpone(first.BlackoutUntil); l.renew(first) }, first.BlackoutUntil},
		{"resumed", func() { l.renew(keeping); l.Postpone(first.BlackoutUntil) }, now},
		{"late for the first blackout", func() { l.renew(second); l.Postpone(first.BlackoutUntil) }, now},
		{"frozen again", func() { l.Postpone(second.BlackoutUntil) }, second.BlackoutUntil},
	} {
		step.do()
		if got := l.StopBegins(); got != step.want {
			t.Fatalf("%s: the stop begins in %v, want %v", step.name, got-now, step.want-now)
		}
	}
	l.setStopping()
	l.Postpone(second.BlackoutUntil)
	if got := l.StopBegins(); got > runstate.BootTime() {
		t.Errorf("the generation has ended, but the stop begins in %v", got-now)
	}
}

// The next agent does not watch the groups that its predecessor froze, so it must not inherit the postponed stop (O23).
func TestPostponementEndsWithTheAgent(t *testing.T) {
	dir, now := t.TempDir(), runstate.BootTime()
	open := func() *Lease {
		l, err := OpenLease(dir, "boot", runstate.BootTime, testr.New(t))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })
		return l
	}
	l := open()
	l.renew(&membership.Status{Blackout: true, StopAt: now, BlackoutUntil: now + time.Hour})
	l.Postpone(now + time.Hour)
	if got, err := runstate.ReadLease(dir); err != nil || !got.Postponed {
		t.Errorf("the guardian reads %+v, %v", got, err)
	}
	open()
	if got, err := runstate.ReadLease(dir); err != nil || got.Postponed || got.StopBegins() > runstate.BootTime() {
		t.Errorf("after a restart the guardian reads %+v, %v", got, err)
	}
}
