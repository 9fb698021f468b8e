//go:build mutation

package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/test/sim"
)

// awaitAPILoss returns when the coordinator has learned that no member reaches the API server.
func (s *stage) awaitAPILoss() {
	s.await("a view without the API server", func() bool {
		st := s.n(1).host.Status()
		return !st.ReachesAPI && !slices.ContainsFunc(st.Peers, func(p membership.PeerStatus) bool { return p.ReachesAPI && !p.Silent })
	})
}

// awaitReplay requires every node to return to the API server.
func (s *stage) awaitReplay() {
	_, ended := s.RunUntil(stepLimit, func() bool { return !slices.ContainsFunc(s.nodes, func(n *node) bool { return n.up && n.inSession() }) })
	s.require(ended, "L1", "the nodes still follow the journal")
}

// briefAPIOutage ends an outage 200 ms after the coordinator has noticed it (J1).
var briefAPIOutage = scenario{layout: autonomous(3), script: func(s *stage) {
	s.api.setDown(true)
	s.awaitAPILoss()
	s.pass(200 * time.Millisecond)
	s.require(!slices.ContainsFunc(s.nodes, (*node).inSession), "J1", "a session has opened within 200 ms")
}}

// returnsOutsideSession brings the former owner back into a view with a journal. It reaches the API server, but not the
// coordinator (J2).
var returnsOutsideSession = scenario{layout: autonomous(3), script: func(s *stage) {
	former := s.n(3)
	s.inject("apicut", s.nodes...)
	s.inject("powerout", former)
	s.awaitOnline(s.n(2))
	s.inject("tcp", former)
	s.powerOn(former)
	s.awaitView(s.nodes...)
	former.apiCut = false
	s.pass(4 * time.Second)
}}

// joinsUnannouncedSession has the only member of a view open a session that its state disk does not record yet. Another node joins
// the view, sees no journal in the heartbeats, and gets the group from the manager. Then the disk recovers (J2).
func joinsUnannouncedSession(fault sim.DiskFault) scenario {
	return scenario{layout: autonomous(2), script: func(s *stage) {
		alone, owner := s.n(1), s.n(2)
		s.inject("powerout", alone, owner)
		s.powerOn(alone)
		s.await("a report from "+alone.name, func() bool { return s.leader.cache.node(alone.name).Status.Agent.Generation > 1 })
		s.inject("apicut", alone)
		s.await("quorum", func() bool { return alone.agent.snapshot.Acting })
		alone.stateDisk = fault // membership has already written what it needs
		s.require(!alone.inSession(), "script", "the session began before the disk failed")
		s.awaitView(alone)
		s.pass(2 * time.Second)
		s.powerOn(owner)
		s.awaitOnline(owner)
		owner.slowStops, alone.stateDisk = true, sim.DiskFault{}
		s.pass(10 * time.Second)
	}}
}

// ownerCannotJoin opens a session that the owner cannot join. The other members have missed the move to that owner (J3).
var ownerCannotJoin = scenario{layout: autonomous(4), script: func(s *stage) {
	s.stallWatches(s.n(1), s.n(3))
	s.moveTo(s.n(2))
	s.api.setDown(true)
	s.inject("powerout", s.n(4))
	s.await("a session", s.n(1).inSession)
	s.inject("tcp", s.n(2))
	s.pass(3 * time.Second)
}}

// bothDecide has the manager and a session fail the group over to different nodes, unaware of each other (J4).
var bothDecide = scenario{layout: autonomous(3), script: func(s *stage) {
	s.stallWatches(s.nodes...)
	s.pause(s.n(2))
	s.inject("powerout", s.n(3))
	s.awaitAssigned(s.n(1))
	s.awaitOnline(s.n(2))
}}

// journalLeavesView lets two nodes share views with a journal that they never receive. Its holders then leave one by one, the
// group's owner last. The manager learns the session's epoch from the other holders, but not the owner (J5).
var journalLeavesView = scenario{layout: autonomous(5), script: func(s *stage) {
	s.moveTo(s.n(1))
	s.pass(time.Second)
	s.inject("apicut", s.nodes...)
	s.inject("powerout", s.n(1), s.n(2))
	s.awaitOnline(s.n(5))
	s.inject("tcp", s.nodes[2:]...)
	s.powerOn(s.n(1))
	s.powerOn(s.n(2))
	s.awaitView(s.nodes...)
	for _, n := range s.nodes[:4] {
		n.apiCut = false
	}
	s.pass(time.Second)
	s.inject("powerout", s.n(3), s.n(4))
	s.awaitView(s.n(1), s.n(2), s.n(5))
	s.lose(s.n(5))
	s.awaitOnline(s.n(2))
}}

