package lifecycle

import (
	"slices"

	"github.com/quorate/quorate/pkg/model"
)

// UnfencedHost is a lost host that may still run resources which no disk or address fences (O66). An edit can give such
// a resource any name and group, so the host blocks every resource that is not known to be another one.
type UnfencedHost struct {
	Owner model.Owner `json:"owner"`
	// Suspects are the fingerprints of those resources.
	Suspects []string `json:"suspects,omitempty"`
	// Exempt has the fingerprints, by UID, of the other resources that existed when the host was lost.
	Exempt map[string]string `json:"exempt,omitempty"`
}

// Blocks reports whether a resource needs proof against the host, whatever its group's assignment says.
func (h UnfencedHost) Blocks(uid, fingerprint string) bool {
	original, exempt := h.Exempt[uid]
	becameSuspect := fingerprint != original && slices.Contains(h.Suspects, fingerprint)
	return !exempt || becameSuspect
}

// blockingHost returns the name of a host that keeps the resource from starting, or "". It schedules the next check.
func (m *Machine) blockingHost(r *resource) string {
	for _, h := range m.facts.Unfenced {
		if !h.Blocks(r.spec.UID, r.spec.Fingerprint) {
			continue
		}
		if _, due := m.facts.proveOwner(claim{kind: KindProcess}, h.Owner); due > m.now {
			m.at(due)
			return h.Owner.Node
		}
	}
	return ""
}
