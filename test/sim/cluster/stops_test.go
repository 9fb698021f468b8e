package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// onePerHost has one group for each host.
func onePerHost(nodes int, autonomy bool) Layout {
	groups := slices.Repeat([]groupShape{{disks: 1, address: true, uses: true}}, nodes)
	return Layout{nodes: nodes, autonomy: autonomy, witness: nodes == 2, groups: groups}
}

// spreadOut begins with g0 on node 1, g1 on node 2, and so on.
func spreadOut(layout Layout, script func(*stage)) scenario {
	return scenario{layout: layout, freeze: true, script: func(s *stage) {
		s.spreadGroups()
		script(s)
	}}
}

func (s *stage) spreadGroups() {
	for i, n := range s.nodes {
		move(s.Cluster, Fault{Node: i + 1, Other: i, At: s.Now()})
		s.await("a group on "+n.name, func() bool { return s.check.serving(s.groups[i]) == n })
	}
	s.pass(time.Second)
}

// pinTo makes the node the only possible owner of a group.
func (s *stage) pinTo(group string, n *node) {
	s.pinGroup(group, n)
	s.pass(time.Second)
}

// keepsServing requires that the groups serve without a break.
func (s *stage) keepsServing(d time.Duration, groups ...string) {
	for end := s.Now() + d; s.Now() < end; s.pass(100 * time.Millisecond) {
		for _, name := range groups {
			s.require(s.check.serving(name) != nil, "S8", name+" has stopped")
		}
	}
}

// losesAPIDuringMove cuts one host of a hand-over off from the API server. The move succeeds, so nothing is down.
func losesAPIDuringMove(sick int, autonomy, slowStop bool) scenario {
	return spreadOut(onePerHost(3, autonomy), func(s *stage) {
		move(s.Cluster, Fault{Node: sick, Other: 2, At: s.Now()})
		s.pass(3 * time.Second)
		s.n(1).slowStops = slowStop
		s.requestMove(s.n(2))
		s.awaitOperation(s.n(1))
		s.inject("apicut", s.n(sick))
		s.keepsServing(8*time.Second, "g1", "g2")
		s.keepsServing(10*time.Second, s.groups...)
	})
}

// losesAPIAndTCP leaves one host of a hand-over with heartbeats only, either before the release or after it.
func losesAPIAndTCP(sick int, released bool) scenario {
	return spreadOut(onePerHost(3, false), func(s *stage) {
		move(s.Cluster, Fault{Node: sick, Other: 2, At: s.Now()})
		s.pass(3 * time.Second)
		s.requestMove(s.n(2))
		s.awaitOperation(s.n(1))
		s.inject("apicut", s.n(sick))
		if released {
			s.await("g0 on n2", func() bool { return s.check.serving("g0") == s.n(2) })
		}
		s.inject("tcp", s.n(sick))
		if !released {
			s.pass(exploreLimit)
		}
		s.keepsServing(15*time.Second, s.groups...)
	})
}

// The votes wait for an idle host. Naming it would exclude another host, whose connections are broken.
func TestVoteChangeCostsNoServingHost(t *testing.T) {
	if err := scheduleWithoutHints("busy-replay3:69,18,55,14").run(); err != nil {
		t.Error(err)
	}
}

// A host returns with a journal, and the coordinator cannot write its own. It gives up each session that it opens.
func TestCoordinatorThatOnlyClosesSessionsLeaves(t *testing.T) {
	spreadOut(onePerHost(4, true), func(s *stage) {
		apiDown(s.Cluster, Fault{For: 6 * time.Second})
		powerOut(s.Cluster, Fault{Node: 2, For: time.Second})
		s.pass(4 * time.Second)
		powerOut(s.Cluster, Fault{Node: 3, For: 6 * time.Second})
		s.pass(5 * time.Second)
		s.inject("fulldisk", s.n(1))
		s.pass(3 * time.Second)
		s.requestMove(s.n(4))
		s.pass(exploreLimit)
		s.require(s.n(1).runs("g0-app") == nil, "L2", "the move still waits")
	}).test(t)
}

func TestFinishedHandOverExcludesNobody(t *testing.T) {
	for name, sick := range map[string]int{"former owner": 1, "successor": 2} {
		t.Run(name+", then no TCP", losesAPIAndTCP(sick, true).test)
		t.Run(name+", unless the release is lost", losesAPIAndTCP(sick, false).test)
		t.Run(name, losesAPIDuringMove(sick, false, false).test)
		t.Run(name+", slow stop", losesAPIDuringMove(sick, false, true).test)
		t.Run(name+", autonomy", losesAPIDuringMove(sick, true, false).test)
	}
}

