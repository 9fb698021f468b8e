package lifecycle

import "slices"

// Hurried reports whether a stop must not wait for applications to prepare: the node has to stop everything by a deadline, or a
// resource of the group has failed, so that clients may be without service.
func (m *Machine) Hurried() bool {
	return m.burn != nil || slices.ContainsFunc(m.resources, func(r *resource) bool { return r.Failed || r.doomed || r.Unmet != "" || r.paused() })
}
