package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// member returns the node's member of the LoadBalanced group as the API server has it; the zero value if there is none.
func (s *stage) member(n *node) model.GroupMember {
	for _, m := range snapshot.Members(s.api.group(balancedGroup)) {
		if m.Node == n.name {
			return m
		}
	}
	return model.GroupMember{}
}

// restoreAndDrain restores the backup during a session that journals a request about g0. It then has the manager withdraw the first
// node's member, and returns the epoch of that withdrawal.
func (s *stage) restoreAndDrain() model.Epoch {
	first := s.nodes[0]
	s.pass(2 * time.Second) // the hosts update their copies
	restore(s.Cluster, Fault{For: 3 * time.Second})
	s.askOnHost(Fault{Node: int(first.id)}, autonomy.Ask{Verb: replica.VerbOnline, Name: "g0"})
	s.await("a session", func() bool { return first.kept() != nil && first.kept().Pending })
	s.pass(2 * time.Second)
	availability(s.Cluster, Fault{Node: int(first.id), For: 10 * time.Second}, v1alpha1.AvailabilityDrained)
	s.await("the withdrawal", func() bool { return s.member(first).Withdrawn })
	return s.member(first).Epoch
}

// A restore erases a member's epoch while a session's copy still has it. The manager may use that epoch again only if no running
// host has started it (S5).
func TestErasedMemberEpoch(t *testing.T) {
	layout := Layout{nodes: 3, autonomy: true, balanced: true, groups: bareProcess}
	loseLastNode := func(s *stage, outage time.Duration) *node {
		last := s.nodes[2]
		s.moveTo(s.nodes[1])
		s.pass(time.Second)
		s.api.takeBackup()
		powerOut(s.Cluster, Fault{Node: int(last.id), For: outage})
		s.await("the lost member's withdrawal", func() bool { return s.member(last).Withdrawn })
		return last
	}
	t.Run("never started", scenario{layout: layout, script: func(s *stage) {
		erased := s.member(loseLastNode(s, time.Hour)).Epoch
		if got := s.restoreAndDrain(); got != erased {
			s.must(fmt.Errorf("script: the manager used epoch %d, so the reuse of epoch %d was not tested", got, erased))
		}
	}}.test)
	t.Run("running", scenario{layout: layout, script: func(s *stage) {
		last := loseLastNode(s, 2*time.Second)
		s.await("the member's return", func() bool { return last.runs(balancedGroup+"-app") != nil })
		erased := s.member(last).Epoch
		if got := s.restoreAndDrain(); got <= erased {
			s.Fail("S5: the manager used epoch %d while %s runs epoch %d", got, last.name, erased)
		}
	}}.test)
}
