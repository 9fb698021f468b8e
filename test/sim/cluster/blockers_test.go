package cluster

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
)

// watchGenerations returns a function that reports whether a node has ended its generation since this call.
func (s *stage) watchGenerations() func(*node) bool {
	view := s.nodes[0].host.Status().View
	return func(n *node) bool { return !view.HasMember(n.host.Status().Self) }
}

// blockedBy loses the owner of g0 while another host has a lasting fault. The hosts decide, unless the fault is that host's API access.
func blockedBy(kind string, sick int) scenario {
	withoutAPI := kind != "apicut"
	return scenario{layout: Layout{nodes: 5, autonomy: withoutAPI, groups: bareProcess}, script: func(s *stage) {
		hasLeft := s.watchGenerations()
		s.api.setDown(withoutAPI)
		s.pass(3 * time.Second)
		s.fire(Fault{Kind: kind, Node: sick, For: lasting})
		s.pass(10 * time.Second)
		if hasLeft(s.nodes[sick-1]) {
			s.Fail("R17: a host that blocked nobody has left")
		}
		managersDie(s.Cluster, Fault{For: time.Second}) // the next leader calls the roll
		powerOut(s.Cluster, Fault{Node: 5, For: lasting})
		if !withoutAPI {
			s.pass(8 * time.Second)
		}
		s.must(s.servesDespite(s.nodes[sick-1], exploreLimit))
		for i, n := range s.nodes[:4] {
			if left := hasLeft(n); left != (i == sick-1) {
				s.Fail("R17: %s has left: %t", n.name, left)
			}
		}
		s.Calm()
		s.awaitView(s.nodes...)
	}}
}

func TestBlockerIsExcluded(t *testing.T) {
	for _, kind := range []string{"fulldisk", "tcp", "apicut"} {
		t.Run(kind+" on the coordinator", blockedBy(kind, 1).test)
		t.Run(kind+" on a member", blockedBy(kind, 2).test)
	}
}

// holdUpCheckpoint has all agents report that they wait for a node, as they do when its disk has no room for a save.
// The node names itself too, which keeps it excluded. The simulation has no checkpoints of its own.
func (s *stage) holdUpCheckpoint(full *node) (repair func()) {
	repaired := false
	var report func()
	report = func() {
		if repaired {
			return
		}
		for _, n := range s.nodes {
			if n.host.On() {
				n.host.SetWait("checkpoint", membership.Wait{For: []model.NodeID{full.id}})
			}
		}
		s.After(membership.WaitExpiry/2, report)
	}
	report()
	return func() { repaired = true }
}

// excludedVoter loses the owner while node 2 is excluded. Votes are static, so node 1 has quorum only with node 2.
var excludedVoter = scenario{layout: Layout{nodes: 3, witness: true, groups: bareProcess}, script: func(s *stage) {
	repair := s.holdUpCheckpoint(s.n(2))
	defer repair()
	s.awaitView(s.n(1), s.n(3))
	for range 20 {
		s.pass(time.Second)
		s.require(s.n(2).host.Status().Excluded, "R17", "a host with a full disk is back before its vote is needed")
	}
	s.inject("powerout", s.n(3))
	s.must(s.servesDespite(s.n(3), stepLimit))
}}

func TestExcludedVoterReturns(t *testing.T) { excludedVoter.test(t) }

// voterWithoutDisk is excludedVoter with a state disk that cannot store the next generation.
func voterWithoutDisk(kind string) scenario {
	return scenario{layout: excludedVoter.layout, script: func(s *stage) {
		voter := s.n(2)
		s.inject(kind, voter)
		excludedVoter.script(s)
		announced := voter.host.Status().Self.Generation
		crash(s.Cluster, Fault{Node: 2, For: quickRestart}, false)
		s.keepsServing(3*time.Second, "g0")
		s.inject("powerout", voter)
		s.powerOn(voter)
		s.require(voter.host.Status().Self.Generation > announced, "O3", "a reboot reuses the reserved generation")
	}}
}

func TestExcludedVoterReturnsWithoutItsDisk(t *testing.T) {
	for _, kind := range []string{"fulldisk", "hungdisk"} {
		t.Run(kind, voterWithoutDisk(kind).test)
	}
}

// The journal on a full disk can never be cleared, so it would keep the manager from deciding long after the outage.
func TestBystanderWithFullDisk(t *testing.T) {
	scenario{layout: autonomous(5), script: func(s *stage) {
		apiDown(s.Cluster, Fault{For: 4 * time.Second})
		s.pass(3 * time.Second)
		s.fire(Fault{Kind: "fulldisk", Node: 2, For: lasting})
		s.pass(10 * time.Second)
		powerOut(s.Cluster, Fault{Node: 5, For: lasting})
		s.must(s.servesDespite(s.nodes[1], exploreLimit))
	}}.test(t)
}

// No exclusion helps if all hosts have the fault, so none may stop its groups.
func TestNoExclusionWithoutAHealthyQuorum(t *testing.T) {
	for _, kind := range []string{"fulldisk", "tcp"} {
		t.Run(kind, scenario{layout: autonomous(5), script: func(s *stage) {
			hasLeft := s.watchGenerations()
			s.api.setDown(true)
			s.pass(3 * time.Second)
			s.onAllHosts(Fault{For: lasting}, kinds[kind].do)
			powerOut(s.Cluster, Fault{Node: 5, For: lasting})
			s.pass(20 * time.Second)
			for _, n := range s.nodes[:4] {
				if hasLeft(n) {
					s.Fail("R17: %s has left", n.name)
				}
			}
		}}.test)
	}
}
