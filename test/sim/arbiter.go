package sim

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/membership"
)

// SetWitnessInterval gives the witness an interval of its own, on each host at some moment within spread. An interval that was
// used before finds its old reservation, as on an arbiter.
func (w *World) SetWitnessInterval(interval, spread time.Duration) {
	before, id := w.cfg.Witness, membership.IntervalID(1, interval)
	if w.witnesses[id] == nil {
		w.witnesses[id] = newWitnessDisk(w)
	}
	earlier := slices.DeleteFunc(append(slices.Clone(before.Earlier), before.ID), func(e uint32) bool { return e == id })
	intervals := map[uint32]time.Duration{}
	maps.Copy(intervals, before.Intervals)
	intervals[id] = interval
	w.cfg.Witness = membership.WitnessConfig{ID: id, Earlier: earlier, Intervals: intervals}
	w.trace("config witness %d with interval %v", id, interval)
	w.setConfig(spread)
}

// witnessTimeout is three intervals for a witness that has its own, as in the agent.
func (w *World) witnessTimeout(id uint32) time.Duration {
	return max(witnessTimeout, 3*w.cfg.Witness.Intervals[id])
}

// attemptRemotely takes as many round trips as pkg/witness/swap does: a read and a swap, which are repeated after a collision.
func (d *witnessDisk) attemptRemotely(h *Host, w *writing, done func(membership.WitnessResult)) {
	trip := d.w.between(d.w.opts.WitnessRoundTrip*9/10, d.w.opts.WitnessRoundTrip*11/10)
	finish := func() {
		r := d.effect(h, w)
		d.w.trace("wit    %d %s: conflict=%t holder %v of %v", h.id, w.op.Act, r.Conflict, r.Holder, r.Registered)
		d.w.After(trip/2, func() { done(r) })
	}
	boot := h.boots
	var read func()
	read = func() {
		if h.boots != boot || !h.On() {
			done(membership.WitnessResult{Err: "the agent has ended"})
			return
		}
		if w.op.Act == membership.WitnessLook && d.look().Holder != w.op.Me {
			finish()
			return
		}
		version := d.writes
		d.w.After(trip, func() {
			if d.writes != version {
				d.w.After(trip, read)
				return
			}
			d.writes++
			finish()
		})
	}
	switch w.op.Act {
	case membership.WitnessLoad: // reads the document and the state
		d.w.After(trip*3/2, finish)
	case membership.WitnessSave: // first reads the document and uploads the state
		d.w.After(trip*5/2, read)
	default:
		d.w.After(trip/2, read)
	}
}
