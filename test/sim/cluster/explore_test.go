package cluster

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/snapshot"
)

var (
	strideFlag    = flag.Int("explore.stride", 97, "run every Nth schedule of one fault; 1 runs all")
	offsetFlag    = flag.Int("explore.offset", 0, "skip this many schedules before the first stride")
	pairsFlag     = flag.Duration("explore.pairs", 0, "time to spend on schedules of two faults")
	operationFlag = flag.String("explore.operation", "", "search only the operations whose names begin like this")
	onlyFlag      = flag.String("explore.only", "", "run the one schedule that a failure has printed")
)

const (
	// briefFault outlasts the failure detection and the self-fence deadline.
	briefFault = 2500 * time.Millisecond
	// quickRestart usually ends before the guardian looks. longestStep makes a wait count as steps, too.
	quickRestart = 5 * time.Millisecond
	longestStep  = 500 * time.Millisecond
	// sharedFault outlasts an exclusion and a declined hand-over.
	sharedFault = 12 * time.Second
	busyPrefix  = "busy-"
	// exploreLimit is the bound of L2 after one fault.
	exploreLimit = 10 * time.Second
)

// exploration is an operation of the cluster, which faults interrupt at each of its steps.
type exploration struct {
	name   string
	layout Layout
	// begin starts the operation.
	begin func(*stage)
}

func explorations() []exploration {
	losePower := func(s *stage) { powerOut(s.Cluster, Fault{Node: len(s.nodes), For: briefFault}) }
	var all []exploration
	for _, nodes := range []int{2, 3} {
		layout := Layout{nodes: nodes, autonomy: true, witness: nodes == 2, groups: []groupShape{{}, {disks: 1, address: true, uses: true}}}
		add := func(name string, begin func(*stage)) {
			all = append(all, exploration{fmt.Sprint(name, nodes), layout, begin})
		}
		add("failover", losePower)
		add("move", func(s *stage) { s.requestMove(s.nodes[0]) })
		add("replay", func(s *stage) {
			apiDown(s.Cluster, Fault{For: 2 * briefFault})
			losePower(s)
		})
		add("restore", restoreAfterRecreation)
		add("partition", func(s *stage) { s.fire(Fault{Kind: "isolate", Node: nodes, For: briefFault}) })
		guests := layout
		guests.groups = liveGuest
		all = append(all, exploration{fmt.Sprint("migration", nodes), guests, func(s *stage) { s.requestMove(s.nodes[0]) }})
		if nodes == 3 { // with a witness, one of two nodes goes on
			add("restart", restartInBlackout)
			layout.groups = bareProcess
			add("blackout", func(s *stage) {
				apiDown(s.Cluster, Fault{For: 2 * briefFault})
				blackout(s.Cluster, Fault{For: briefFault})
			})
		}
	}
	return append(all, busyExplorations()...)
}

// busyExplorations have a group on every host, so that each exclusion stops something (S14).
func busyExplorations() []exploration {
	var all []exploration
	add := func(name string, layout Layout, begin func(*stage)) {
		layout.groups = slices.Repeat([]groupShape{{address: true, uses: true}}, layout.nodes)
		all = append(all, exploration{fmt.Sprint(busyPrefix, name, layout.nodes), layout, func(s *stage) {
			s.spreadGroups()
			begin(s)
		}})
	}
	outage := func(s *stage) { apiDown(s.Cluster, Fault{For: briefFault}) }
	moveOne := func(s *stage) { s.requestMove(s.n(2)) }
	failover := func(s *stage) { powerOut(s.Cluster, Fault{Node: len(s.nodes), For: briefFault}) }
	replay := func(s *stage) {
		apiDown(s.Cluster, Fault{For: 2 * briefFault})
		failover(s)
	}
	add("outage", Layout{nodes: 2, autonomy: true, witness: true}, outage)
	add("move", Layout{nodes: 3}, moveOne)
	add("failover", Layout{nodes: 3}, failover)
	add("replay", Layout{nodes: 3, autonomy: true}, replay)
	add("mixed", Layout{nodes: 3, autonomy: true, mixed: true}, func(s *stage) {
		moveOne(s)
		s.After(time.Second, func() { outage(s) })
	})
	add("pinned", Layout{nodes: 3, autonomy: true}, func(s *stage) {
		s.pinTo("g1", s.n(2))
		replay(s)
	})
	return all
}

func (e exploration) busy() bool { return strings.HasPrefix(e.name, busyPrefix) }

