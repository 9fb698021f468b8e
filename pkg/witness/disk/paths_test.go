package disk

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/witness"
	"github.com/quorate/quorate/pkg/witness/witnesstest"
)

// twoPaths is a multipath map of host 1.
type twoPaths struct {
	target *reservation.Fake
	failed string
}

func (m *twoPaths) Paths() ([]reservation.Device, error) {
	return []reservation.Device{m.target.Host("1a"), m.target.Host("1")}, nil
}
func (m *twoPaths) Fail(_ context.Context, path string) error { m.failed = path; return nil }
func (m *twoPaths) Reinstate(context.Context, string) error   { m.failed = ""; return nil }

// TestSilentPath lets the path that holds the reservation drop frames. In simulated time, each round of defence must still fit into
// one heartbeat interval.
func TestSilentPath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const interval, scsiTimeout = 250 * time.Millisecond, 7 * time.Second
		m := newMemory()
		var silent atomic.Bool
		m.target.Before = func(host string, _ reservation.Service) error {
			if host == "1a" && silent.Load() {
				time.Sleep(scsiTimeout)
				return reservation.ErrPath
			}
			return nil
		}
		paths := &twoPaths{target: m.target}
		d, err := New(t.Context(), "/dev/w", reservation.NewMultipath("/dev/w", paths), host{m, "1"}, witnesstest.Cluster)
		must(t, err)
		me, challenger := witnesstest.Key(t, 1, 1), witnesstest.Key(t, 2, 1)
		must(t, d.Register(t.Context(), me))
		must(t, d.Take(t.Context(), me, 0))
		silent.Store(true)
		for round := range uint64(40) {
			must(t, m.target.Host("2").RegisterIgnore(t.Context(), challenger))
			start := time.Now()
			_, err := d.Look(t.Context(), me)
			must(t, errors.Join(err, d.Remove(t.Context(), me, challenger), d.Save(t.Context(), me, content(round+1))))
			if took := time.Since(start); took >= interval || paths.failed != "fake-of-1a" {
				t.Errorf("round %d took %v, with path %q out of use", round, took, paths.failed)
			}
			time.Sleep(interval)
		}
		silent.Store(false)
		time.Sleep(scsiTimeout)
		must(t, d.Save(t.Context(), me, content(50)))
		if paths.failed != "" {
			t.Error("the path is not reinstated")
		}
	})
}

// namespace is a disk without a reset, whose preempt hangs in the kernel.
type namespace struct {
	reservation.Device
	pending bool
}

func (n *namespace) Pending() bool                  { return n.pending }
func (n *namespace) LUNReset(context.Context) error { return reservation.ErrUnsupported }
func (n *namespace) PreemptAbort(context.Context, reservation.Key, reservation.Key) error {
	n.pending = true
	return bounded.ErrHung
}

func TestLatePreemptWithoutReset(t *testing.T) {
	m := newMemory()
	_, holder := held(t, m)
	pr, me := &namespace{Device: m.target.Host("2")}, witnesstest.Key(t, 2, 1)
	d, err := New(t.Context(), "/dev/w", pr, host{m, "2"}, witnesstest.Cluster)
	must(t, err)
	must(t, d.Register(t.Context(), me))
	if err := d.Take(t.Context(), me, holder); !errors.Is(err, witness.ErrUnreachable) {
		t.Fatalf("Take() = %v", err)
	}
	if err := d.Register(t.Context(), me); err == nil {
		t.Error("the node challenges again while its preempt may still arrive")
	}
	pr.pending = false
	must(t, d.Register(t.Context(), me))
}
