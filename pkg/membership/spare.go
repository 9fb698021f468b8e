package membership

import "time"

// A node whose state disk has failed cannot store a new generation, so it could never vote again once its generation has
// ended. Each write therefore reserves the next generation (R12). A start continues above the reserved one, so no
// generation is announced twice (O3).

// generationReserved reports whether the disk allows this node to announce its generation.
func (m *Machine) generationReserved() bool {
	stored := m.durable().Generation == m.p.Generation
	return stored || m.disk != nil && m.disk.spareInUse == m.p.Generation
}

// reviewSpare uses the reserved generation when the others need this node's vote. Until then the node stays silent,
// because a member that cannot write would hold them up.
func (m *Machine) reviewSpare(now time.Duration) {
	if m.generationReserved() || m.durable().SpareGeneration != m.p.Generation {
		return
	}
	if m.voteNeeded(now) && enforced(R17Spare) {
		m.disk.spareInUse = m.p.Generation
		m.changed, m.stale = true, true
	}
}

// resumeSpare continues in the reserved generation if the last process had begun to use it.
func (m *Machine) resumeSpare(v *Volatile) {
	if v.Generation != m.p.SpareGeneration || v.Generation <= m.p.Generation {
		return
	}
	m.p.Generation = v.Generation
	m.persist = true
	if m.disk != nil {
		m.disk.spareInUse = v.Generation
	}
}
