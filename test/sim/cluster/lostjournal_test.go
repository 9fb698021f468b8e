package cluster

import (
	"testing"
	"time"
)

// The holders of a journal leave before any of them has reached the API server. The manager knows only that it is lost, and
// must not give an epoch below the session's (J5).
func TestManagerSkipsEpochsOfLostJournal(t *testing.T) {
	scenario{layout: autonomous(5), script: func(s *stage) {
		uninformed, holders, owner := s.nodes[:2], s.nodes[2:], s.nodes[4]
		fail := func(fault func(*Cluster, Fault), nodes ...*node) {
			for _, n := range nodes {
				fault(s.Cluster, Fault{Node: int(n.id), For: time.Hour})
			}
		}
		s.moveTo(uninformed[0])
		s.pass(time.Second)
		fail(apiCut, s.nodes...)
		fail(powerOut, uninformed...)
		s.awaitOnline(owner)
		fail(blockMesh, holders...)
		for _, n := range uninformed {
			s.powerOn(n)
		}
		s.awaitView(s.nodes...)
		uninformed[0].apiCut, uninformed[1].apiCut = false, false
		s.pass(time.Second)
		fail(powerOut, holders[:2]...)
		s.awaitView(uninformed[0], uninformed[1], owner)
		fail(powerOut, owner)
		s.awaitOnline(uninformed[1])
	}}.test(t)
}