// One host reboots during an API outage, and returns with a firewall that blocks TCP.
func TestHealthyHostStays(t *testing.T) {
	for sick := 1; sick <= 2; sick++ {
		for _, pinned := range []bool{true, false} {
			t.Run(fmt.Sprint("node ", sick, " pinned ", pinned), spreadOut(onePerHost(2, true), func(s *stage) {
				if pinned {
					s.pinTo(s.groups[2-sick], s.n(3-sick))
				}
				apiDown(s.Cluster, Fault{For: 20 * time.Second})
				powerOut(s.Cluster, Fault{Node: sick, For: 10 * time.Second})
				s.pass(9 * time.Second)
				s.inject("tcp", s.n(sick))
				s.keepsServing(40*time.Second, s.groups...)
			}).test)
		}
	}
}

// fillsDuringOutage leaves a journal that cannot be closed, while every group serves. Then it runs the script.
func fillsDuringOutage(nodes int, pinned bool, then func(*stage)) scenario {
	return spreadOut(onePerHost(nodes, true), func(s *stage) {
		if pinned {
			s.pinTo("g1", s.n(2))
		}
		apiDown(s.Cluster, Fault{For: 4 * time.Second})
		s.pass(3 * time.Second)
		s.inject("fulldisk", s.n(2))
		s.keepsServing(15*time.Second, s.groups...)
		then(s)
	})
}

var idleJournal = fillsDuringOutage(3, false, func(s *stage) {
	s.requestMove(s.n(3))
	s.awaitOnline(s.n(3))
})

func TestFullDiskStaysUntilSomethingWaits(t *testing.T) { idleJournal.test(t) }

// evenTrade could bring back one group only by giving up another.
var evenTrade = fillsDuringOutage(5, true, func(s *stage) {
	s.inject("powerout", s.n(5))
	s.keepsServing(15*time.Second, "g1")
})

func TestOnlyPossibleOwner(t *testing.T) {
	t.Run("stays while all groups serve", fillsDuringOutage(2, true, func(*stage) {}).test)
	t.Run("stays for one other group", evenTrade.test)
	t.Run("leaves for two", spreadOut(onePerHost(5, true), func(s *stage) {
		s.moveTo(s.n(5))
		s.pinTo("g1", s.n(2))
		s.api.setDown(true)
		s.inject("tcp", s.n(2))
		s.inject("powerout", s.n(5))
		s.pass(exploreLimit)
		s.keepsServing(time.Second, "g0", "g4")
	}).test)
}

func TestNoExclusionForAGroupThatCannotRun(t *testing.T) {
	spreadOut(onePerHost(5, true), func(s *stage) {
		s.pinTo("g4", s.n(5))
		s.api.setDown(true)
		s.inject("tcp", s.n(2))
		s.inject("powerout", s.n(5))
		s.keepsServing(15*time.Second, s.groups[:4]...)
	}).test(t)
}

// Of two hosts without a connection, the one on which a group has failed must leave.
func TestHostWithTheFailedGroupLeaves(t *testing.T) {
	spreadOut(onePerHost(2, true), func(s *stage) {
		change(s.api, ref{"Resource", "g0-app"}, func(r *v1alpha1.Resource) {
			r.Spec.RetryPeriodOnFailure.Duration = time.Hour
			r.Generation++
		})
		s.pass(time.Second)
		s.api.setDown(true)
		s.inject("tcp", s.n(1))
		s.breakOn(s.n(1))
		before := s.n(2).runs("g1-app")
		s.pass(exploreLimit)
		s.require(s.n(2).runs("g1-app") == before, "S8", "g1 has stopped")
		s.require(s.check.serving("g0") == s.n(2), "L2", "g0 has not failed over")
	}).test(t)
}

// otherEnd has two hosts without a connection, and a checkpoint that waits for the one with a pinned group.
var otherEnd = scenario{layout: Layout{nodes: 2, witness: true, groups: bareProcess}, script: func(s *stage) {
	s.pinTo("g0", s.n(2))
	s.inject("tcp", s.n(1))
	defer s.holdUpCheckpoint(s.n(2))()
	s.keepsServing(7*time.Second, "g0")
	s.require(s.n(1).host.Status().Excluded, "L2", "neither host has left")
}}

func TestOtherEndOfABrokenConnectionLeaves(t *testing.T) { otherEnd.test(t) }

