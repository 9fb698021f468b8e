package protocol

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// SilentAfter is how long a new owner waits for members whose answers it does not need. They may hold a save that is newer than
// the last safe one.
const SilentAfter = time.Second

// claim is a new owner's search for the newest save.
type claim struct {
	epoch            model.Epoch
	since, nextQuery time.Duration
	replies          map[model.NodeID]Message
}

// Hints are what the API says about a checkpoint.
type Hints struct {
	// EverSaved is true if the resource's status records a save.
	EverSaved bool
	// Accept is the version that an operator accepts although a newer one may exist.
	Accept string
}

// Decision is the state of a claim.
type Decision struct {
	// Ready is true once the node owns the checkpoint. The caller then restores the files if Restore is set, and calls Save.
	Ready, Restore bool
	// Accepted is true if only the operator's consent made it ready.
	Accepted bool
	// Missing are the nodes that may hold a newer save.
	Missing []model.NodeID
}

// Claim begins the search for the newest save, before the resource starts at the epoch.
func (m *Machine) Claim(now time.Duration, epoch model.Epoch) {
	if m.session != nil && m.session.assigned == epoch && m.replica.Local {
		m.session.stopped = false
		return // a restart in place: no other node can have owned the resource since
	}
	m.session, m.claim = nil, &claim{epoch: epoch, since: now, replies: map[model.NodeID]Message{}}
	m.Tick(now)
}

// Decide ends the claim if the node has heard enough (O33).
func (m *Machine) Decide(now time.Duration, hints Hints) Decision {
	if m.claim == nil {
		return Decision{Ready: m.session != nil}
	}
	if !m.cluster.acting() {
		return Decision{}
	}
	head, patient := m.replica.Head, now-m.claim.since < SilentAfter
	silent := m.unheard(m.cluster.Members)
	if len(silent) > 0 && patient {
		return Decision{Missing: silent}
	}
	firstStart := head.Version.IsZero() && !hints.EverSaved && len(silent) == 0
	enough := (firstStart || m.vouched()) && !slices.Contains(silent, head.Writer) || !enforced(ruleEvidence)
	if !enough && hints.Accept != head.Version.String() {
		return Decision{Missing: m.unheard(m.cluster.Nodes)}
	}
	m.open(m.claim.epoch)
	return Decision{Ready: true, Accepted: !enough, Restore: !head.Version.IsZero() && (!m.replica.Local || !enforced(ruleLocal))}
}

// vouched reports whether the nodes that have answered hold every safe save.
func (m *Machine) vouched() bool {
	if needs, ok := m.cluster.vouch(&m.replica); ok && len(m.unheard(needs)) == 0 {
		return true
	}
	for _, reply := range m.claim.replies {
		if reply.Vouches && len(m.unheard(reply.Needs)) == 0 {
			return true
		}
	}
	return len(m.unheard(m.cluster.Nodes)) == 0
}

func (m *Machine) unheard(nodes []model.NodeID) []model.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(id model.NodeID) bool {
		_, heard := m.claim.replies[id]
		return heard || id == m.cluster.Self.ID
	})
}

func (m *Machine) query(now time.Duration) {
	if m.claim == nil || now < m.claim.nextQuery {
		return
	}
	m.claim.nextQuery = now + repeatAfter
	for _, id := range m.unheard(m.cluster.Members) {
		m.send(id, Message{Kind: Query, Nonce: int64(m.claim.since)})
	}
}

func (m *Machine) answer(to model.NodeID, query Message) error {
	reply := Message{Kind: Reply, Nonce: query.Nonce}
	reply.Needs, reply.Vouches = m.cluster.vouch(&m.replica)
	if head := m.replica.Head; head.Version.Compare(query.Head.Version) > 0 && head.Digest != query.Head.Digest {
		var err error
		if reply.Data, err = m.disk.Data(); err != nil {
			return fmt.Errorf("reading save %s: %w", head.Version, err)
		}
	}
	m.send(to, reply)
	return nil
}

// replied counts a reply once this node's replica is at least as new as the sender's.
func (m *Machine) replied(from model.NodeID, reply Message) error {
	if m.claim == nil || reply.Nonce != int64(m.claim.since) {
		return nil
	}
	err := m.accept(reply)
	if m.replica.Head.Version.Compare(reply.Head.Version) >= 0 {
		reply.Data = nil
		m.claim.replies[from] = reply
	}
	return err
}
