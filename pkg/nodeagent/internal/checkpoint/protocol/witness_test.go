package protocol

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/quorum"
	"github.com/quorate/quorate/test/sim"
)

// restartSecondAlone cuts the power of both nodes, replaces the second one's replica, and gives it the resource.
func (l *live) restartSecondAlone(replica Replica, data []byte) *world {
	l.real.Host(1).PowerOff()
	l.real.Host(2).PowerOff()
	second := l.hosts[1]
	second.stored, second.data = replica, data
	l.real.Host(2).PowerOn()
	l.pass(10 * time.Second)
	l.work(second)
	return l.world
}

// erasedReplica loses a replication record that had reached both nodes. The witness is slow, and still has the record
// that the first node saved alone.
func erasedReplica() *world {
	l := newLive(sim.Options{Nodes: 2, StaticVotes: true, Witness: true})
	l.real.Host(2).PowerOff()
	l.pass(5 * time.Second)
	l.work(l.hosts[0])
	l.writeDelay = time.Minute
	l.real.Host(2).PowerOn()
	l.pass(5 * time.Second)
	l.work(l.hosts[0])
	l.writers = ids(l.hosts)
	return l.restartSecondAlone(Replica{}, nil)
}

// revertedReplica puts back a replica from before a change of the vote record. It is as new as the deposit, because
// the later save reached both nodes and so was not deposited.
func revertedReplica() *world {
	l := newLive(sim.Options{Nodes: 2, StaticVotes: true, Witness: true})
	l.work(l.hosts[0])
	backup := *l.hosts[1]
	l.real.ChangeWitness(false, time.Millisecond)
	l.pass(10 * time.Second)
	l.work(l.hosts[0])
	return l.restartSecondAlone(backup.stored, backup.data)
}

func TestNodeThatWasNotInSyncWaits(t *testing.T) {
	for name, w := range map[string]*world{"erased": erasedReplica(), "reverted": revertedReplica()} {
		if w.violation != "" || !w.hosts[1].claiming {
			t.Errorf("%s: the node does not wait; %s", name, w.violation)
		}
	}
}

func TestDepositFollowsTheVoteRecord(t *testing.T) {
	l := newLive(sim.Options{Nodes: 2, StaticVotes: true, Witness: true})
	l.work(l.hosts[0])
	l.real.ChangeWitness(false, time.Millisecond)
	l.pass(10 * time.Second)
	second := l.hosts[1]
	l.restartSecondAlone(second.stored, second.data).wantRunning(t, second)
}

// The survivor learns of a third node, and fails soon after a save. The other node still relies on the deposit.
func TestThirdNodeEndsTheDeposit(t *testing.T) {
	for _, delay := range []time.Duration{200 * time.Millisecond, 400 * time.Millisecond, 5 * time.Second} {
		l := newLive(sim.Options{Nodes: 2, StaticVotes: true, Witness: true})
		l.writeDelay = 350 * time.Millisecond
		l.work(l.hosts[0])
		l.real.Host(1).PowerOff()
		l.pass(5 * time.Second)
		l.work(l.hosts[1])
		l.real.Host(2).SetNodes([]membership.NodeConfig{{ID: 1, Votes: 1}, {ID: 2, Votes: 1}, {ID: 3, Votes: 1}})
		l.change(l.hosts[1])
		l.pass(delay)
		l.real.Host(2).PowerOff()
		l.real.Host(1).PowerOn()
		l.pass(5 * time.Second)
		if l.work(l.hosts[0]); l.violation != "" {
			t.Errorf("power cut after %s: %s", delay, l.violation)
		}
	}
}

// steppedWitness stores what was last written when the test says so.
type steppedWitness struct{ stored, written *Deposit }

func (w *steppedWitness) Stored() (*Deposit, bool) { return w.stored, true }
func (w *steppedWitness) Store(d *Deposit)         { w.written = d }

func TestThirdNodeDuringTheFirstDeposit(t *testing.T) {
	witness := &steppedWitness{}
	m := New(&host{}, Replica{})
	m.SetWitness(witness)
	pair := []model.NodeID{1, 2}
	cluster := Cluster{
		Self: model.Member{ID: 1, Generation: 1}, View: model.ViewID{Number: 3, Coordinator: 1},
		Members: pair[:1], Nodes: pair, Deposits: true, Record: &quorum.Record{Number: 1, Voters: pair, Witness: 1},
	}
	for _, content := range []string{"of a pair", "of three"} {
		m.Observe(cluster)
		m.Adopt(1)
		if err := m.Save(0, content, []byte(content)); err != nil {
			t.Fatal(err)
		}
		cluster.Nodes = []model.NodeID{1, 2, 3}
	}
	for writes, want := range []bool{false, false, true} { // the deposit, then its removal
		if m.Tick(0); m.Safe() != want {
			t.Errorf("after %d writes, safe is %t", writes, !want)
		}
		witness.stored = witness.written
	}
}

