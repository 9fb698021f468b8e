package cluster

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

var (
	strideFlag    = flag.Int("explore.stride", 97, "run every Nth schedule of one fault; 1 runs all")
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
		if nodes == 3 { // with a witness, one of two nodes goes on
			add("restart", restartInBlackout)
			layout.groups = bareProcess
			add("blackout", func(s *stage) {
				apiDown(s.Cluster, Fault{For: 2 * briefFault})
				blackout(s.Cluster, Fault{For: briefFault})
			})
		}
	}
	return all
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
		sc.begin(s)
		var sick *node
		for _, strike := range sc.strikes {
			for range strike.after {
				s.nextStep()
			}
			f := sc.faults()[strike.fault]
			if f.For == lasting && f.Kind != "managersdie" {
				sick = s.host(f)
			}
			s.fire(f)
		}
		s.pass(2 * briefFault) // until the operation's own faults have ended
		if single {
			s.must(s.servesDespite(sick, exploreLimit))
		}
	}}.play(*firstFlag, true)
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
	count := search(t, func(i int) (schedule, bool) { return singles[i*stride%len(singles)], i*stride < len(singles) })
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