// breakOn ends the process of g0 until the node asks for a failover.
func (s *stage) breakOn(n *node) {
	s.await("a request for a failover", func() bool {
		if inst := n.runs("g0-app"); inst != nil && s.Now()-inst.since > 100*time.Millisecond {
			n.exited(inst)
		}
		return slices.ContainsFunc(n.agent.sorted(), func(g *group) bool { return g.report.Failover != nil })
	})
}

func TestAPIOutageOnSlowDisks(t *testing.T) {
	for _, ms := range []int{1500, 2500, 4500} {
		t.Run(fmt.Sprint(ms, "ms"), spreadOut(onePerHost(3, true), func(s *stage) {
			s.fire(Fault{Kind: "slowall", Amount: ms, For: lasting})
			apiDown(s.Cluster, Fault{For: 3 * time.Second})
			s.keepsServing(time.Minute, s.groups...)
		}).test)
	}
}

func failoverOnSlowDisks(nodes, ms int) scenario {
	return spreadOut(onePerHost(nodes, true), func(s *stage) {
		s.fire(Fault{Kind: "slowall", Amount: ms, For: lasting})
		s.inject("powerout", s.n(nodes))
		apiDown(s.Cluster, Fault{For: 10 * time.Second})
		s.keepsServing(time.Minute, s.groups[:nodes-1]...)
		s.require(s.downGroup() == "", "L1", "the failover has not happened")
	})
}

func TestFailoverOnSlowDisks(t *testing.T) {
	for _, nodes := range []int{3, 5} {
		for _, ms := range []int{400, 800, 2500, 4500} {
			t.Run(fmt.Sprint(nodes, " nodes ", ms, "ms"), failoverOnSlowDisks(nodes, ms).test)
		}
	}
}

// unreadySuccessor moves g0 to a host that never sees the request. meanwhile runs during the hand-over.
func unreadySuccessor(autonomy bool, meanwhile func(*stage)) scenario {
	return spreadOut(onePerHost(3, autonomy), func(s *stage) {
		s.stallWatches(s.n(2))
		s.requestMove(s.n(2))
		s.pass(300 * time.Millisecond)
		meanwhile(s)
		s.keepsServing(35*time.Second, s.groups...)
		s.require(s.api.group("g0").Status.LastMove.Outcome == v1alpha1.MoveFailed, "O49", "the move has not failed")
		s.moveTo(s.n(3))
	})
}

func TestOwnerKeepsGroupForUnreadySuccessor(t *testing.T) {
	t.Run("autonomy", unreadySuccessor(true, func(*stage) {}).test)
	for name, meanwhile := range map[string]func(*stage){
		"stalled watch":    func(*stage) {},
		"blocked mesh":     func(s *stage) { s.inject("tcp", s.n(2)) },
		"no API access":    func(s *stage) { s.inject("apicut", s.n(2)) },
		"paused successor": func(s *stage) { s.pause(s.n(2)) },
	} {
		t.Run(name, unreadySuccessor(false, meanwhile).test)
	}
	t.Run("another move", spreadOut(onePerHost(3, false), func(s *stage) {
		s.stallWatches(s.n(2))
		s.requestMove(s.n(2))
		s.pass(time.Second)
		s.requestMove(s.n(3))
		s.keepsServing(8*time.Second, "g0")
		s.awaitOnline(s.n(3))
	}).test)
}

// The manager drops the successor on the owner's word, so not even a restarted owner may send the release afterwards.
func TestDeclinedHandOverStaysDeclined(t *testing.T) {
	handOverScenario(bareProcess, func(s *stage) {
		s.n(2).cache.lag = 13 * time.Second
		s.beginMove(s.n(2))
		managersDie(s.Cluster, Fault{For: lasting})
		s.pass(11 * time.Second)
		restartAgent(s.Cluster, Fault{Node: 3})
		s.keepsServing(10*time.Second, "g0")
		s.require(s.check.serving("g0") == s.n(3), "O49", "the owner has released a group after it declined")
	}).test(t)
}

// The manager withdraws a group from a host with a full disk just before it learns that the group has started there.
func TestOwnerWithFullDiskKeepsStartedGroup(t *testing.T) {
	if err := scheduleWithoutHints("restore2:13,16,41,10").run(); err != nil {
		t.Error(err)
	}
}

// A restored group waits until another host has stopped its namesake. Its owner's exclusion would not shorten that.
func TestNoExclusionWhileANamesakeStops(t *testing.T) {
	if err := scheduleWithoutHints("restore3:4,26").run(); err != nil {
		t.Error(err)
	}
}

