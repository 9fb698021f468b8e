package roles

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/test/sim"
)

// live is a world whose views, votes, witness and exclusions come from the real membership code.
type live struct {
	*world
	real      *sim.World
	followers []*sim.Follower
	deposit   *protocol.Deposit
	// firewalled is a host without TCP connections, or nil.
	firewalled *host
}

type witnessOf struct {
	*live
	host *sim.Follower
}

func (s witnessOf) Stored() (*protocol.Deposit, bool) {
	if !s.host.HoldsWitness() {
		return nil, false
	}
	return s.deposit, true
}

func (s witnessOf) Store(d *protocol.Deposit) {
	s.real.After(2*tick, func() {
		if s.host.HoldsWitness() {
			s.deposit = d
		}
	})
}

// newLive returns a cluster whose first host is the primary. Its excluded hosts never fence themselves before they learn of it.
func newLive(o sim.Options) *live {
	o.ExcludeBlockers = true
	s := shape{nodes: o.Nodes, dynamic: !o.StaticVotes, witness: o.Witness, guarantee: resourcetype.GuaranteeSynchronous, zombies: true}
	l := &live{world: newWorld(o.Seed, s), real: sim.NewWorld(o)}
	l.followers, l.view, l.members = l.real.Follow(), model.ViewID{}, nil
	l.owner, l.epoch = l.hosts[0], 1
	for l.now < 5*time.Second {
		l.tick()
	}
	return l
}

func (l *live) linked(a, b *host) bool {
	return a != l.firewalled && b != l.firewalled && l.real.Reaches(a.id, b.id) && l.real.Reaches(b.id, a.id)
}

// follow gives a host the state of its real membership. A host whose agent does not run stands still, with its database.
func (l *live) follow(h *host, f *sim.Follower) {
	change, st := f.Next(), f.Status()
	if change.Rebooted {
		l.powerOff(h)
	}
	if h.up, h.failing = change.Runs, f.DiskFails(); !h.up {
		return
	}
	if st.Self != h.cluster.Self {
		l.boot(h)
	}
	if change.Restarted {
		l.restartAgent(h)
	}
	config, ids, links := Config{Run: true}, map[string]model.NodeID{}, map[model.NodeID]bool{}
	for _, o := range l.hosts {
		config.Peers, ids[o.name], links[o.id] = append(config.Peers, o.name), o.id, o == h || l.linked(h, o)
		l.cut[[2]model.NodeID{h.id, o.id}] = !links[o.id]
	}
	h.cluster = Cluster{IDs: ids, Cluster: protocol.ClusterOf(&st, f.Config()).After(h.cluster.Cluster)}
	h.cluster.Deposits = true
	h.machine.SetWitness(witnessOf{l, f})
	h.machine.Observe(h.cluster)
	h.machine.Configure(config)
	f.SetWait("record", h.machine.Wait())
	f.UpdateLinks(func() map[model.NodeID]bool { return links })
	l.noteView(&st)
}

func (l *live) noteView(st *membership.Status) {
	if st.Acting && st.View.ID.Number > l.view.Number {
		l.view, l.members = st.View.ID, map[*host]model.Generation{}
		for _, m := range st.View.Members {
			l.members[l.hosts[m.ID-1]] = m.Generation
		}
	}
}

func (l *live) tick() {
	if err := l.real.Run(l.now); err != nil {
		l.violate("%v", err)
	}
	for i, h := range l.hosts {
		l.follow(h, l.followers[i])
	}
	l.deliver(func(p packet) (bool, bool) { return l.linked(p.from, l.hosts[p.To-1]), false })
	l.step()
}

// pass lets time pass, with a policy that avoids failing disks.
func (l *live) pass(d time.Duration) {
	for end := l.now + d; l.now < end; l.tick() {
		if l.now%(5*tick) != 0 {
			continue
		}
		eligible := func(h *host) bool { return l.member(h) && !h.failing && h.machine.Status().Fit }
		serves := l.member(l.owner) && l.owner.role == online
		if fit := l.where(eligible); len(fit) > 0 && !serves && !eligible(l.owner) {
			l.assign(fit[0])
		}
	}
}

// awaitWrite requires that a new write is acknowledged within the limit.
func (l *live) awaitWrite(limit time.Duration) {
	before := l.writes
	for end := l.now + limit; l.lastAck <= before; l.pass(tick) {
		if l.now > end {
			l.violate("L2: no write for %v\n%s", limit, l.real.Describe())
			return
		}
	}
}

func TestStormOnRealMembership(t *testing.T) {
	t.Parallel()
	promotions := 0
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		l := newLive(sim.Options{Seed: seed, Nodes: 2 + int(seed%3), StaticVotes: seed/3%2 == 0, Witness: seed/6%3 != 0, Drift: true})
		if *traced {
			l.trace = t.Logf
		}
		l.real.FollowedStorm(30 * time.Second)
		for range 34 {
			if l.pass(time.Second); l.random.IntN(4) == 0 {
				l.assign(l.anyHost())
			}
		}
		l.real.Calm()
		if l.awaitWrite(30 * time.Second); l.violation != "" {
			t.Errorf("seed %d (%+v): %s", seed, l.shape, l.violation)
		}
		promotions += l.promotions
	}
	if promotions < 3*int(*seeds) {
		t.Errorf("only %d promotions", promotions)
	}
}

// With static votes, only the witness can tell the last primary that nothing has happened while it rebooted.
func TestLastOfTwoRebootsWithStaticVotes(t *testing.T) {
	for _, returning := range []model.NodeID{1, 2} {
		l := newLive(sim.Options{Nodes: 2, StaticVotes: true, Witness: true})
		l.real.Host(1).PowerOff()
		l.pass(6 * time.Second)
		l.real.Host(2).PowerOff()
		l.pass(time.Second)
		l.real.Host(returning).PowerOn()
		before := l.writes
		l.pass(10 * time.Second)
		if serves := l.lastAck > before; l.violation != "" || serves != (returning == 2) {
			t.Errorf("node %d alone: serves is %t; %s", returning, serves, l.violation)
		}
	}
}