// unknownOwnerLost loses an owner whose assignment is in no other node's copy (J6).
var unknownOwnerLost = scenario{layout: autonomous(3), script: func(s *stage) {
	owner := s.n(3)
	s.takeOffline()
	s.inject("tcp", owner)
	s.leader.cache.lag = time.Second
	s.want(v1alpha1.DesiredOnline)
	s.pass(10 * time.Millisecond)
	s.leader.cache.lag = 0
	s.stallWatches(s.n(1), s.n(2))
	s.awaitOnline(owner)
	s.api.setDown(true)
	s.awaitAPILoss()
	s.lose(owner)
	s.awaitOnline(s.n(2))
}}

// appliedJustBeforeJoining delivers an assignment to its owner after that node's last periodic copy, and to no other member. The
// node's last report dates from an earlier session (J7).
var appliedJustBeforeJoining = scenario{layout: Layout{nodes: 4, autonomy: true, mixed: true, groups: bareProcess}, script: func(s *stage) {
	owner := s.n(2)
	owner.slowStops = true
	s.inject("apicut", s.nodes...)
	s.await("a session", owner.inSession)
	s.pass(time.Second / 2)
	for _, n := range s.nodes {
		n.apiCut = false
	}
	s.awaitReplay()
	s.pass(2 * time.Second)
	s.stallWatches(s.nodes[:3]...)
	s.n(4).meshBlocked = true // at functional level 3, it then stops without an answer from its successor
	s.requestMove(owner)
	s.awaitAssigned(owner)
	s.api.setDown(true)
	s.n(3).meshBlocked = true // no session opens yet
	s.inject("powerout", s.n(4))
	s.awaitView(s.nodes[:3]...)
	s.awaitAPILoss()
	s.pass(time.Second)                                                      // each request for a session refreshes the report, and the requests back off
	for _, r := range []ref{{"Node", owner.name}, {"ResourceGroup", "g0"}} { // the first event triggers the periodic copy
		owner.cache.take(r, s.api.objects[r])
		owner.agent.after(0, owner.agent.Journal.WakeUp)
		s.pass(20 * time.Millisecond)
	}
	s.awaitOnline(owner)
	s.pass(100 * time.Millisecond) // the start completes
	s.n(3).meshBlocked = false
	s.n(1).agent.after(0, s.n(1).agent.Journal.WakeUp)
	s.pass(3 * time.Second)
}}

// failoverDuringOutage fails the group over without the API server, which then returns (J8).
var failoverDuringOutage = scenario{layout: autonomous(3), script: func(s *stage) {
	s.api.setDown(true)
	s.inject("powerout", s.n(3))
	s.awaitOnline(s.n(2))
	s.api.setDown(false)
	s.awaitReplay()
}}

// deletedDuringSession deletes a group that the API server shows as offline, and that an operator has started on a host (J8).
var deletedDuringSession = scenario{layout: autonomous(3), script: func(s *stage) {
	s.takeOffline()
	s.inject("apicut", s.nodes...)
	s.askOnHost(Fault{Node: 1}, autonomy.Ask{Verb: replica.VerbOnline, Name: "g0"})
	s.awaitOnline(s.n(3))
	s.api.deleteObject(ref{"ResourceGroup", "g0"})
	s.pass(3 * time.Second)
	s.require(s.api.group("g0") != nil, "O11", "the group has lost its finalizer while it runs")
}}

// entryOnOneDisk loses a coordinator whose decision is only on its own disk. It returns after the manager has chosen another
// owner, and the replay of that entry must stop nothing (J8).
var entryOnOneDisk = scenario{layout: autonomous(5), script: func(s *stage) {
	coordinator := s.n(1)
	s.inject("apicut", s.nodes...)
	s.inject("powerout", s.n(5))
	s.awaitView(s.nodes[:4]...)
	s.await("a journal entry", func() bool { return coordinator.inSession() && len(coordinator.kept().Journal) > 0 })
	s.inject("powerout", coordinator)
	s.pause(s.n(4))
	for _, n := range s.nodes {
		n.apiCut = false
	}
	s.awaitOnline(s.n(3))
	s.opts.APIOnly, s.n(3).slowStops = true, true
	s.powerOn(coordinator)
	s.awaitView(s.nodes[:4]...)
	s.awaitReplay()
	s.pass(time.Second)
}}

func twoNodesWithWitness(groups []groupShape) Layout {
	return Layout{nodes: 2, autonomy: true, witness: true, groups: groups}
}