func TestThirdNodeSavesBesideADeposit(t *testing.T) {
	old := &Deposit{Head: Head{Version: Version{View: 1, Epoch: 1, Seq: 1}}, Record: 1, Alone: true}
	witness := &steppedWitness{stored: old, written: old}
	machines := map[model.NodeID]*Machine{}
	for _, id := range []model.NodeID{2, 3} {
		machines[id] = New(&host{}, Replica{})
		machines[id].Observe(Cluster{
			Self: model.Member{ID: id, Generation: 1}, View: model.ViewID{Number: 3, Coordinator: 2}, Deposits: true,
			Members: []model.NodeID{2, 3}, Nodes: []model.NodeID{1, 2, 3},
			Record: &quorum.Record{Number: 1, Voters: []model.NodeID{1, 2}, Witness: 1},
		})
	}
	machines[2].SetWitness(witness)
	owner := machines[3]
	owner.Adopt(2)
	if err := owner.Save(0, "new", []byte("new")); err != nil {
		t.Fatal(err)
	}
	for writes, want := range []bool{false, true} {
		now := time.Duration(writes) * time.Second
		owner.Tick(now)
		for _, from := range []model.NodeID{3, 2, 3, 2} {
			for _, e := range machines[from].Outbox() {
				if err := machines[e.To].Receive(now, from, e.Message); err != nil {
					t.Fatal(err)
				}
			}
		}
		if owner.Safe() != want {
			t.Errorf("after %d writes to the witness, safe is %t", writes, !want)
		}
		witness.stored = witness.written
	}
}

// heldWitness is a witness that the node holds, and whose writes are immediate.
type heldWitness struct{ deposit *Deposit }

func (w *heldWitness) Stored() (*Deposit, bool) { return w.deposit, true }
func (w *heldWitness) Store(d *Deposit)         { w.deposit = d }

func TestDepositAsEvidence(t *testing.T) {
	const earlier, current = 1, 2 // numbers of vote records
	pair := []model.NodeID{1, 2}
	head := Head{Version: Version{View: 1, Epoch: 1, Seq: 1}, Writer: 2, Digest: "save"}
	inSync := Replica{Head: head, Record: current}
	outdated := Replica{Head: head, Record: earlier}
	shared := &Deposit{Head: head, Record: current}
	alone := &Deposit{Head: head, Record: current, Alone: true, Data: []byte("save")}
	for name, c := range map[string]struct {
		replica Replica
		deposit *Deposit
		writers []model.NodeID
		ready   bool
	}{
		"in sync":                        {replica: inSync, deposit: shared, ready: true},
		"no deposit":                     {replica: inSync},
		"replica of an earlier record":   {replica: outdated, deposit: shared},
		"both of an earlier record":      {replica: outdated, deposit: &Deposit{Head: head, Record: earlier}},
		"checkpoint without a replica":   {deposit: alone, ready: true},
		"replication record, in sync":    {replica: inSync, deposit: alone, writers: pair, ready: true},
		"replication record, no replica": {deposit: alone, writers: pair},
	} {
		t.Run(name, func(t *testing.T) {
			witness := &heldWitness{c.deposit}
			m := New(&host{}, c.replica)
			m.SetWitness(witness)
			m.Observe(Cluster{
				Self: model.Member{ID: 1, Generation: 2}, View: model.ViewID{Number: 3, Coordinator: 1},
				Members: pair[:1], Nodes: pair, Deposits: true,
				Record: &quorum.Record{Number: current, Voters: pair, Witness: 1},
			})
			m.Claim(0, 2)
			if witness.deposit != c.deposit {
				t.Error("a node that has just returned has replaced the deposit")
			}
			if d := m.Decide(SilentAfter, Hints{EverSaved: true, Writers: c.writers}); d.Ready != c.ready {
				t.Errorf("got %+v, want ready %t", d, c.ready)
			}
		})
	}
}
