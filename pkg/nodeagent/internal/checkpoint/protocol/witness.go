package protocol

import (
	"slices"

	"github.com/quorate/quorate/pkg/model"
)

// Rule O48: in a cluster of two nodes with static votes, either node has quorum with the witness alone. The witness then stands in for
// the absent node. Every safe save was made either with both nodes in the view, and is on both, or by one alone, and is on the witness.

// Deposit is what the witness stores about one checkpoint.
type Deposit struct {
	Head Head `json:"head"`
	// Record is the number of the vote record under which it was written.
	Record uint64 `json:"record"`
	// Alone is true until both nodes have been in a view with a newer save.
	Alone bool `json:"alone,omitempty"`
	// Data is the content. It is missing unless Alone is true and the witness has room for it.
	Data []byte `json:"data,omitempty"`
}

// Witness stores the deposit of one checkpoint.
type Witness interface {
	// Stored returns what is durably on the witness, which may be nil. held is false unless this node holds the witness and has read it.
	Stored() (d *Deposit, held bool)
	// Store begins to replace the deposit, unless that has a newer save. nil removes it.
	Store(d *Deposit)
}

// SetWitness lets the machine use the witness.
func (m *Machine) SetWitness(w Witness) { m.witness = w }

func (m *Machine) deposited() (d *Deposit, held bool) {
	if m.witness == nil || !m.cluster.acting() {
		return nil, false
	}
	return m.witness.Stored()
}

// pair reports whether O48 applies.
func (c *Cluster) pair() bool {
	return c.votesAsPair() && len(c.Nodes) == 2
}

func (c *Cluster) votesAsPair() bool {
	return c.acting() && !c.DynamicVotes && len(c.Record.Voters) == 2 && c.Record.WitnessCounts()
}

// awaitsRemoval reports whether a deposit that is no longer kept current could mislead the other voter. While that one
// is absent, it may not know of a third node, and would start from the deposit. Dynamic votes need no such wait,
// because a save is then safe only on all voters.
func (m *Machine) awaitsRemoval() bool {
	c := &m.cluster
	if m.witness == nil || !c.votesAsPair() || !c.Record.HasVoter(c.Self.ID) {
		return false
	}
	absent := func(id model.NodeID) bool { return !slices.Contains(c.Members, id) }
	d, held := m.deposited()
	mayExist := d != nil || m.firstDepositIn == c.View || !held && c.Deposits
	return mayExist && slices.ContainsFunc(c.Record.Voters, absent)
}

// withholdsAck removes an outdated deposit, and reports whether it is still there. An owner that does not hold the
// witness cannot see the deposit, so the holder's acknowledgement must wait instead. The owner repeats its offer.
func (m *Machine) withholdsAck() bool {
	if m.cluster.pair() || !m.awaitsRemoval() {
		return false
	}
	m.deposit()
	return true
}

// usesWitness reports whether the node must keep the deposit current. It must once there is one, even before it has seen the
// functional level, because the other node relies on it.
func (m *Machine) usesWitness() bool {
	d, _ := m.deposited()
	return m.witness != nil && m.cluster.pair() && (m.cluster.Deposits || d != nil)
}

// AwaitsWitness reports whether the node is alone, and the witness lacks its newest save or has an outdated deposit.
func (m *Machine) AwaitsWitness() bool {
	if !m.cluster.pair() {
		return m.hasSaved() && m.awaitsRemoval()
	}
	if !m.hasSaved() || !m.usesWitness() || len(m.cluster.Members) > 1 || !enforced(ruleDeposit) {
		return false
	}
	d, _ := m.deposited()
	return d == nil || d.Head != m.replica.Head
}

// deposit keeps the witness up to date while this node holds it. Only a replica with every safe save may be deposited.
func (m *Machine) deposit() {
	stored, held := m.deposited()
	if stored != nil {
		m.firstDepositIn = model.ViewID{}
	}
	if !m.cluster.pair() {
		m.DropDeposit()
	}
	complete := m.replica.Synced == m.cluster.Self || m.hasSaved()
	if !held || !m.usesWitness() || !complete || m.replica.Head.Version.IsZero() {
		return
	}
	next := &Deposit{Head: m.replica.Head, Record: m.cluster.Record.Number, Alone: len(m.cluster.Members) == 1}
	if stored.standsFor(next) {
		return
	}
	if next.Alone {
		next.Data, _ = m.disk.Data() // without the content, the other node waits for this one
	}
	if stored == nil {
		m.firstDepositIn = m.cluster.View
	}
	m.witness.Store(next)
}

// DropDeposit removes the deposit, if this node holds the witness.
func (m *Machine) DropDeposit() {
	if d, _ := m.deposited(); d != nil {
		m.witness.Store(nil)
	}
}

// standsFor reports whether a deposit need not be replaced. Saves that reach both nodes cause no writes to the witness.
func (d *Deposit) standsFor(next *Deposit) bool {
	if d == nil || d.Record != next.Record {
		return false
	}
	return !d.Alone && !next.Alone || d.Alone && d.Head == next.Head
}

// withdraw takes a newer save from the witness, and reports whether the replica then has every safe save.
func (m *Machine) withdraw(strict bool) bool {
	d, _ := m.deposited()
	if d == nil || !m.cluster.pair() || len(m.cluster.Members) > 1 || d.Record != m.cluster.Record.Number {
		return false
	}
	if m.accept(Message{Head: d.Head, Data: d.Data}) != nil {
		return false
	}
	// A replica that was never in sync under this record may lack saves that reached both nodes, unless the deposit is the last save.
	hasSharedSaves := m.replica.Record == d.Record || d.Alone && !strict || !enforced(ruleInSync)
	hasDeposit := m.replica.Head.Version.Compare(d.Head.Version) >= 0 || !enforced(ruleContent)
	return hasSharedSaves && hasDeposit
}
