package cluster

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// stepLimit bounds each wait of a script.
const stepLimit = 15 * time.Second

// bareProcess is a group that neither a disk nor an address guard protects.
var bareProcess = []groupShape{{}}

func autonomous(nodes int) Layout { return Layout{nodes: nodes, autonomy: true, groups: bareProcess} }

// scenario is a directed run. Its script begins when every group is online on the last node, and injects faults on conditions, so
// the outcome does not depend on the seed.
type scenario struct {
	layout Layout
	// freeze is Options.Freeze.
	freeze bool
	script func(*stage)
}

// stage is a cluster under a script. Its methods end the script at the first violation, and act on the group g0.
type stage struct{ *Cluster }

// abort is the panic that ends a script.
type abort struct{ err error }

// play runs the scenario and returns its first violation. With recovers, the cluster must also settle when the faults end.
func (sc scenario) play(seed uint64, recovers bool) (err error) {
	opts := Options{Seed: seed, Layout: &sc.layout, Freeze: sc.freeze, Mixed: sc.layout.mixed, noHints: sc.layout.noHints}
	if *traceFlag {
		opts.Trace = os.Stdout
	}
	s := &stage{New(opts)}
	defer s.Close()
	defer func() {
		switch p := recover().(type) {
		case nil:
		case abort:
			err = p.err
		default:
			panic(p)
		}
	}()
	s.awaitView(s.nodes...)
	s.pass(time.Second)
	s.want(v1alpha1.DesiredOnline)
	s.must(s.settle("at first", stepLimit))
	s.pass(time.Second)
	s.Trace("script begins")
	sc.script(s)
	if s.must(nil); recovers {
		s.endFaults()
	}
	return nil
}

// test requires the scenario to pass with the seed of -sim.first.
func (sc scenario) test(t *testing.T) {
	t.Helper()
	if err := sc.play(*firstFlag, true); err != nil {
		t.Error(err)
	}
}

// endFaults ends all faults, and waits until the cluster has settled.
func (s *stage) endFaults() {
	s.Calm()
	for _, n := range s.nodes {
		n.writesRefused, n.slowStops = false, false
		if n.cache.last > s.Now()+time.Minute {
			n.cache.cut() // its watch was stalled
		}
	}
	s.must(s.settle("after the faults", settleLimit))
}

// must ends the script with the cluster's violation, or else with err.
func (s *stage) must(err error) {
	if violation := s.Err(); violation != nil {
		err = violation
	}
	if err == nil {
		return
	}
	if !strings.HasPrefix(err.Error(), "at ") { // Invariant expects the time
		err = fmt.Errorf("at %v: %w", s.Now(), err)
	}
	panic(abort{err})
}

func (s *stage) pass(d time.Duration) { s.must(s.Run(s.Now() + d)) }

// await runs until the condition holds. A timeout is an error of the script, and never counts as the detection of a mutant.
func (s *stage) await(what string, holds func() bool) {
	if _, ok := s.RunUntil(stepLimit, holds); !ok {
		s.must(fmt.Errorf("script: timed out waiting for %s\n%s", what, s.describe()))
	}
	s.Trace("script has seen %s", what)
}

// awaitView waits until exactly these nodes act in one view, with a vote record to match.
func (s *stage) awaitView(members ...*node) {
	var ids []model.NodeID
	for _, n := range members {
		ids = append(ids, n.id)
	}
	s.await(fmt.Sprint("a view of ", ids), func() bool { return s.Settled(ids...) })
}

func (s *stage) awaitOnline(n *node) {
	s.await("g0 on "+n.name, func() bool { return n.runs("g0-app") != nil })
}

// runs returns the node's instance of a resource, or nil.
func (n *node) runs(resource string) *instance {
	for _, inst := range n.instances {
		if inst.name == resource {
			return inst
		}
	}
	return nil
}

// want sets the desired state of all groups.
func (s *stage) want(state v1alpha1.DesiredState) {
	for _, name := range s.groups {
		s.specs[name].DesiredState = state
		change(s.api, ref{"ResourceGroup", name}, func(g *v1alpha1.ResourceGroup) { g.Spec.DesiredState = state; g.Generation++ })
	}
}

func (s *stage) requestMove(to *node) { move(s.Cluster, Fault{Node: int(to.id), At: s.Now()}) }

func (s *stage) moveTo(n *node) {
	s.requestMove(n)
	s.awaitOnline(n)
}

// require reports a violation of a rule that the checker does not cover.
func (s *stage) require(holds bool, rule, violation string) {
	if !holds {
		s.Fail("%s: %s", rule, violation)
	}
	s.must(nil)
}

// awaitOperation returns when the node has launched an operation on a resource, and before that has had any effect.
func (s *stage) awaitOperation(n *node) {
	s.await("an operation on "+n.name, func() bool {
		return slices.ContainsFunc(n.agent.sorted(), func(g *group) bool { return len(g.ops) > 0 })
	})
}

func (s *stage) n(id int) *node { return s.nodes[id-1] }
