package roles

import (
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/pkg/model"
)

const leftoverHint = "; the annotation " + v1alpha1.ForcePromotionAnnotation + " is ignored, because it was set before the agent started: " +
	"remove it, and repeat the request"

// version names the state that an operator's request refers to: the record, and whether the data that it describes is gone.
// A node that has lost its record may fetch one that it has had before, so an unmarked copy has a name for each generation (O43).
func (m *Machine) version() string {
	replica := m.store.Replica()
	version := replica.Head.Version.String()
	if !replica.Head.Version.IsZero() && replica.Synced == (model.Member{}) && enforced(ruleFetched) {
		version += fmt.Sprintf("-g%d", m.cluster.Self.Generation)
	}
	if m.stored.created() && m.state().Empty {
		return version + "-empty"
	}
	return version
}

// noteLeftover remembers a request that this agent did not see arrive. The node may have applied it, and have lost that knowledge in
// a reinstallation or by returning to a snapshot. Both restart the agent, and both can bring back the version that the request names.
func (m *Machine) noteLeftover(c *Config) {
	switch {
	case len(c.Peers) == 0: // not from the API
	case m.leftover == nil:
		m.leftover = new(c.Force)
	case *m.leftover != c.Force:
		m.leftover = &Force{}
	}
}

// ignoresRequest reports whether the request for this node is a leftover.
func (m *Machine) ignoresRequest() bool {
	return m.leftover != nil && m.leftover.Node == m.self && enforced(ruleLeftover)
}

// Consent returns the operator's request that is in effect, if any.
func (m *Machine) Consent() Force {
	if m.config.HostForce.Node != "" || m.ignoresRequest() {
		return m.config.HostForce
	}
	return m.config.Force
}

// asked reports whether an operator wants this node promoted from the state that version names.
func (m *Machine) asked(version string) bool {
	f := m.Consent()
	return f.Node == m.self && (f.Version == version || !enforced(ruleOnce))
}

// forced reports whether an operator has asked to promote this node from the record that it has (O43).
func (m *Machine) forced() bool { return m.asked(m.version()) || m.restoring() }

// restoring reports whether an operator wants a prepared restore to replace the instance's data.
func (m *Machine) restoring() bool {
	if m.requested() && m.request.restores {
		return true
	}
	r := m.state().Restore
	return r != nil && r.Phase == v1alpha1.RestorePrepared && m.asked(restore.Version(m.version(), r.ID))
}

// restoreStatus tells the operator's command when it may bring the group here.
func (m *Machine) restoreStatus() *v1alpha1.RestoreStatus {
	r := m.state().Restore
	if r == nil || r.Phase != v1alpha1.RestorePrepared || !m.restoring() {
		return r
	}
	return &v1alpha1.RestoreStatus{ID: r.ID, Phase: v1alpha1.RestoreConfirmed, Message: r.Message}
}
