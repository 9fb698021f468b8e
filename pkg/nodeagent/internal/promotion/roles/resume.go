package roles

import "github.com/quorate/quorate/pkg/model"

// Attempt identifies a running Promote call of the type. The caller keeps it until the host reboots, so that the next agent can
// continue a promotion that takes long, such as one that includes a crash recovery.
type Attempt struct {
	Node  model.Member `json:"node"`
	Epoch model.Epoch  `json:"epoch"`
	// Digest is that of the node's replication record.
	Digest string `json:"digest"`
	Forced bool   `json:"forced,omitempty"`
}

// Attempt returns the zero value unless the type's Promote runs. A promotion that applies a restore cannot be continued, because
// only this agent knows that the restore is prepared.
func (m *Machine) Attempt() Attempt {
	inCall := m.phase == promoting && m.calls.running != nil && m.calls.running.Method == CallPromote
	if !inCall || m.request.restores {
		return Attempt{}
	}
	return Attempt{Node: m.cluster.Self, Epoch: m.epoch, Digest: m.storedDigest, Forced: m.request.forced}
}

// Resume repeats the Promote call of an earlier agent, without the Reconcile that would demote the instance. It returns false
// and changes nothing if that is not possible.
//
// The earlier agent made the call only after its takeover was safely recorded (O42). In the same generation and epoch, no other
// node can have owned the resource since, and the digest shows that this node has not changed the record either.
func (m *Machine) Resume(earlier Attempt, epoch model.Epoch) bool {
	sameOwner := earlier.Node == m.cluster.Self && earlier.Epoch == epoch
	sameRecord := m.stored != nil && !m.unreadable() && earlier.Digest == m.storedDigest
	if m.phase != held || !sameOwner || !sameRecord || m.Adopt(epoch) != nil {
		return false
	}
	m.phase = promoting
	m.request = request{forced: earlier.Forced}
	return true
}
