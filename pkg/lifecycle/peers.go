package lifecycle

import "slices"

// Peers returns those resources of a pool that start (OpOnline) or stop (any other op) together with the resource uid (O36). It
// leaves out those whose turn comes only after another member's, and those that wait for a missing precondition.
func (m *Machine) Peers(uid string, op Op, pool []string) []string {
	var members []*resource
	for _, r := range m.resources {
		if slices.Contains(pool, r.spec.UID) {
			members = append(members, r)
		}
	}
	var peers []string
	for _, r := range members {
		if r.spec.UID != uid && (op == OpOnline && m.startsWith(r, members) || op != OpOnline && m.stopsWith(r, members)) {
			peers = append(peers, r.spec.UID)
		}
	}
	return peers
}

func (m *Machine) startsWith(r *resource, members []*resource) bool {
	return r.verdict.wants && r.Unmet == "" &&
		!m.dependsOnAny(r, func(provider *resource) bool { return provider.Unmet != "" || slices.Contains(members, provider) })
}

func (m *Machine) stopsWith(r *resource, members []*resource) bool {
	return !r.verdict.keep && !slices.ContainsFunc(members, func(user *resource) bool {
		return user.Phase != PhaseIdle && m.dependsOnAny(user, func(provider *resource) bool { return provider == r })
	})
}

// dependsOnAny reports whether r depends, directly or not, on a resource that matches.
func (m *Machine) dependsOnAny(r *resource, match func(*resource) bool) bool {
	return slices.ContainsFunc(r.spec.DependsOn, func(d Dependency) bool {
		return slices.ContainsFunc(d.AnyOf, func(name string) bool {
			provider := m.named(name)
			return provider != nil && (match(provider) || m.dependsOnAny(provider, match))
		})
	})
}
