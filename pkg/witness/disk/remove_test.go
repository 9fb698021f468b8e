package disk

import (
	"context"
	"errors"
	"testing"

	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/witness"
	"github.com/quorate/quorate/pkg/witness/witnesstest"
)

// ignoredPreempt is a path whose preempts succeed without effect.
type ignoredPreempt struct{ reservation.Device }

func (ignoredPreempt) PreemptAbort(context.Context, reservation.Key, reservation.Key) error {
	return nil
}

func TestRemoveWithoutEffect(t *testing.T) {
	m := newMemory()
	_, me := held(t, m)
	d, err := New(t.Context(), "/dev/w", ignoredPreempt{m.target.Host("1")}, host{m, "1"}, witnesstest.Cluster)
	must(t, err)
	challenger := witnesstest.Key(t, 2, 1)
	must(t, over(m)(t, 2).Register(t.Context(), challenger))
	if err := d.Remove(t.Context(), me, challenger); !errors.Is(err, witness.ErrNoReservations) {
		t.Errorf("Remove() = %v, want the disk refused", err)
	}
	if _, err := d.Look(t.Context(), me); !errors.Is(err, witness.ErrNoReservations) {
		t.Errorf("Look() afterwards = %v, want the disk refused", err)
	}
}

// TestRemoveQuickChallenger has the challenger register again between a preempt and its read-back. The disk is not at fault.
func TestRemoveQuickChallenger(t *testing.T) {
	for returns, want := range map[int]error{1: nil, maxEvictions: witness.ErrConflict} {
		m := newMemory()
		d, me := held(t, m)
		challenger := witnesstest.Key(t, 2, 1)
		must(t, m.target.Host("2").RegisterIgnore(t.Context(), challenger))
		m.target.Before = func(host string, s reservation.Service) error {
			if host == "1" && s == "" && returns > 0 && !m.target.MayWrite("2") {
				returns--
				return m.target.Host("2").RegisterIgnore(t.Context(), challenger)
			}
			return nil
		}
		if err := d.Remove(t.Context(), me, challenger); !errors.Is(err, want) {
			t.Errorf("Remove() = %v, want %v", err, want)
		}
		_, err := d.Look(t.Context(), me)
		must(t, err)
	}
}
