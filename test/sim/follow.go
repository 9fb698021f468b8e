package sim

import (
	"time"

	"github.com/quorate/quorate/pkg/membership"
)

// Follower lets the simulation of another protocol run on a host's real membership, a few milliseconds at a time.
type Follower struct {
	*Host
	boots, life int
}

// Change is what has happened to a host's process.
type Change struct {
	// Rebooted and Restarted say that the host has lost power, and that another process has replaced the last one.
	Rebooted, Restarted bool
	// Runs is false while there is no process, or it is frozen.
	Runs bool
}

// Follow returns a follower of each host.
func (w *World) Follow() []*Follower {
	followers := make([]*Follower, len(w.Hosts))
	for i, h := range w.Hosts {
		followers[i] = &Follower{Host: h, life: h.life}
	}
	return followers
}

// Next returns what has happened since the last call.
func (f *Follower) Next() Change {
	c := Change{Rebooted: f.Host.boots != f.boots, Runs: f.On() && !f.frozen}
	f.boots = f.Host.boots
	if c.Runs {
		c.Restarted = f.Host.life != f.life
		f.life = f.Host.life
	}
	return c
}

// Config returns the host's membership configuration.
func (f *Follower) Config() membership.Config { return f.config() }

// HoldsWitness reports whether the host holds the witness, and has read it.
func (f *Follower) HoldsWitness() bool {
	st := f.Status()
	return st.Witness.Holding && st.Witness.Counts
}

// DiskFails reports whether writes to the state disk fail or hang.
func (f *Follower) DiskFails() bool { return f.fault.Fails || f.fault.Hangs }

// FollowedStorm makes the faults that followers can model, for this long.
func (w *World) FollowedStorm(length time.Duration) {
	weights := Weights{Isolate: 5, Split: 4, OneWay: 3, Heal: 14, Freeze: 4, Crash: 5, Reboot: 14, Witness: 2, BadDisk: 3, Blackout: 2}
	w.Storm(length, w.between(time.Second, 4*time.Second), weights)
}
