package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// The first drain starts a move, and the others make every target ineligible while the owner stops.
func TestDrainOfEveryHostStopsNoGroup(t *testing.T) {
	for _, gap := range []time.Duration{20 * time.Millisecond, 150 * time.Millisecond, time.Second} {
		t.Run(fmt.Sprint(gap), handOverScenario(withDisk, func(s *stage) {
			s.n(3).slowStops = true
			for id := 3; id > 0; id-- {
				s.drain(s.n(id))
				s.pass(gap)
			}
			s.must(s.settle("after the drains", stepLimit))
		}).test)
	}
}

func TestDrainReturnsFromASuccessorThatDiesLate(t *testing.T) {
	handOverScenario(withDisk, func(s *stage) {
		availability(s.Cluster, Fault{Node: 1, For: forGood}, v1alpha1.AvailabilityPaused)
		s.pass(time.Second)
		s.n(3).slowStops = true
		s.drain(s.n(3))
		s.await("the withdrawal", func() bool { return s.assignment().Node == "" })
		s.awaitOperation(s.n(3))
		s.inject("powerout", s.n(2))
		s.pass(time.Second)
		s.awaitOnline(s.n(3))
	}).test(t)
}

func TestDrainAvoidsASuccessorThatDoesNotGetReady(t *testing.T) {
	handOverScenario(bareProcess, func(s *stage) {
		s.stallWatches(s.n(2))
		s.drain(s.n(3))
		s.await("the withdrawal", func() bool { return s.assignment().Target == s.n(2).name })
		s.awaitOnline(s.n(1))
	}).test(t)
}
