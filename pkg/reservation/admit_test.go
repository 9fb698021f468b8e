package reservation

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// gatedMap is a fakeMap that can hold its I/O.
type gatedMap struct {
	*fakeMap
	noGate
	suspended atomic.Bool
}

func (m *gatedMap) Suspend(context.Context) error { m.suspended.Store(true); return nil }
func (m *gatedMap) Resume(context.Context) error  { m.suspended.Store(false); return nil }
func (m *gatedMap) Suspended() bool               { return m.suspended.Load() }

// newPathOnOwner returns a disk that host a holds over path 1, and whose path 2 has just appeared.
func newPathOnOwner(t *testing.T) (*Fake, *gatedMap, Key) {
	t.Helper()
	disk, me := NewFake(), key(t, 1, 1)
	m := &gatedMap{fakeMap: newFakeMap(disk, "a", "1")}
	_, err := Acquire(t.Context(), NewMultipath("m", m), me, nil)
	must(t, err)
	m.paths = []string{"1", "2"}
	return disk, m, me
}

// beforeRegistration calls f just before the REGISTER that adds path 2, which follows the one that finds the path unregistered.
func beforeRegistration(disk *Fake, f func()) {
	var registers atomic.Int32
	disk.Before = func(host string, s Service) error {
		if host == "a2" && s == ServiceRegister && registers.Add(1) == 2 {
			f()
		}
		return nil
	}
}

// TestAdmissionKeepsTheFence preempts the owner just before it registers a new path, and cancels its check at the same moment.
func TestAdmissionKeepsTheFence(t *testing.T) {
	disk, m, me := newPathOnOwner(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	beforeRegistration(disk, func() {
		if r, err := Acquire(t.Context(), disk.Host("b"), key(t, 2, 2), nil); err != nil || !r.Proof() {
			t.Errorf("takeover: %+v, %v", r, err)
		}
		if !m.Suspended() {
			t.Error("the map carries I/O while a path is registered")
		}
		cancel()
	})
	if err := Verify(ctx, NewMultipath("m", m), me); !errors.Is(err, ErrLost) {
		t.Errorf("Verify() = %v, want ErrLost", err)
	}
	if disk.MayWrite("a2") || m.Suspended() {
		t.Errorf("keys %v, suspended %t; want the old owner fenced and its map resumed", disk.Status().Keys, m.Suspended())
	}
}

func TestAdmissionNeedsTheLease(t *testing.T) {
	disk, m, me := newPathOnOwner(t)
	dev := NewMultipath("m", m)
	must(t, VerifyWithLease(t.Context(), dev, me, func() error { return errors.New("no quorum") }))
	if disk.MayWrite("a2") || !m.out["2"] {
		t.Errorf("without the lease: keys %v, out of use %v", disk.Status().Keys, m.out)
	}
	must(t, VerifyWithLease(t.Context(), dev, me, func() error { return nil }))
	if !disk.MayWrite("a2") || m.out["2"] || m.Suspended() {
		t.Errorf("with the lease: keys %v, out of use %v, suspended %t", disk.Status().Keys, m.out, m.Suspended())
	}
}

// TestAdmissionKeepsTheReservation fails each read in turn on the path that holds the reservation, after that path has flapped.
func TestAdmissionKeepsTheReservation(t *testing.T) {
	for failing := range int32(3) {
		disk, m, me := newPathOnOwner(t)
		var reads atomic.Int32
		disk.Before = func(host string, s Service) error {
			if host == "a1" && s == "" && reads.Add(1) == failing+1 {
				return ErrPath
			}
			return nil
		}
		if err := Verify(t.Context(), NewMultipath("m", m), me); errors.Is(err, ErrLost) || disk.Status().Holder != me {
			t.Errorf("read %d fails: Verify() = %v, status %+v", failing+1, err, disk.Status())
		}
	}
}

// TestInterruptedAdmission loses all paths after the registration. The map stays suspended until a later agent can read the disk.
func TestInterruptedAdmission(t *testing.T) {
	for name, preempted := range map[string]bool{"still the owner": false, "preempted": true} {
		t.Run(name, func(t *testing.T) {
			disk, m, me := newPathOnOwner(t)
			beforeRegistration(disk, func() {
				if preempted {
					_, err := Acquire(t.Context(), disk.Host("b"), key(t, 2, 2), nil)
					must(t, err)
				}
				m.kill("1", true)
				m.kill("2", true)
			})
			if err := Verify(t.Context(), NewMultipath("m", m), me); !errors.Is(err, ErrPath) || !m.Suspended() {
				t.Fatalf("Verify() = %v, suspended %t; want ErrPath and a suspended map", err, m.Suspended())
			}
			m.kill("2", false)
			err := Holds(t.Context(), NewMultipath("m", m), me)
			if errors.Is(err, ErrLost) != preempted || disk.MayWrite("a2") == preempted || m.Suspended() {
				t.Errorf("Holds() = %v, keys %v, suspended %t", err, disk.Status().Keys, m.Suspended())
			}
		})
	}
}

// delayRegistration makes each REGISTER AND IGNORE EXISTING KEY of a nexus take five seconds.
func delayRegistration(disk *Fake, nexus string) {
	disk.Before = func(host string, s Service) error {
		if host == nexus && s == ServiceRegisterIgnore {
			time.Sleep(5 * time.Second)
		}
		return nil
	}
}

// TestAcquireAwaitsSlowRegistration checks that no registration is still on its way when the disk comes into use.
func TestAcquireAwaitsSlowRegistration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := NewFake()
		delayRegistration(disk, "a2")
		_, err := Acquire(t.Context(), NewMultipath("m", newFakeMap(disk, "a", "1", "2")), key(t, 1, 1), nil)
		must(t, err)
		_, err = Acquire(t.Context(), disk.Host("b"), key(t, 2, 2), nil)
		must(t, err)
		time.Sleep(time.Minute)
		if disk.MayWrite("a2") {
			t.Error("a late registration has undone the fence")
		}
	})
}

// TestLateRegistrationCannotPreempt removes a challenger while its registration is still on its way on a second path.
func TestLateRegistrationCannotPreempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, holder, challenger := NewFake(), key(t, 2, 1), key(t, 1, 1)
		_, err := Acquire(t.Context(), disk.Host("b"), holder, nil)
		must(t, err)
		delayRegistration(disk, "a2")
		dev := NewMultipath("m", newFakeMap(disk, "a", "1", "2"))
		must(t, dev.RegisterIgnore(t.Context(), challenger))
		must(t, disk.Host("b").PreemptAbort(t.Context(), holder, challenger))
		time.Sleep(time.Minute)
		if st, err := dev.ReadStatus(t.Context()); err != nil || !slices.Contains(st.Keys, challenger) {
			t.Fatalf("ReadStatus() = %+v, %v; want the late key", st, err)
		}
		if err := dev.PreemptAbort(t.Context(), challenger, holder); !errors.Is(err, ErrConflict) {
			t.Errorf("first preempt = %v, want a conflict", err)
		}
		must(t, dev.PreemptAbort(t.Context(), challenger, holder)) // the conflict has restarted the caller's wait
	})
}