// A host that has missed a failover takes the group for down. That must not cost a host that serves.
func TestNoExclusionOnOutdatedObjects(t *testing.T) {
	for name, schedule := range map[string]string{
		"stalled watch":             "busy-replay3:76,5,18,12",
		"no API access":             "busy-failover3:9,21,16,12",
		"stalled watch of Nodes":    "busy-replay3:16,5,25,13",
		"owner without API and TCP": "replay3:118,18,14,17",
		"merged copy lost":          "replay2:24,9,11,18",
		"reporter without TCP":      "busy-pinned3:54,15,57,8",
		"return without API access": "partition2:2,18,45,8",
		"the same, agent restarted": "partition2:2,18,45,3,4,8",
	} {
		// A watch can stall for longer than the agents distrust the statuses after an outage.
		sc := scheduleWithoutHints(schedule)
		sc.layout.noCatchUp = strings.HasPrefix(name, "stalled watch")
		if err := sc.run(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDrainedOwnerKeepsGroupForLostSuccessor(t *testing.T) {
	spreadOut(onePerHost(2, false), func(s *stage) {
		s.inject("powerout", s.n(2))
		availability(s.Cluster, Fault{Node: 1, For: forGood}, v1alpha1.AvailabilityDrained)
		before := s.n(1).runs("g0-app")
		s.pass(30 * time.Second)
		s.require(s.n(1).runs("g0-app") == before, "O49", "the group has stopped although no host can take it")
		s.require(s.api.group("g0").Status.Assignment.Node == "n1", "O49", "the hand-over has not ended")
	}).test(t)
}

// In these runs, all state disks are slow and then recover.
func TestRecoveryOfSlowDisksExcludesNobody(t *testing.T) {
	for during, seed := range map[string]uint64{
		"a member's write":        94000811,
		"the coordinator's pause": 95000803,
		"its own pause":           98000337,
	} {
		if out := remediesRun(seed).withoutHints().Do(); out.Err != nil {
			t.Errorf("during %s: %v", during, out.Err)
		}
	}
}

// The disks recover while the coordinator pauses between two sessions. A single run would miss that pause after any change
// of timing, so the test varies how slow the disks are and when they recover.
func TestPauseOfTheCoordinatorIsNoHang(t *testing.T) {
	ms := func(count int) time.Duration { return time.Duration(count) * time.Millisecond }
	for i := range 30 {
		run := Run{Seed: 95000803, Freeze: true, Faults: []Fault{
			{At: ms(6000), Kind: "pin", Node: 58, Other: 35},
			{At: ms(8400 + i*20), Kind: "controlplane", Node: 44, Other: 12, For: ms(4500), Amount: 1},
			{At: ms(9000), Kind: "apidown", For: ms(4350)},
			{At: ms(12125), Kind: "slowall", For: ms(14000 + i*190), Amount: 3500 + i%10*100},
			{At: ms(15700 + i%7*100), Kind: "controlplane", Node: 24, Other: 10, For: ms(5400), Amount: 1},
			{At: ms(32000), Kind: "backup"},
		}}
		if out := run.withoutHints().Do(); out.Err != nil {
			t.Errorf("with %v: %v", run.Faults, out.Err)
		}
	}
}

// In this run, a full disk is repaired half a second before its host would exclude itself.
func TestRepairedHostStays(t *testing.T) {
	if out := remediesRun(96000758).withoutHints().Do(); out.Err != nil {
		t.Fatal(out.Err)
	}
}

func TestInterruptedOwnerStillDeclines(t *testing.T) {
	for name, interrupt := range map[string]func(*stage){
		"blackout": func(s *stage) { blackout(s.Cluster, Fault{For: 3 * time.Second}) },
		"restart in a later view": func(s *stage) {
			s.inject("powerout", s.n(1))
			s.pass(2 * time.Second)
			restartAgent(s.Cluster, Fault{Node: 3})
		},
	} {
		t.Run(name, scenario{layout: Layout{nodes: 3, groups: bareProcess}, freeze: true, script: func(s *stage) {
			s.stallWatches(s.n(2))
			s.requestMove(s.n(2))
			s.pass(time.Second)
			interrupt(s)
			s.pass(5 * time.Second)
			s.keepsServing(15*time.Second, "g0")
		}}.test)
	}
}

// In this run, policy raises an epoch in the old view while the owner's agent restarts into a new one.
func TestRaisedEpochSurvivesAnAgentRestart(t *testing.T) {
	if out := editsRun(97000169).withoutHints().Do(); out.Err != nil {
		t.Fatal(out.Err)
	}
}
