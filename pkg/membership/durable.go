package membership

import (
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/quorum"
)

// Rule R12: heartbeats continue while a write is pending, and announce only what is durable.
//
//   - View numbers are reserved ahead. The HighestView on disk is an upper bound, a view up to it is installed without a write,
//     and a node that reboots continues above it (R3). A failover therefore waits for no disk.
//   - A new vote record binds this node at once. Peers and the witness see the durable records until the write completes, so no
//     record is committed before every member has it on disk (R5).
//   - A node with a new incarnation or generation is silent until that is durable. It has no quorum to lose at that point.

const (
	// viewReserve is how many view numbers a node reserves ahead.
	viewReserve = 8
	// coordinatorReserve is larger because no view forms without the coordinator, and each peer that reboots skips its own reserve.
	coordinatorReserve = 4 * viewReserve
)

// diskState tracks the background writes of a machine made by NewAsync.
type diskState struct {
	// durable is known to be on disk. A pending or failed write may have put something newer there.
	durable Persistent
	// writing is the pending write, or nil.
	writing *Persistent
	times   writeTimes
	// spareInUse is the generation that this node announces although the disk only reserves it.
	spareInUse model.Generation
}

// NewAsync is New for a caller that writes Ready.Persist in the background (R12). The caller carries out the rest of each Ready at
// once, and answers the write with PersistDone. One write is pending at a time.
func NewAsync(cfg Config, persistent *Persistent, volatile *Volatile, now time.Duration) (*Machine, error) {
	disk := &diskState{}
	if persistent != nil {
		disk.durable = persistent.clone()
	}
	return newMachine(cfg, persistent, volatile, disk, now)
}

// PersistDone reports the outcome of the pending write. After a failure the next Ready asks for a write again, so the caller
// paces the retries by delaying this call.
func (m *Machine) PersistDone(now time.Duration, err error) {
	d := m.disk
	if d == nil || d.writing == nil {
		return
	}
	written := *d.writing
	d.writing = nil
	if recovered := d.times.failed && err == nil; recovered {
		m.exclusion.turn = 0 // the others get another period to withdraw their complaints (R17)
	}
	d.times.finish(now, err)
	if err != nil {
		m.persist = true
		return
	}
	if !written.Committed.Equal(d.durable.Committed) {
		m.events = append(m.events, RecordCommitted{Record: *written.Committed.Clone(), At: now})
	}
	if m.Muted() || !sameRecords(&written, &d.durable) || written.LongestHold != d.durable.LongestHold {
		m.changed, m.stale = true, true
	}
	d.durable = written
	m.settle(now)
}

// Muted reports whether the node sends nothing because its incarnation or generation is not durable yet, or because it has
// excluded itself (R17).
func (m *Machine) Muted() bool {
	return m.durable().Incarnation != m.p.Incarnation || !m.generationReserved() || m.exclusion.active
}

// durable is the state that may be announced. The caller of New writes before it sends, so all of its state may be.
func (m *Machine) durable() *Persistent {
	if m.disk == nil || !enforced(R12) {
		return &m.p
	}
	return &m.disk.durable
}

func sameRecords(a, b *Persistent) bool {
	return a.Committed.Equal(b.Committed) && a.Tentative.Equal(b.Tentative)
}

// noteCommitted emits the event of a commit, unless PersistDone will.
func (m *Machine) noteCommitted(now time.Duration) {
	if m.disk == nil {
		m.events = append(m.events, RecordCommitted{Record: *m.p.Committed.Clone(), At: now})
	}
}

// nextWrite returns the state to write now, or nil.
func (m *Machine) nextWrite() *Persistent {
	d := m.disk
	switch {
	case !m.persist || d != nil && d.writing != nil:
		return nil
	case d == nil:
		m.persist = false
		return new(m.p.clone())
	}
	used, reserve := m.viewNumbers()
	m.persist, d.writing = false, new(m.p.clone())
	d.writing.HighestView = max(d.durable.HighestView, used+reserve)
	if m.cfg.ReserveGeneration {
		d.writing.SpareGeneration = m.p.Generation + 1
	}
	// A shorter hold may be on disk from now on.
	d.durable.LongestHold = min(d.durable.LongestHold, m.p.LongestHold)
	return new(d.writing.clone())
}

// viewNumbers returns the highest view number known to be used, and how many to reserve above it.
func (m *Machine) viewNumbers() (used, reserve uint64) {
	used = m.p.HighestView
	if r := m.knownCommitted(); r != nil {
		used = max(used, r.Number)
	}
	for i := range m.v.Peers {
		used = max(used, m.v.Peers[i].HighestView)
	}
	if m.v.View != nil && m.v.View.ID.Coordinator == m.cfg.Self {
		return used, coordinatorReserve
	}
	return used, viewReserve
}

