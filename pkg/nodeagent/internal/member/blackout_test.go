package member

import (
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr/testr"

	"github.com/quorate/quorate/pkg/addressguard"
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

// slowGuard blocks each Resume until the test supplies its result.
type slowGuard struct {
	*addressguard.Fake
	results chan error
}

func (g slowGuard) Resume(until time.Duration) error {
	if err := <-g.results; err != nil {
		return err
	}
	return g.Fake.Resume(until)
}

func TestAddressesResumeAfterEveryLapse(t *testing.T) {
	for name, lapse := range map[string]func(renew func(time.Duration), results chan<- error){
		"the lapse ends while the kernel is busy": func(renew func(time.Duration), results chan<- error) {
			renew(2 * time.Second)
			renew(0)
			renew(9 * time.Second)
			results <- nil
		},
		"the first attempt fails": func(renew func(time.Duration), results chan<- error) {
			renew(2 * time.Second)
			results <- nil
			renew(0)
			renew(8 * time.Second)
			results <- errors.New("no buffer space")
			renew(9 * time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l, ip := newLease(t), netip.MustParseAddr("10.0.0.1")
				guard := slowGuard{addressguard.NewFake(func() time.Duration { return 3 * time.Second }), make(chan error)}
				if err := guard.Add(ip); err != nil {
					t.Fatal(err)
				}
				go l.RenewAddresses(t.Context(), guard, func() time.Duration { return 0 })
				lapse(func(until time.Duration) {
					synctest.Wait()
					l.renew(&membership.Status{Keeping: until != 0, KeepingUntil: until})
					synctest.Wait()
				}, guard.results)
				close(guard.results)
				synctest.Wait()
				if got := guard.State(ip); got != addressguard.Leased {
					t.Errorf("the address is %s", got)
				}
			})
		})
	}
}

// The node keeps its lease throughout, but a renewal reaches the kernel after the addresses' lease has expired (O22).
func TestAddressesResumeAfterALateRenewal(t *testing.T) {
	for until, want := range map[time.Duration]addressguard.State{
		9 * time.Second: addressguard.Leased,
		2 * time.Second: addressguard.Silent, // the node's lease has expired too
	} {
		synctest.Test(t, func(t *testing.T) {
			l, ip, start := newLease(t), netip.MustParseAddr("10.0.0.1"), time.Now()
			guard := addressguard.NewFake(func() time.Duration { return time.Since(start) })
			if err := guard.Add(ip); err != nil {
				t.Fatal(err)
			}
			go l.RenewAddresses(t.Context(), guard, func() time.Duration { return 0 })
			l.renew(&membership.Status{Keeping: true, KeepingUntil: time.Second})
			time.Sleep(3 * time.Second)
			l.renew(&membership.Status{Keeping: true, KeepingUntil: until})
			synctest.Wait()
			if got := guard.State(ip); got != want {
				t.Errorf("after a renewal until %v, the address is %s, want %s", until, got, want)
			}
		})
	}
}
