package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/monitor"
)

var (
	liveGuest       = []groupShape{{disks: 1, uses: true, guest: v1alpha1.MigrationLive}}
	restartingGuest = []groupShape{{disks: 1, uses: true, guest: v1alpha1.MigrationLiveOrRestart}}
)

// boots counts the boots of the first group's guest.
func (s *stage) boots() int {
	return s.check.guests.boots[s.api.objects[ref{"Resource", "g0-app"}].(*v1alpha1.Resource).Identity()]
}

func (s *stage) awaitPhase(n *node, phase monitor.MigrationPhase) {
	s.await(string(phase)+" on "+n.name, func() bool {
		reports := func(g *group) bool { return g.report.Migration.Phase == phase }
		return n.agent != nil && slices.ContainsFunc(n.agent.sorted(), reports)
	})
}

// migrateUntil requests a move from node 3 to node 2, and returns when the node reports the phase.
func (s *stage) migrateUntil(n *node, phase monitor.MigrationPhase) {
	s.requestMove(s.n(2))
	s.awaitPhase(n, phase)
}

// requireGuest waits until the cluster has settled, and checks where the guest runs and how often it has booted.
func (s *stage) requireGuest(n *node, boots int, rule string) {
	s.awaitAssigned(n)
	s.must(s.settle("after the migration", stepLimit))
	s.require(n.runs("g0-app") != nil, rule, "the guest does not run on "+n.name)
	s.require(s.boots() == boots, rule, "the guest has booted too often or too seldom")
}

// requireNoBoot requires the guest to have kept its memory, unless a host was lost or the release could not pass.
func (s *stage) requireNoBoot(since time.Duration) {
	excused := slices.ContainsFunc(s.nodes, func(n *node) bool {
		gone := n.agent == nil || n.frozen || !n.agent.snapshot.Acting
		wasGone := n.boot > 1 || n.lease.Generation > 1 || n.lapsedAt > since
		return gone || wasGone || n.meshBlocked
	})
	s.require(excused || s.boots() == 1, "O71", "the guest has booted although no host was lost")
}

func (s *stage) requireMoveMessage(part string) {
	last := s.api.group("g0").Status.LastMove
	s.require(last != nil && strings.Contains(last.Message, part), "O73", "the outcome of the move does not say: "+part)
}

func (s *stage) drain(n *node) {
	availability(s.Cluster, Fault{Node: int(n.id), For: forGood}, v1alpha1.AvailabilityDrained)
}

func (s *stage) restartAgent(n *node) {
	crash(s.Cluster, Fault{Node: int(n.id), For: quickRestart}, false)
}

