package membership

import (
	"time"

	"github.com/quorate/quorate/pkg/quorum"
)

// A process that was killed is followed by one that resumes from the last Volatile (R2). What the host enforces is the end of keeping
// that the dead one told last: the kernel silences addresses then, the guardian stops what runs a little later. So the next process must
// find that very end. An earlier one would have it burn a generation that nobody has excluded.
//
// It is safe by R1, since no grant is counted for longer than before. The end of keeping follows from grants that were received, each
// of which counts for T from the sending of a datagram that the dead process has sent, and whoever gave it waits T' from its receipt,
// whether the process lives or not. Saved are those grants, with all that was heard beside them, and not their end alone: a view, a record or
// a release that is heard or done after the start then counts against them as it always does. A machine that resumes is the one that died,
// frozen between two datagrams.

// Holding is a witness that a node holds, and until when its vote counts: for W from the start of a look, which a challenger waits out
// whether the process that looked lives or not (R8b).
type Holding struct {
	Witness  uint32         `json:"witness"`
	Identity uint32         `json:"identity"`
	Until    time.Duration  `json:"until"`
	Saved    WitnessContent `json:"saved"`
}

// resume goes on where the same incarnation stopped. If the generation was burnt on disk and the process died before it could say so in
// memory, the burning is what counts. If it ended only in memory, it ends again (R12a).
func (m *Machine) resume(v *Volatile, now time.Duration) {
	m.v = *v.clone()
	m.v.unpack()
	m.v.Leaving = false // the shutdown may have been called off
	m.v.Acted = m.v.Acted && !m.inBlackout()
	m.resumeUnwritten()
	m.resumeSpare(v)
	m.resumable, m.v.Ended = v.clone(), false
	switch {
	case v.Generation != m.p.Generation:
		m.dropGeneration(now, v.Generation)
	case v.Ended:
		m.loseQuorum(now)
	}
}

// resumeHolding is where the part at the witness begins: with what an earlier process held, until a look tells otherwise. What is written
// on the witness is read again before the vote is renewed, since more than records is there that the process needs.
func (m *Machine) resumeHolding(now time.Duration) arbitration {
	h := m.v.Holding
	m.v.Holding = nil
	if h == nil || h.Until <= now {
		return arbitration{until: quorum.Lapsed}
	}
	return arbitration{witness: h.Witness, identity: h.Identity, holding: true, until: h.Until, saved: h.Saved, next: now}
}

// outdatesSaved says that the last Volatile would resume with another end of keeping than the present one.
func (m *Machine) outdatesSaved() bool { return m.grantedUntil() != m.savedUntil }

// saved is the Volatile from which a next process resumes.
func (m *Machine) saved() *Volatile {
	v := m.v.clone()
	v.pack()
	m.saveUnwritten(v)
	// An agent that predates R13 ignores Blackout. It must find a lease that has expired, so that it ends the generation.
	v.Acted = v.Acted || m.inBlackout()
	if a := &m.a; a.holding && a.until != quorum.Lapsed {
		v.Holding = &Holding{Witness: a.witness, Identity: a.identity, Until: a.until, Saved: a.saved}
	}
	m.savedUntil, m.resumable = m.grantedUntil(), v
	return v
}