// onlyTheWitnessKnows stalls node 1, which has taken the group over with the witness's vote. Node 2 returns, takes the witness, and
// reaches an API server that knows nothing of that owner (J9).
var onlyTheWitnessKnows = scenario{layout: twoNodesWithWitness(bareProcess), script: func(s *stage) {
	s.inject("apicut", s.nodes...)
	s.inject("powerout", s.n(2))
	s.awaitOnline(s.n(1))
	s.n(1).freeze()
	s.n(2).apiCut = false
	s.powerOn(s.n(2))
	s.awaitOnline(s.n(2))
	s.n(1).thaw()
	s.pass(time.Second)
}}

// journalNotOnWitness is like onlyTheWitnessKnows, but node 1 dies before it has written its journal to the witness (J9).
var journalNotOnWitness = scenario{layout: twoNodesWithWitness(withAddress), script: func(s *stage) {
	s.n(1).agent.loops.witness.waking = true // the loop is never scheduled again
	s.inject("apicut", s.nodes...)
	s.inject("powerout", s.n(2))
	s.await("a session", s.n(1).inSession)
	s.RunUntil(time.Second, func() bool { return len(s.n(1).instances) > 0 })
	s.inject("powerout", s.n(1))
	s.n(2).apiCut = false
	s.powerOn(s.n(2))
	s.awaitOnline(s.n(2))
}}

// assignTwice has the manager assign g0 to node 3, which no member sees. The coordinator assigns it to node 4, on its own disk only.
func (s *stage) assignTwice() (coordinator, owner *node) {
	coordinator, owner = s.n(1), s.n(3)
	s.stallWatches(s.nodes...)
	s.pause(s.n(4))
	s.inject("powerout", s.n(5))
	s.awaitAssigned(owner)
	s.await("a journal entry", func() bool { return coordinator.inSession() && len(coordinator.kept().Journal) > 0 })
	return coordinator, owner
}

// A joining node brings the manager's assignment. Node 3 starts it from the merged copy, while a slow disk delays the commit.
var mergedCopyNamesAnotherOwner = scenario{layout: autonomous(5), script: func(s *stage) {
	coordinator, owner := s.assignTwice()
	owner.slowStops = true
	s.inject("tcp", coordinator)
	s.powerOn(s.n(5))
	s.awaitView(s.nodes...)
	s.n(2).stateDisk = sim.DiskFault{Delay: 200 * time.Millisecond}
	coordinator.meshBlocked = false
	s.pass(5 * time.Second)
}}

// leaveUncommittedEntry has the coordinator die after assignTwice. The others return to the API server and start the manager's assignment.
func (s *stage) leaveUncommittedEntry() (coordinator, owner *node) {
	coordinator, owner = s.assignTwice()
	s.inject("powerout", coordinator)
	for _, n := range s.nodes {
		n.cache.lag = 0
		n.cache.cut()
	}
	s.powerOn(s.n(5))
	s.awaitOnline(owner)
	s.awaitView(s.nodes[1:]...)
	s.pass(time.Second)
	return coordinator, owner
}

// The coordinator returns with its entry, which outranks the assignment that runs.
var uncommittedEntryReturns = scenario{layout: autonomous(5), script: func(s *stage) {
	coordinator, owner := s.leaveUncommittedEntry()
	owner.slowStops = true
	s.powerOn(coordinator)
	s.awaitView(s.nodes...)
	s.pass(3 * time.Second)
}}

// As uncommittedEntryReturns, but the owner has just left the view when the journals are merged, so it reports nothing.
var uncommittedEntryReturnsAfterLoss = scenario{layout: autonomous(5), script: func(s *stage) {
	coordinator, owner := s.leaveUncommittedEntry()
	s.inject("apicut", s.nodes...)
	s.inject("tcp", coordinator)
	s.powerOn(coordinator)
	s.awaitView(s.nodes...)
	s.lose(owner)
	s.awaitView(coordinator, s.n(2), s.n(4), s.n(5))
	coordinator.meshBlocked = false
	s.pass(3 * time.Second)
}}

func TestNoWaitForLostManager(t *testing.T) {
	layout := autonomous(3)
	layout.managerHost = "n3"
	scenario{layout: layout, script: func(s *stage) {
		managersDie(s.Cluster, Fault{For: lasting})
		s.lose(s.n(3))
		s.await("the next view", func() bool { return !s.n(1).agent.snapshot.View.Has(3) })
		s.pass(100 * time.Millisecond)
		s.require(len(s.n(1).agent.Journal.Machine().Journal()) > 0, "J12", "the hosts wait for a manager whose host they have lost")
	}}.test(t)
}

// inSession reports whether the node's disk says that it follows a journal.
func (n *node) inSession() bool { return n.kept() != nil && n.kept().Pending }
