package sim

import (
	"errors"
	"time"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/quorum"
)

// DiskFault describes a host's state disk. The zero value is a healthy disk.
type DiskFault struct {
	// Delay is added to each write.
	Delay time.Duration
	// Hangs keeps writes pending until the fault ends. Fails makes them fail; some reach the disk all the same.
	Hangs, Fails bool
}

// diskRetry is how long a failed write takes to be reported, and how often a hung one is checked.
const diskRetry = 250 * time.Millisecond

var errDisk = errors.New("input/output error")

// SetDisk changes the behaviour of the host's state disk.
func (h *Host) SetDisk(fault DiskFault) {
	h.w.trace("host %d disk %+v", h.id, fault)
	h.fault = fault
}

// write begins a background write (R12).
func (h *Host) write(p *membership.Persistent) {
	h.busy, h.pending = true, p
	delay := h.fault.Delay + h.w.between(200*time.Microsecond, 5*time.Millisecond)
	if h.fault.Fails {
		delay += diskRetry
	}
	life := h.life
	h.w.After(delay, func() { h.synced(life) })
}

// synced ends a write. A frozen process learns of it after it thaws.
func (h *Host) synced(life int) {
	if h.life != life {
		return
	}
	if h.frozen || h.fault.Hangs {
		h.w.After(diskRetry, func() { h.synced(life) })
		return
	}
	var err error
	if h.fault.Fails {
		err = errDisk
	} else {
		h.disk, h.pending = h.pending, nil
	}
	h.tear()
	h.step(func(now time.Duration) { h.machine.PersistDone(now, err) })
}

// tear ends the pending write, which may or may not have reached the disk.
func (h *Host) tear() {
	if h.pending != nil && h.w.chance(0.5) {
		h.disk = h.pending
	}
	h.busy, h.pending = false, nil
}

// disturbDisk gives the host a bad state disk for a while.
func (w *World) disturbDisk(h *Host) {
	faults := []DiskFault{{Delay: w.between(0, 300*time.Millisecond)}, {Delay: w.between(0, 2*time.Second)}, {Hangs: true}, {Fails: true}}
	h.SetDisk(faults[w.rng.IntN(len(faults))])
	w.After(w.between(time.Second, 10*time.Second), func() { h.SetDisk(DiskFault{}) })
}

// swapAgent upgrades or rolls back the host's agent.
func (w *World) swapAgent(h *Host) {
	if h.busy {
		h.told = membership.Status{} // an older agent resumes from the records on disk, which may ask for more grants
	}
	if h.machine != nil {
		w.crashFor(h, false)
		h.synchronous = !h.synchronous
	}
}

// announced checks R12: a power cut right after this message would lose nothing that it says.
func (c *checker) announced(h *Host, msg *membership.Message) {
	d := h.disk
	switch {
	case d == nil || msg.Incarnation > d.Incarnation || msg.Generation > max(d.Generation, d.SpareGeneration):
		c.w.fail("R12: host %d announces an incarnation or generation that is not on its disk", h.id)
	case msg.HighestView > d.HighestView || msg.View != nil && msg.View.ID.Number > d.HighestView:
		c.w.fail("R12: host %d announces a view number above the %d on its disk", h.id, d.HighestView)
	case msg.Hold > d.LongestHold:
		c.w.fail("R12: host %d promises for %v, and would wait %v after a reboot", h.id, msg.Hold, d.LongestHold)
	case quorum.Compare(msg.Committed, d.Committed) > 0,
		quorum.Compare(msg.Tentative, d.Tentative) > 0 && quorum.Compare(msg.Tentative, d.Committed) > 0:
		c.w.fail("R12: host %d announces records [%s] [%s], its disk has [%s] [%s]", h.id, msg.Committed, msg.Tentative, d.Committed, d.Tentative)
	}
}
