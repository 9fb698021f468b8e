package cluster

import (
	"testing"
	"time"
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
