package lifecycle

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// inapplicableRetry is how often an alternative that does not apply is tried, in case the host has gained what it lacked.
const inapplicableRetry = time.Minute

// neverOnline reports whether the resource has not been online on any node. Its failure is then more likely a mistake in its
// spec than a fault of this host, so it is no reason to interrupt the rest of the group.
func (r *resource) neverOnline() bool { return r.spec.NeverOnline && !r.WasOnline }

// serves reports whether a failover would interrupt an established service of the group. Addresses and disks come online first
// in every new group, so an address counts only after a while.
func (m *Machine) serves() bool {
	return slices.ContainsFunc(m.resources, func(r *resource) bool {
		establishedProcess := r.spec.Kind == KindProcess && !r.neverOnline()
		establishedAddress := r.spec.Kind == KindAddress && m.wasStable(r)
		return r.verdict.wants && (establishedProcess || establishedAddress)
	})
}

// failedAsExpected reports whether the failure only confirms that this node lacks what the resource needs. The start is attempted
// all the same, because a host may be on a network that its Node does not list. A disk must always be reserved (O12).
func (r *resource) failedAsExpected(f failure) bool {
	otherCause := r.spec.Kind == KindAddress && f.unmet != model.PreconditionNetwork
	return r.spec.Unsupported && !r.WasOnline && r.spec.Kind != KindDisk && !otherCause
}

// inapplicable reports whether the resource cannot run on this node, and everything that depends on it has another alternative.
func (m *Machine) inapplicable(r *resource) bool {
	if !r.Unavailable || !r.spec.Unsupported || !r.spec.Online {
		return false
	}
	applies := func(name string) bool {
		other := m.named(name)
		return other != nil && other.spec.Online && !other.Unavailable
	}
	isAlternative := false
	for _, user := range m.resources {
		for _, d := range user.spec.DependsOn {
			if !slices.Contains(d.AnyOf, r.spec.Name) {
				continue
			}
			if !slices.ContainsFunc(d.AnyOf, applies) {
				return false
			}
			isAlternative = true
		}
	}
	return isAlternative
}
