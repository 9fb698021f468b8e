package monitor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// heldDisk is a disk whose I/O waits while the host's data say "held". Its reservation commands still work.
type heldDisk struct{ fakeDisk }

func (d heldDisk) IsAlive(ctx context.Context, inst *resourcetype.Instance) error {
	for held := true; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		if d.host.set(func() { held = d.host.data["held"] != "" }); !held {
			break
		}
	}
	return d.fakeDisk.IsAlive(ctx, inst)
}

// withDefaults is the test group with the product's default timing.
func withDefaults(epoch model.Epoch, runs bool) GroupDesired {
	d := desired(epoch, runs)
	for i := range d.Resources {
		d.Resources[i].Timing = lifecycle.Timing{RetryPeriod: time.Hour}.WithDefaults()
	}
	d.Resources[0].Type = "HeldDisk"
	return d
}

func startOnHeldDisk(b *bed) {
	b.types.Register("HeldDisk", heldDisk{fakeDisk{fakeType{b.host}}})
	b.apply(withDefaults(1, true))
	b.eventually("online", isOnline)
}

func stopped(b *bed) bool {
	return slices.ContainsFunc(b.host.log(), func(call string) bool {
		return slices.Contains([]string{"Offline app", "Terminate app", "Offline disk", "Terminate disk"}, call)
	})
}

// TestPause is O27: nothing stops, whichever way the disk is silent, although the application's own checks fail.
func TestPause(t *testing.T) {
	undetermined := resourcetype.Unmet(model.PreconditionStorage, fmt.Errorf("transitioning: %w", reservation.ErrPath))
	for name, c := range map[string]struct {
		held     string
		err      error
		newEpoch bool
	}{
		"I/O hangs":                    {held: "yes"},
		"the reservation is not known": {err: undetermined},
		"the epoch rises":              {err: undetermined, newEpoch: true},
	} {
		t.Run(name, func(t *testing.T) {
			inFakeTime(t, func(t *testing.T, b *bed) {
				startOnHeldDisk(b)
				b.host.set(func() {
					b.host.data["held"], b.host.sick["disk"], b.host.fail["Reserve disk"] = c.held, c.err, c.err
					b.host.sick["app"] = errors.New("the query timed out")
				})
				if c.newEpoch {
					b.apply(withDefaults(2, true))
				}
				time.Sleep(55 * time.Second)
				if r := b.report(); !isOnline(r) || r.Failover != nil || r.Resources[0].Reason != lifecycle.ReasonStoragePaused {
					t.Errorf("during the pause: %+v", r)
				}
				b.host.set(func() { clear(b.host.data); clear(b.host.sick); clear(b.host.fail) })
				time.Sleep(2 * time.Minute)
				if r := b.report(); !isOnline(r) || r.Failover != nil || r.Resources[0].Reason != "" || stopped(b) {
					t.Errorf("after the pause: %+v; calls %v", r, b.host.log())
				}
				b.host.set(func() { b.host.sick["app"] = errors.New("it is broken") })
				time.Sleep(6 * time.Second)
				if !stopped(b) {
					t.Error("the application's health is no longer checked")
				}
			})
		})
	}
}

// TestLostStorage is O28: the group waits past every timeout, and stops by force only when another node takes it.
func TestLostStorage(t *testing.T) {
	inFakeTime(t, func(t *testing.T, b *bed) {
		startOnHeldDisk(b)
		b.host.set(func() { b.host.data["held"], b.host.data["hang"] = "yes", "Offline app" })
		time.Sleep(10 * time.Minute)
		r := b.report()
		if r.Failover == nil || r.Failover.Unmet != model.PreconditionStorage || !r.Resources[0].Unreachable || r.FenceAt != 0 || stopped(b) {
			t.Fatalf("without a node that takes it: %+v; calls %v", r, b.host.log())
		}
		withdrawal := withDefaults(2, false)
		withdrawal.Awaited = true
		b.apply(withdrawal)
		if r := b.eventually("released", func(r GroupReport) bool { return r.Released == 2 }); r.ReleasedHow != lifecycle.ReleasedForced {
			t.Errorf("released as %s", r.ReleasedHow)
		}
		time.Sleep(time.Second) // the abandoned check ends
	})
}