// slowFaults are tried in the busy explorations. They leave every host in the view.
func (e exploration) slowFaults() []Fault {
	list := []Fault{
		{Kind: "slowall", Node: 1, Amount: 800, For: sharedFault}, {Kind: "slowall", Node: 1, Amount: 2500, For: sharedFault},
		{Kind: "hungall", Node: 1, For: sharedFault}, {Kind: "fullall", Node: 1, For: sharedFault},
	}
	for node := 1; node <= e.layout.nodes; node++ {
		list = append(list, Fault{Kind: "slowdisk", Node: node, Amount: 1500, For: lasting})
		list = append(list, Fault{Kind: "stalledwatch", Node: node, For: sharedFault})
		for _, kind := range []string{"hungdisk", "fulldisk", "tcp", "apicut"} {
			list = append(list, Fault{Kind: kind, Node: node, For: lasting})
		}
	}
	return list
}

// restartInBlackout cuts all networks while the owner's state disk is slow, and restarts the owner's agent.
func restartInBlackout(s *stage) {
	owner := len(s.nodes)
	blackout(s.Cluster, Fault{For: 3 * time.Second})
	slowDisk(s.Cluster, Fault{Node: owner, Amount: 1000, For: 2 * briefFault})
	s.After(2*time.Second, func() { crash(s.Cluster, Fault{Node: owner, For: quickRestart}, false) })
}

// restoreAfterRecreation restores a snapshot from before a group was deleted, created again and moved.
func restoreAfterRecreation(s *stage) {
	s.api.takeBackup()
	s.moveTo(s.nodes[0])
	recreate(s.Cluster, Fault{})
	s.awaitOnline(s.nodes[len(s.nodes)-1])
	s.moveTo(s.nodes[0])
	s.pass(time.Second)
	s.nodes[0].slowStops = true
	restore(s.Cluster, Fault{For: 200 * time.Millisecond})
}

// faults lists every fault that is tried at each step.
func (e exploration) faults() []Fault {
	if e.busy() {
		return e.slowFaults()
	}
	list := []Fault{{Kind: "apidown", Node: 1, For: briefFault}, {Kind: "managersdie", Node: 1, For: lasting}, {Kind: "blackout", Node: 1, For: briefFault}}
	for node := 1; node <= e.layout.nodes; node++ {
		list = append(list, Fault{Kind: "crash", Node: node, For: quickRestart})
		for _, kind := range []string{"powerout", "stall"} {
			list = append(list, Fault{Kind: kind, Node: node, For: briefFault})
		}
		for _, kind := range []string{"isolate", "freeze", "fulldisk", "tcp", "apicut"} {
			list = append(list, Fault{Kind: kind, Node: node, For: lasting})
		}
	}
	return list
}

// position changes at each step of an operation: a write to the API server or a state disk, a message between journals, or a host's
// transition. Heartbeats that change nothing are no steps.
type position struct {
	writes, sent int
	hosts        [3]struct {
		marks
		journal string
		stored  uint64
	}
}

func (c *Cluster) position() position {
	p := position{writes: c.api.writes, sent: c.sent}
	for i, n := range c.nodes {
		stored := n.host.Stored()
		p.hosts[i].marks = n.marks()
		p.hosts[i].journal = string(n.journalFile)
		p.hosts[i].stored = stored.HighestView + uint64(stored.Generation) + stored.Committed.Number
		if stored.Tentative != nil {
			p.hosts[i].stored += stored.Tentative.Number
		}
	}
	return p
}

func (s *stage) nextStep() {
	before := s.position()
	s.RunUntil(longestStep, func() bool { return s.position() != before })
	s.must(nil)
}

// steps counts the steps of the operation without faults.
func (e exploration) steps() (count int, err error) {
	err = scenario{layout: e.layout, freeze: true, script: func(s *stage) {
		e.begin(s)
		busy := func() bool {
			for _, n := range s.nodes {
				if n.agent == nil || !n.agent.snapshot.Acting || n.agent.snapshot.Pending {
					return true
				}
			}
			return s.api.down || s.check.settled() != ""
		}
		for detected := s.Now() + time.Second; s.Now() < detected || busy(); count++ {
			s.nextStep()
		}
	}}.play(*firstFlag, false)
	return count, err
}

// strike is a fault that comes a number of steps after the previous one.
type strike struct{ after, fault int }

type schedule struct {
	exploration
	strikes []strike
}

func (sc schedule) String() string {
	return strings.NewReplacer(" ", ",", "{", "", "}", "", "[", ":", "]", "").Replace(fmt.Sprint(sc.name, sc.strikes))
}