// reserveViews asks for a write when half of the reserve is used.
func (m *Machine) reserveViews() {
	if d := m.disk; d != nil && d.writing == nil {
		used, reserve := m.viewNumbers()
		lacksSpare := m.cfg.ReserveGeneration && d.durable.SpareGeneration == 0
		m.persist = m.persist || lacksSpare || d.durable.HighestView < used+reserve/2
	}
}

// mayEnter reports whether the disk allows a view with this number.
//
// It does not while a higher tentative record is replacing one that is still announced: the new view could commit the old record,
// which this node no longer heeds.
func (m *Machine) mayEnter(number uint64) bool {
	d := m.disk
	if d == nil || !enforced(R12) {
		return true
	}
	replaced := func(p *Persistent) bool {
		return p != nil && quorum.Compare(p.Tentative, m.p.Committed) > 0 && !p.Tentative.Equal(m.p.Tentative)
	}
	return number <= d.durable.HighestView && !replaced(&d.durable) && !replaced(d.writing)
}

// dropUnannounced forgets a tentative record that no peer has heard from this node, when its view ends. The record cannot be
// committed in that view any more. Announced later, it would ask the members of the next view for grants that they may not have.
func (m *Machine) dropUnannounced() {
	r := m.p.Tentative
	if r == nil || r.Equal(m.durable().Tentative) || r.Equal(m.a.saved.Tentative) {
		return
	}
	m.p.Tentative, m.persist, m.stale = nil, true, true
	if w := m.disk.writing; w != nil && r.Equal(w.Tentative) {
		w.Tentative = nil
	}
}

// durableHold is the T that messages promise: no longer than a restart would wait out (R2).
func (m *Machine) durableHold() time.Duration { return min(m.cfg.Hold(), m.durable().LongestHold) }

// behindWitness reports whether the witness has a record that is not durable here. Peers cannot learn that record from this node
// yet, so they must not count the witness's vote through it (R8g).
func (m *Machine) behindWitness() bool {
	d, saved := m.durable(), &m.a.saved
	if sameRecords(d, &m.p) {
		return false
	}
	unknown := func(r *quorum.Record) bool { return quorum.Compare(r, d.Committed) > 0 && !r.Equal(d.Tentative) }
	return unknown(saved.Committed) || unknown(saved.Tentative)
}

// witnessRecords are the records to write on the witness: the durable ones, unless it has newer ones.
func (m *Machine) witnessRecords() (committed, tentative *quorum.Record) {
	d, saved := m.durable(), &m.a.saved
	if m.behindWitness() || !sameRecords(d, &m.p) && quorum.Compare(saved.Committed, d.Committed) > 0 {
		return saved.Committed.Clone(), saved.Tentative.Clone()
	}
	return d.Committed.Clone(), d.Tentative.Clone()
}

// saveUnwritten adds to a Volatile what the next process cannot read from the disk.
func (m *Machine) saveUnwritten(v *Volatile) {
	if m.disk == nil {
		return
	}
	v.UsedView = m.p.HighestView
	if m.persist || m.disk.writing != nil {
		v.Unwritten = new(m.p.clone())
	}
}

// resumeUnwritten is the counterpart of saveUnwritten. The disk may be newer than the Volatile, so the higher record wins.
func (m *Machine) resumeUnwritten() {
	used, p := m.v.UsedView, m.v.Unwritten
	m.v.UsedView, m.v.Unwritten = 0, nil
	if m.disk == nil {
		return
	}
	if used != 0 {
		m.p.HighestView = used
	}
	if p == nil {
		return
	}
	m.p.Prevent, m.persist = p.Prevent, true
	if p.Tentative == nil && p.Committed.Equal(m.p.Committed) {
		// The last process held no tentative record, and it saved a Volatile before each message. So a record on the disk is
		// one that no peer has heard: a write put it there before dropUnannounced withdrew it.
		m.p.Tentative, m.disk.durable.Tentative = nil, nil
	}
	if quorum.Compare(p.Committed, m.p.Committed) > 0 {
		m.p.Committed = p.Committed
	}
	m.hold(p.Tentative)
	if quorum.Compare(m.p.Tentative, m.p.Committed) <= 0 {
		m.p.Tentative = nil
	}
}

// mutedReady is Ready while the node is muted. Events are handed out, because a stop must not wait for the disk; Left waits for
// the message that releases the peers. A Volatile must never be ahead of the generation on disk, so the only one handed out is the
// last one again, marked as ended (R12a).
func (m *Machine) mutedReady() Ready {
	rd := Ready{Persist: m.nextWrite()}
	if m.resumable != nil && enforced(R12a) {
		ended := *m.resumable
		ended.Ended = true
		rd.Volatile, m.resumable = &ended, nil
	}
	var held []Event
	for _, e := range m.events {
		if _, left := e.(Left); left {
			held = append(held, e)
		} else {
			rd.Events = append(rd.Events, e)
		}
	}
	m.events = held
	return rd
}