var migrations = map[string]scenario{
	"there and back": handOverScenario(liveGuest, func(s *stage) {
		for _, id := range []int{2, 3, 1} {
			s.moveTo(s.n(id))
			s.requireGuest(s.n(id), 1, "O70")
		}
	}),
	"without the API": handOverScenario(liveGuest, func(s *stage) {
		s.migrateUntil(s.n(3), monitor.MigrationSending)
		apiDown(s.Cluster, Fault{For: lasting})
		s.pass(time.Second)
		s.require(s.n(2).runs("g0-app") != nil && s.boots() == 1, "O70", "the migration needs the API server")
	}),
	"deadline": handOverScenario(liveGuest, func(s *stage) {
		s.busyGuests = true
		s.migrateUntil(s.n(3), monitor.MigrationAborted)
		s.requireGuest(s.n(3), 1, "O73")
		s.requireMoveMessage("not copied in time")
	}),
	"deadline with a restart": handOverScenario(restartingGuest, func(s *stage) {
		s.busyGuests = true
		s.migrateUntil(s.n(3), monitor.MigrationAborted)
		s.requireGuest(s.n(2), 2, "O73")
		s.requireMoveMessage("the guest was restarted")
	}),
	"image rejected": handOverScenario(liveGuest, func(s *stage) {
		s.n(2).rejectsImages = true
		s.migrateUntil(s.n(3), monitor.MigrationSent)
		s.requireGuest(s.n(3), 1, "O71")
		s.requireMoveMessage("does not load")
	}),
	"failing drain": handOverScenario(liveGuest, func(s *stage) {
		s.busyGuests = true
		before := s.assignment().Epoch
		s.drain(s.n(3))
		s.pass(20 * time.Second)
		s.require(s.assignment().Epoch <= before+3, "O73", "the drain repeats a failed migration at once")
		s.busyGuests = false
		s.pass(time.Minute)
		s.requireGuest(s.n(2), 1, "O73")
	}),
	"target lost during a drain": handOverScenario(liveGuest, func(s *stage) {
		s.busyGuests = true
		s.drain(s.n(3))
		s.awaitPhase(s.n(3), monitor.MigrationSending)
		s.inject("powerout", s.n(2))
		s.requireGuest(s.n(3), 1, "O71")
	}),
	"another move at the switch": handOverScenario(liveGuest, func(s *stage) {
		s.n(3).slowStops = true
		s.migrateUntil(s.n(3), monitor.MigrationCommitted)
		s.requestMove(s.n(1))
		s.requireGuest(s.n(1), 1, "O71")
	}),
	"source restarts while paused": handOverScenario(liveGuest, func(s *stage) {
		s.migrateUntil(s.n(3), monitor.MigrationSent)
		s.restartAgent(s.n(3))
		s.requireGuest(s.n(2), 1, "O71")
	}),
	"source restarts at the switch": handOverScenario(liveGuest, func(s *stage) {
		s.migrateUntil(s.n(3), monitor.MigrationCommitted)
		s.restartAgent(s.n(3))
		s.requireGuest(s.n(2), 1, "O70")
	}),
	"target restarts at the switch": handOverScenario(liveGuest, func(s *stage) {
		s.migrateUntil(s.n(3), monitor.MigrationCommitted)
		s.restartAgent(s.n(2))
		s.requireGuest(s.n(2), 1, "O70")
	}),
	"policy overtakes the release": handOverScenario(liveGuest, func(s *stage) {
		s.migrateUntil(s.n(3), monitor.MigrationCommitted)
		s.n(3).migrationsLost = true
		s.awaitAssigned(s.n(2))
		s.pass(500 * time.Millisecond)
		s.n(3).migrationsLost = false
		s.requireGuest(s.n(2), 1, "O70")
	}),
	"release lost": handOverScenario(liveGuest, func(s *stage) {
		s.migrateUntil(s.n(3), monitor.MigrationCommitted)
		s.n(3).migrationsLost = true
		s.requireGuest(s.n(2), 2, "O70")
		s.pass(time.Second)
		s.requireMoveMessage("the guest was restarted")
	}),
	"resumed and assigned": handOverScenario(restartingGuest, func(s *stage) {
		s.resumeUnnoticed()
		s.n(3).dialing = true // the ordinary release is lost, too
		s.requireGuest(s.n(2), 2, "O70")
	}),
	"resumed and released": handOverScenario(restartingGuest, func(s *stage) {
		s.resumeUnnoticed()
		s.n(3).migrationsLost = false
		s.n(2).migrationsLost = false
		s.requireGuest(s.n(2), 2, "O70")
	}),
	"source lost with the image complete": handOverScenario(liveGuest, func(s *stage) {
		s.migrateUntil(s.n(3), monitor.MigrationSent)
		s.inject("powerout", s.n(3))
		s.requireGuest(s.n(2), 2, "O70")
		s.requireMoveMessage("restarted")
	}),
	"target's agent hangs": handOverScenario(liveGuest, func(s *stage) {
		s.migrateUntil(s.n(3), monitor.MigrationSending)
		s.inject("freeze", s.n(2))
		s.pass(5 * time.Second)
	}),
	// The second owner is proven only at the first one's deadline, so no hand-over is possible before that.
	"earlier owner unproven": handOverScenario(liveGuest, func(s *stage) {
		s.addBareProcess()
		s.lose(s.n(3))
		s.awaitOnline(s.n(2))
		s.moveTo(s.n(1))
		s.require(s.boots() == 2, "O73", "the move has restarted the guest")
	}),
	"drain of five guests": handOverScenario(slices.Repeat(liveGuest, 5), func(s *stage) {
		s.drain(s.n(3))
		s.await("an empty node", func() bool { return len(s.n(3).instances) == 0 })
		s.must(s.settle("after the drain", stepLimit))
		s.require(s.counts["live migration"] == 5, "O74", "not all guests have moved live")
	}),
	"stopped guest": handOverScenario(liveGuest, func(s *stage) {
		s.n(3).runs("g0-app").withdrawn = true // S14 knows only requests to stop whole groups
		s.wantGuest(v1alpha1.DesiredOffline)
		s.await("the stop", func() bool { return s.n(3).runs("g0-app") == nil })
		s.requestMove(s.n(2))
		s.awaitAssigned(s.n(2))
		s.wantGuest(v1alpha1.DesiredOnline)
		s.requireGuest(s.n(2), 2, "O73")
	}),
}

// resumeUnnoticed leaves node 2 with a complete image, while node 3 has resumed the guest and begun to shut it down.
func (s *stage) resumeUnnoticed() {
	s.migrateUntil(s.n(3), monitor.MigrationSent)
	s.n(3).migrationsLost = true
	s.n(2).migrationsLost = true
	s.awaitPhase(s.n(3), monitor.MigrationAborted)
	s.awaitOperation(s.n(3))
}

func (s *stage) wantGuest(state v1alpha1.DesiredState) {
	change(s.api, ref{"Resource", "g0-app"}, func(r *v1alpha1.Resource) {
		r.Spec.DesiredState = state
		r.Generation++
	})
}

// addBareProcess gives the first group a process that nothing protects.
func (s *stage) addBareProcess() {
	s.makeResource("g0", "side", v1alpha1.TypeGenericApplication, v1alpha1.ResourceParameters{
		GenericApplication: &v1alpha1.GenericApplication{Command: []string{"/bin/side"}},
	})
	s.await("the process", func() bool { return s.n(3).runs("g0-side") != nil })
}

func TestMigration(t *testing.T) {
	for name, sc := range migrations {
		t.Run(name, sc.test)
	}
}
