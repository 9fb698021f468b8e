package reservations

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/test/vm/guest"
)

func suspended(t *testing.T, device string) bool {
	t.Helper()
	return strings.Contains(guest.Run(t, "dmsetup", "info", "--columns", "--noheadings", "-o", "suspended", device), "Suspended")
}

// TestGuestAdmissionWithMultipathd adds paths to a held disk while multipathd runs, which puts each into use at once (O18).
func TestGuestAdmissionWithMultipathd(t *testing.T) {
	guest.RequireFull(t)
	lun := guest.NewLUN(t, 8)
	paths := lun.Paths(t, 4)
	first, second, third, peer := paths[0], paths[1], paths[2], paths[3]
	device := guest.StartMultipathd(t, guest.MultipathdConfig{OtherHosts: []string{peer}}, first)
	guest.Eventually(t, "all paths in the map", func() bool { return guest.PathUsable(t, second) && guest.PathUsable(t, third) })
	me, successor := key(t, ours, 1, 1), key(t, ours, 2, 2)
	guest.CutPath(t, second)
	guest.CutPath(t, third)
	if _, err := reservation.Acquire(t.Context(), open(t, device), me, nil); err != nil {
		t.Fatal(err)
	}
	restore := func(path string) {
		guest.MendPath(t, path)
		guest.Eventually(t, "multipathd to reinstate "+path, func() bool { return guest.PathUsable(t, path) })
	}

	restore(second)
	if err := reservation.VerifyWithLease(t.Context(), open(t, device), me, func() error { return errors.New("no quorum") }); err != nil {
		t.Fatal(err)
	}
	wantState(t, peer, "a check without the lease", state{Keys: []reservation.Key{me}, Holder: me})
	// The guest is slow, so a path can miss its deadline in one check.
	guest.Eventually(t, "the second path's registration", func() bool {
		if err := reservation.Verify(t.Context(), open(t, device), me); err != nil {
			t.Fatal(err)
		}
		return len(guest.ReadReservations(t, peer).Keys) == 2
	})
	if suspended(t, device) {
		t.Fatal("the map is still suspended")
	}
	wantWriters(t, "with the second path", lun, device, peer)

	// The lease is checked for the last time just before the REGISTER. Another host takes the disk at exactly that moment.
	restore(third)
	preempted := false
	lease := func() error {
		if !preempted && suspended(t, device) {
			preempted = true
			if _, err := reservation.Acquire(t.Context(), open(t, peer), successor, nil); err != nil {
				t.Errorf("takeover: %v", err)
			}
		}
		return nil
	}
	var err error
	guest.Eventually(t, "the third path's admission", func() bool {
		err = reservation.VerifyWithLease(t.Context(), open(t, device), me, lease)
		return preempted || err != nil
	})
	if !preempted || !errors.Is(err, reservation.ErrLost) || suspended(t, device) {
		t.Fatalf("preempted %t, Verify() = %v, suspended %t; want a loss and a resumed map", preempted, err, suspended(t, device))
	}
	wantState(t, peer, "a takeover during an admission", state{Keys: []reservation.Key{successor}, Holder: successor})
	for _, loser := range []string{device, third} {
		wantWriters(t, "fenced on "+loser, lun, peer, loser)
	}
}
