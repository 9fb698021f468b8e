package membership

import "time"

// Hosts often share their storage, so all state disks become slow at once, and then no exclusion helps. A node therefore times a
// write to its own disk before it names another member (R17).

const (
	// writesPerStep is how many consecutive writes a member may need before the others see progress.
	writesPerStep = 8
	// probeLead is how long before the end of its patience a node times a write.
	probeLead = 750 * time.Millisecond
	// probeInterval is the pause between such writes.
	probeInterval = 2 * time.Second
)

// writeTimes describes the latest writes of the membership state.
type writeTimes struct {
	// pending says that a write has been under way since began.
	pending      bool
	began, ended time.Duration
	failed       bool
	// wanted is when a timed write first had to wait for another one. That wait counts towards its time.
	wanted time.Duration
	// last and previous are how long the last two timed writes took.
	last, previous time.Duration
}

func (w *writeTimes) finish(now time.Duration, err error) {
	w.failed = err != nil
	if !w.pending {
		return
	}
	w.previous = w.last
	if w.began-w.ended > 2*probeInterval {
		w.previous = 0 // it belongs to an earlier wait
	}
	w.last = now - w.began
	w.ended = now
	w.pending = false
}

// overdue reports whether a wait that began at since has lasted longer than patience, and longer than this node's
// own disk would explain. It asks for a write when it needs a measurement.
func (m *Machine) overdue(since, patience, now time.Duration) bool {
	if m.disk == nil || !enforced(R17Patience) {
		return since+patience <= now
	}
	if now < since+patience-probeLead {
		return false
	}
	w := &m.disk.times
	measured := w.ended > since
	if !w.pending && (!measured || now-w.ended >= probeInterval) {
		m.timeWrite(since, now)
	}
	latency := max(w.last, w.previous)
	if w.pending {
		latency = max(latency, now-w.began)
	}
	recent := now-w.ended < probeInterval+2*w.last+probeLead // otherwise the disk has begun to hang
	healthy := measured && recent && !w.failed
	return healthy && since+max(patience, writesPerStep*latency) <= now
}

// timeWrite asks for a timed write once the disk is free. A disk that has just recovered would otherwise seem fast,
// while the other members are still in their last slow writes.
func (m *Machine) timeWrite(since, now time.Duration) {
	w := &m.disk.times
	if w.wanted <= max(since, w.ended) {
		w.wanted = now
	}
	if m.disk.writing == nil {
		w.pending = true
		w.began = w.wanted
		m.persist = true
	}
}
