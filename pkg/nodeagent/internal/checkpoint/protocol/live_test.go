package protocol

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/test/sim"
)

// live is a world whose views, votes and witness come from the real membership code.
type live struct {
	*world
	real      *sim.World
	followers []*sim.Follower
	deposit   *Deposit
	// noRoom makes the witness store no content, and writeDelay is how long its writes take.
	noRoom     bool
	writeDelay time.Duration
}

type witnessOf struct {
	*live
	host *sim.Follower
}

func (s witnessOf) Stored() (*Deposit, bool) {
	if !s.host.HoldsWitness() {
		return nil, false
	}
	return s.deposit, true
}

func (s witnessOf) Store(d *Deposit) {
	if d != nil && s.noRoom {
		d.Data = nil
	}
	self := s.host.Status().Self
	s.real.After(s.writeDelay, func() {
		if s.host.HoldsWitness() && s.host.Status().Self == self {
			s.deposit = d
		}
	})
}

func newLive(o sim.Options) *live {
	l := &live{world: newWorld(o.Seed, o.Nodes, !o.StaticVotes, o.Witness), real: sim.NewWorld(o), writeDelay: 50 * time.Millisecond}
	l.followers, l.view, l.members = l.real.Follow(), model.ViewID{}, nil
	l.pass(3 * time.Second)
	return l
}

// follow gives a host the state of its real membership. A host whose agent does not run takes no steps.
func (l *live) follow(h *host, f *sim.Follower) {
	change, st := f.Next(), f.Status()
	if change.Rebooted || change.Runs && st.Self != h.cluster.Self {
		h.claiming, h.running = false, false
	}
	if h.up, h.full = change.Runs, f.DiskFails(); !h.up {
		return
	}
	if change.Restarted {
		h.machine, h.cluster, h.claiming, h.adopting = New(h, h.stored), Cluster{}, false, true
	}
	h.cluster = ClusterOf(&st, f.Config()).After(h.cluster)
	h.cluster.Deposits = true
	h.machine.SetWitness(witnessOf{l, f})
	h.machine.Observe(h.cluster)
	if h.adopting && st.Acting {
		h.adopt()
	}
	if st.Acting && st.View.ID.Number > l.view.Number {
		l.view, l.members = st.View.ID, map[model.NodeID]model.Generation{}
		for _, m := range st.View.Members {
			l.members[m.ID] = m.Generation
		}
	}
}

func (l *live) pass(d time.Duration) {
	for end := l.now + d; l.now < end; l.step() {
		if err := l.real.Run(l.now); err != nil {
			l.violate("%v", err)
		}
		for i, h := range l.hosts {
			if l.follow(h, l.followers[i]); h.up && h.running {
				l.save(h)
			}
		}
		l.deliverAll(func(p packet) bool { return l.real.Reaches(p.from, p.To) })
	}
}

// move gives the resource to a host, if all members can confirm that they have stopped it.
func (l *live) move(to *host) {
	for _, h := range l.hosts {
		if (h == to || l.members[h.id] != 0) && (!l.member(h) || h.cluster.View != l.view) {
			return
		}
	}
	for _, id := range l.memberIDs() {
		l.stop(l.hosts[id-1])
	}
	l.epoch++
	to.epoch, to.claiming = l.epoch, true
	to.machine.Claim(l.now, to.epoch)
}

func (l *live) work(h *host) {
	l.move(h)
	l.pass(time.Second)
	l.change(h)
	l.pass(time.Second)
}

func TestStormOnRealMembership(t *testing.T) {
	starts := 0
	for seed := *firstStorm; seed < *firstStorm+*seeds; seed++ {
		l := newLive(sim.Options{
			Seed: seed, Nodes: max(2, 1+int(seed%4)), StaticVotes: seed/4%2 == 0, Witness: seed/8%4 != 0, Drift: true,
			Blackout: time.Duration(seed%3) * 2 * time.Second,
		})
		l.noRoom = seed%5 == 0
		l.real.FollowedStorm(30 * time.Second)
		for range 340 {
			if l.change(l.anyHost()); l.random.IntN(5) == 0 {
				l.move(l.anyHost())
			}
			l.pass(100 * time.Millisecond)
		}
		l.real.Calm()
		l.pass(8 * time.Second)
		l.work(l.hosts[0])
		if l.wantRunning(t, l.hosts[0]); t.Failed() {
			t.Fatalf("seed %d", seed)
		}
		starts += l.starts
	}
	if starts < 5*int(*seeds) {
		t.Errorf("only %d starts in %d storms", starts, *seeds)
	}
}

// succession lets the second of two nodes save alone and die, and then starts the resource on the first, alone.
func succession(change func(*live)) *live {
	l := newLive(sim.Options{Nodes: 2, StaticVotes: true, Witness: true})
	l.work(l.hosts[0])
	change(l)
	l.real.Host(1).PowerOff()
	l.pass(5 * time.Second)
	l.work(l.hosts[1])
	l.real.Host(2).PowerOff()
	l.real.Host(1).PowerOn()
	l.pass(5 * time.Second)
	l.work(l.hosts[0])
	return l
}

func slowWitness() *world { return succession(func(l *live) { l.writeDelay = time.Minute }).world }
func fullWitness() *world { return succession(func(l *live) { l.noRoom = true }).world }

func TestEitherNodeStartsAlone(t *testing.T) {
	l := succession(func(*live) {})
	if l.wantRunning(t, l.hosts[0]); l.hosts[0].files != "seed of 1,1,2,3" {
		t.Errorf("the files are %q", l.hosts[0].files)
	}
	if w := fullWitness(); w.violation != "" || w.hosts[0].running {
		t.Errorf("the node must wait for a save that did not fit: %s", w.violation)
	}
	if w := slowWitness(); w.violation != "" {
		t.Error(w.violation)
	}
}