// run checks all invariants. After one fault, the groups must serve although it may last. The cluster must settle once all are repaired.
func (sc schedule) run() error {
	single := len(sc.strikes) == 1
	return scenario{layout: sc.layout, freeze: true, script: func(s *stage) {
		began := s.Now()
		sc.begin(s)
		var sick *node
		limit := exploreLimit
		for _, strike := range sc.strikes {
			for range strike.after {
				s.nextStep()
			}
			f := sc.faults()[strike.fault]
			if f.For == lasting && f.Kind != "managersdie" {
				sick = s.host(f)
			}
			if f.For == sharedFault {
				limit += sharedFault - 2*briefFault
			}
			s.fire(f)
		}
		s.pass(2 * briefFault) // until the operation's own faults have ended
		if single && !s.onlyOwner(sick) {
			s.must(s.servesDespite(sick, limit))
		}
		if single && sc.layout.groups[0].guest != "" {
			s.requireNoBoot(began)
		}
		if sc.busy() {
			s.pass(sharedFault - 2*briefFault) // a needless stop takes its time
		}
	}}.play(*firstFlag, true)
}

// onlyOwner reports whether a group is pinned to the node. The others then cannot serve everything, which L2 assumes.
func (s *stage) onlyOwner(n *node) bool {
	return n != nil && slices.ContainsFunc(s.groups, func(name string) bool {
		return slices.Equal(snapshot.PossibleOwners(s.check.resources(name)), []string{n.name})
	})
}

// search runs the schedules that next returns, on all cores.
func search(t *testing.T, next func(i int) (schedule, bool)) (count int64) {
	t.Helper()
	var taken, done atomic.Int64
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for !t.Failed() || *keepFlag {
				sc, more := next(int(taken.Add(1) - 1))
				if !more {
					return
				}
				if err := sc.run(); err != nil {
					first := sc.faults()[sc.strikes[0].fault]
					t.Errorf("-explore.only %s (%s of node %d): %v", sc, first.Kind, first.Node, err)
				}
				done.Add(1)
			}
		})
	}
	workers.Wait()
	return done.Load()
}

// singleFaults returns all schedules with one fault.
func singleFaults(t *testing.T) (singles []schedule) {
	t.Helper()
	for _, e := range explorations() {
		if !strings.HasPrefix(e.name, *operationFlag) {
			continue
		}
		steps, err := e.steps()
		if err != nil {
			t.Fatalf("%s without faults: %v", e.name, err)
		}
		t.Logf("%s: %d steps, %d faults", e.name, steps, len(e.faults()))
		for i := range steps * len(e.faults()) {
			singles = append(singles, schedule{e, []strike{{i % steps, i / steps}}})
		}
	}
	return singles
}

// TestExplore injects each fault at each step of each operation, and then samples pairs of faults.
func TestExplore(t *testing.T) {
	if *onlyFlag != "" {
		search(t, func(i int) (schedule, bool) { return parseSchedule(*onlyFlag), i == 0 })
		return
	}
	singles := singleFaults(t)
	stride := max(1, *strideFlag)
	count := search(t, func(i int) (schedule, bool) {
		at := *offsetFlag + i*stride
		return singles[at%len(singles)], at < len(singles)
	})
	t.Logf("%d of %d schedules with one fault", count, len(singles))

	const maxGap = 60
	end := time.Now().Add(*pairsFlag)
	count = search(t, func(i int) (schedule, bool) {
		rng := rand.New(rand.NewPCG(*firstFlag, uint64(i)))
		sc := singles[rng.IntN(len(singles))]
		sc.strikes = []strike{sc.strikes[0], {rng.IntN(maxGap), rng.IntN(len(sc.faults()))}}
		return sc, time.Now().Before(end)
	})
	t.Logf("%d schedules with two faults, at most %d steps apart", count, maxGap)
}

// parseSchedule reads what schedule.String writes.
func parseSchedule(text string) (sc schedule) {
	name, numbers, _ := strings.Cut(text, ":")
	for _, e := range explorations() {
		if e.name == name {
			sc.exploration = e
		}
	}
	for _, pair := range regexp.MustCompile(`\d+,\d+`).FindAllString(numbers, -1) {
		var s strike
		_, _ = fmt.Sscanf(pair, "%d,%d", &s.after, &s.fault) // the pattern has matched
		sc.strikes = append(sc.strikes, s)
	}
	return sc
}
