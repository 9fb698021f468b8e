package cluster

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

func handOverScenario(groups []groupShape, script func(*stage)) scenario {
	return scenario{layout: Layout{nodes: 3, groups: groups}, script: script}
}

// beginMove requests a move from node 3, whose stops are slow, and returns when the manager has decided.
func (s *stage) beginMove(to *node) {
	s.n(3).slowStops = true
	s.requestMove(to)
	s.await("the withdrawal", func() bool { return s.assignment().Node == "" })
}

var handOvers = map[string]scenario{
	"without the API": handOverScenario(withDisk, func(s *stage) {
		s.beginMove(s.n(2))
		s.awaitOperation(s.n(3))
		apiDown(s.Cluster, Fault{For: lasting})
		s.pass(5 * time.Second)
		s.require(s.n(2).runs("g0-app") != nil, "O49", "the move needs the API server after the decision")
	}),
	"late successor": handOverScenario(bareProcess, func(s *stage) {
		s.n(2).cache.lag = 600 * time.Millisecond
		s.requestMove(s.n(2))
		s.pass(500 * time.Millisecond)
		s.require(s.n(3).runs("g0-app") != nil, "O49", "the owner stops before the successor is ready")
		s.awaitOnline(s.n(2))
	}),
	"late connection": handOverScenario(bareProcess, func(s *stage) {
		s.n(3).dialing = true
		s.requestMove(s.n(2))
		s.pass(500 * time.Millisecond)
		s.require(s.n(3).runs("g0-app") != nil, "O49", "the owner stops before it can send the release")
		s.n(3).dialing = false
		s.awaitOnline(s.n(2))
	}),
	"slow stop": handOverScenario(bareProcess, func(s *stage) {
		s.beginMove(s.n(2))
		s.awaitOnline(s.n(2))
	}),
	"blocked mesh": handOverScenario(withDisk, func(s *stage) {
		s.n(2).meshBlocked = true
		s.moveTo(s.n(2))
	}),
	"successor without the API": handOverScenario(withDisk, func(s *stage) {
		s.stallWatches(s.n(2))
		s.beginMove(s.n(2))
		s.inject("apicut", s.n(2))
		s.keepsServing(stepLimit, "g0")
		s.awaitAssigned(s.n(3))
	}),
	"repeated release": handOverScenario(bareProcess, func(s *stage) {
		s.moveTo(s.n(2))
		release := s.n(3).lastHandOver
		s.pass(time.Second)
		s.moveTo(s.n(3))
		s.pass(time.Second)
		s.stallWatches(s.n(3))
		s.beginMove(s.n(2))
		s.pass(100 * time.Millisecond)
		s.n(2).agent.after(0, func() { s.n(2).agent.Groups.ReceiveHandOver(3, "", release) })
		s.pass(time.Second)
	}),
	"successor dead before the request": handOverScenario(withDisk, func(s *stage) {
		before := s.n(3).runs("g0-app")
		s.lose(s.n(2))
		s.requestMove(s.n(2))
		s.await("the withdrawal", func() bool { return s.assignment().Node == "" })
		s.pass(5 * time.Second)
		s.require(s.n(3).runs("g0-app") == before, "O49", "a move to a dead host has stopped the group")
		s.awaitAssigned(s.n(3))
	}),
	"former owner lost": handOverScenario(bareProcess, func(s *stage) {
		s.stallWatches(s.n(3))
		s.beginMove(s.n(2))
		s.pass(100 * time.Millisecond)
		s.stallWatches(s.n(2))
		s.lose(s.n(3))
		s.pass(3 * time.Second)
	}),
	"assigned after the former owner's loss": handOverScenario(bareProcess, func(s *stage) {
		s.stallWatches(s.n(3))
		s.beginMove(s.n(2))
		s.lose(s.n(3))
		s.awaitOnline(s.n(2))
	}),
	// Only the lost successor knows that it has used the reserved epoch.
	"reservation erased by a restore": handOverScenario(bareProcess, func(s *stage) {
		s.api.takeBackup()
		backedUp := s.assignment().Epoch
		s.beginMove(s.n(2))
		reserved := s.assignment().Epoch + 1
		managersDie(s.Cluster, Fault{For: 8 * time.Second})
		s.awaitOnline(s.n(2))
		s.inject("powerout", s.n(2))
		restore(s.Cluster, Fault{For: time.Millisecond})
		s.await("a new epoch", func() bool { return s.assignment().Epoch > backedUp })
		s.require(s.assignment().Epoch > reserved, "O49", "the reserved epoch is used again")
	}),
	"successor lost before the release": handOverScenario(bareProcess, func(s *stage) {
		s.stallWatches(s.n(3))
		s.beginMove(s.n(2))
		change(s.api, ref{"Node", "n3"}, func(n *v1alpha1.Node) { // the group may not stay there
			n.Spec.Availability = v1alpha1.AvailabilityDrained
			n.Spec.ForceDrain = true
		})
		s.lose(s.n(2))
		s.pass(5 * time.Second)
		s.inject("apicut", s.n(3)) // the owner can no longer decline, so policy cancels
		s.pass(5 * time.Second)
	}),
	"successor lost after its start": handOverScenario(bareProcess, func(s *stage) {
		s.n(2).writesRefused, s.n(3).writesRefused = true, true
		s.moveTo(s.n(2))
		s.lose(s.n(2))
		s.await("the cancellation", func() bool { return s.assignment().Epoch > 2 })
		s.n(3).writesRefused = false
		s.pass(5 * time.Second)
	}),
	// The group moves again while its second owner still waits for the first one's deadline (O2).
	"earlier owner lost": handOverScenario(bareProcess, func(s *stage) {
		s.lose(s.n(3))
		s.awaitAssigned(s.n(2))
		s.moveTo(s.n(1))
	}),
	// A restore brings back the hand-over of a deleted group, while a third node runs the group's replacement. The
	// deletion skipped the finalizer, so the successor has seen no later epoch and would accept the reserved one again.
	"restored withdrawal": handOverScenario(bareProcess, func(s *stage) {
		s.beginMove(s.n(2))
		s.api.takeBackup()
		s.awaitOnline(s.n(2))
		s.must(s.settle("after the move", stepLimit))
		s.pass(time.Second)
		s.recreateOn(s.n(1))
		restore(s.Cluster, Fault{For: time.Millisecond})
		s.inject("apicut", s.n(1))
		s.pass(5 * time.Second)
	}),
}

func TestHandOver(t *testing.T) {
	for name, sc := range handOvers {
		t.Run(name, sc.test)
	}
}
