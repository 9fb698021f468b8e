package protocol

import (
	"fmt"
	"maps"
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
	stalled          map[model.NodeID]bool
	// again are the nodes whose answers were not good enough.
	again []model.NodeID
}

// Hints are what the API says about a checkpoint.
type Hints struct {
	// EverSaved is true if the resource's status records a save.
	EverSaved bool
	// Expected is true if a save is known to have existed, so that finding none is a loss and not a first start.
	Expected bool
	// Accept is the version that an operator accepts although a newer one may exist.
	Accept string
	// Writers, if set, are all nodes that may have written a save. The claim then trusts neither a forced quorum nor the list of
	// the cluster's nodes. It trusts a writer without a marked replica only if that writer is empty and not in Keepers (O42).
	Writers []model.NodeID
	// Keepers are the writers that are known to have had a replica or data.
	Keepers []model.NodeID
	// Elected is true if there is no save, and the writers' data is no reason to wait: they only have to answer.
	Elected bool
}

// Decision is the state of a claim.
type Decision struct {
	// Ready is true once the node owns the checkpoint. The caller then restores the files if Restore is set, and calls Save.
	Ready, Restore bool
	// Accepted is true if only the operator's consent made it ready.
	Accepted bool
	// Missing are the nodes that may hold a newer save.
	Missing []model.NodeID
	// Lost is true if all nodes have answered, and none has the expected save.
	Lost bool
}

// Claim begins the search for the newest save, before the resource starts at the epoch.
func (m *Machine) Claim(now time.Duration, epoch model.Epoch) {
	if m.session != nil && m.session.assigned == epoch && m.replica.Local {
		m.session.stopped = false
		return // a restart in place: no other node can have owned the resource since
	}
	m.session, m.claim = nil, &claim{epoch: epoch, since: now, replies: map[model.NodeID]Message{}, stalled: map[model.NodeID]bool{}}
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
	witnessed := m.withdraw(len(hints.Writers) > 0)
	head, patient := m.replica.Head, m.Patient(now)
	silent := m.unheard(m.cluster.Members)
	if len(silent) > 0 && patient {
		return Decision{Missing: silent}
	}
	finalSaveDue := slices.Contains(silent, head.Writer) && !m.claim.stalled[head.Writer]
	found, missing := m.evidence(&hints, silent)
	absent := hints.Expected && head.Version.IsZero()
	enough := (found || witnessed) && !finalSaveDue && !absent || !enforced(ruleEvidence)
	if !enough && hints.Accept != head.Version.String() {
		return Decision{Missing: missing, Lost: absent && len(missing) == 0}
	}
	m.open(m.claim.epoch)
	return Decision{Ready: true, Accepted: !enough, Restore: !head.Version.IsZero() && (!m.replica.Local || !enforced(ruleLocal))}
}

// evidence reports whether the answers show that the node has the newest safe save, and which nodes may hide a newer one.
func (m *Machine) evidence(hints *Hints, silent []model.NodeID) (found bool, missing []model.NodeID) {
	head := m.replica.Head
	if len(hints.Writers) > 0 {
		missing = m.lacking(hints.Writers, hints.accounted)
		m.claim.again = missing
		return len(missing) == 0 || m.vouched(true) && !m.forcedSince(head), missing
	}
	firstStart := head.Version.IsZero() && !hints.EverSaved && len(silent) == 0
	missing = m.unheard(m.cluster.Nodes)
	return firstStart || m.vouched(false) || len(missing) == 0, missing
}

// Patient reports whether a claim still waits for members that it may not need.
func (m *Machine) Patient(now time.Duration) bool {
	return m.claim != nil && now-m.claim.since < SilentAfter
}

// Silent returns the members that have not answered the claim.
func (m *Machine) Silent() []model.NodeID {
	if m.claim == nil {
		return nil
	}
	return m.unheard(m.cluster.Members)
}

// vouched reports whether the nodes that have answered hold every safe save. If strict, a node counts only if its replica is marked.
func (m *Machine) vouched(strict bool) bool {
	counts := func(_ model.NodeID, reply Message) bool { return reply.Marked || !strict }
	newest := m.newestRecord()
	proves := func(reply Message) bool {
		// A node that relies on having acted under its old record must first have stored the newest one.
		current := len(reply.Needs) == 0 || reply.Record == newest || !enforced(ruleStale)
		return reply.Vouches && current && len(m.lacking(reply.Needs, counts)) == 0
	}
	return proves(m.reply()) || slices.ContainsFunc(slices.Collect(maps.Values(m.claim.replies)), proves)
}

// lacking returns the nodes that have not answered, or whose answer is not good enough.
func (m *Machine) lacking(nodes []model.NodeID, good func(model.NodeID, Message) bool) []model.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(id model.NodeID) bool {
		reply, heard := m.claim.replies[id]
		if id == m.cluster.Self.ID {
			reply, heard = m.reply(), true
		}
		return heard && good(id, reply)
	})
}

// accounted reports whether a writer's answer shows that it hides no newer save (O42).
func (h *Hints) accounted(id model.NodeID, reply Message) bool {
	return reply.Marked || h.Elected || reply.Empty && !slices.Contains(h.Keepers, id)
}

// forcedSince reports whether the votes are forced, and the save is older than they are.
func (m *Machine) forcedSince(head Head) bool {
	return m.cluster.Record.Forced && head.Version.View < m.cluster.Record.Number
}

// newestRecord returns the number of the newest vote record that this node or one that has answered has.
func (m *Machine) newestRecord() uint64 {
	newest := m.cluster.Record.Number
	for _, reply := range m.claim.replies {
		newest = max(newest, reply.Record)
	}
	return newest
}

func (m *Machine) unheard(nodes []model.NodeID) []model.NodeID {
	return m.lacking(nodes, func(model.NodeID, Message) bool { return true })
}

func (m *Machine) query(now time.Duration) {
	if m.claim == nil || now < m.claim.nextQuery {
		return
	}
	m.claim.nextQuery = now + repeatAfter
	newest := m.newestRecord()
	for _, id := range m.cluster.Members {
		mayChange := m.claim.replies[id].Record < newest || slices.Contains(m.claim.again, id) // also if it has not answered
		if id != m.cluster.Self.ID && mayChange {
			m.send(id, Message{Kind: Query, Nonce: int64(m.claim.since)})
		}
	}
}

// reply returns what this node can say about its replica.
func (m *Machine) reply() Message {
	reply := Message{Kind: Reply, Record: m.cluster.Record.Number, Marked: m.replica.Synced != model.Member{}, Empty: m.empty}
	reply.Needs, reply.Vouches = m.cluster.vouch(&m.replica)
	return reply
}

func (m *Machine) answer(to model.NodeID, query Message) error {
	reply := m.reply()
	reply.Nonce = query.Nonce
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
