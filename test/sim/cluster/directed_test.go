package cluster

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// A backup holds a LoadBalanced group that is being deleted. After the restore it is deleted and created again, while one host, which
// reaches the API server late, still runs the group that was created in between. Both groups have the same resources.
func TestBalancedNamesakeAfterRestore(t *testing.T) {
	c := balancedCluster(t)
	group := ref{"ResourceGroup", balancedGroup}
	c.api.deleteObject(group)
	c.api.takeBackup()
	c.remake(group)
	if err := c.settle("after the group was created again", settleLimit); err != nil {
		t.Fatal(err)
	}
	between := c.api.group(balancedGroup).UID
	c.Inject([]Fault{
		{At: c.Now(), Kind: "restore", Node: 1, Other: 1, For: 100 * time.Millisecond},
		{At: c.Now(), Kind: "apicut", Node: 3, Other: 1, For: 8 * time.Second},
	})
	c.remake(group)
	if err := c.Run(c.Now() + 7*time.Second); err != nil {
		t.Fatal(err)
	}
	if g := c.api.group(balancedGroup); g.DeletionTimestamp == nil && len(snapshot.Members(g)) > 0 {
		t.Errorf("the new group has members while its namesake runs: %+v", snapshot.Members(g))
	}
	if err := errors.Join(c.Run(c.Now()+2*time.Second), c.settle("after the restore", settleLimit)); err != nil {
		t.Fatal(err)
	}
	if c.api.group(balancedGroup).UID == between {
		t.Error("the restore did not replace the group")
	}
}

// An agent restarts just after its lease has expired, and freezes before it has stopped anything. The guardian must still be watching.
func TestAgentFreezesAfterLateRestart(t *testing.T) {
	for _, runs := range []time.Duration{0, 5 * time.Millisecond, 20 * time.Millisecond} {
		c := balancedCluster(t)
		n := c.nodes[1]
		n.host.Crash()
		errs := []error{c.Run(n.host.Truly(n.lease.KeepingUntil) + 10*time.Millisecond)}
		c.restart(n)
		errs = append(errs, c.Run(c.Now()+runs))
		if !slices.ContainsFunc(n.all(), shared) && runs == 0 {
			t.Fatal("nothing runs when the agent freezes")
		}
		n.host.Freeze()
		if err := errors.Join(append(errs, c.Run(c.Now()+2*time.Second))...); err != nil {
			t.Errorf("frozen after %v: %v", runs, err)
		}
	}
}

// A node takes the witness while its state disk is too slow to adopt the journal there in time. The load must fail and be repeated.
func TestWitnessLoadTimesOut(t *testing.T) {
	scenario{layout: Layout{nodes: 2, autonomy: true, witness: true, groups: bareProcess}, script: func(s *stage) {
		first, second := s.nodes[0], s.nodes[1]
		s.api.setDown(true)
		powerOut(s.Cluster, Fault{Node: int(second.id), For: time.Hour})
		s.awaitOnline(first)
		powerOut(s.Cluster, Fault{Node: int(first.id), For: time.Hour})
		s.powerOn(second)
		s.await("a view", func() bool { return second.host.Status().View != nil })
		second.stateDisk.Delay = 2 * loadTimeout
		s.pass(3 * time.Second)
		second.stateDisk.Delay = 0
		s.awaitOnline(second)
	}}.test(t)
}

// An agent restarts with a journal, and writes its Node's status before its slow disk lets the journal finish a step. No status may
// hide that journal, or the manager would continue from the session's epochs (J14).
func TestRestartedAgentReportsItsJournal(t *testing.T) {
	scenario{layout: autonomous(2), script: func(s *stage) {
		n := s.nodes[0]
		managersDie(s.Cluster, Fault{For: time.Hour})
		powerOut(s.Cluster, Fault{Node: 2, For: time.Hour})
		s.awaitOnline(n)
		hidden := func() bool {
			j := s.api.objects[ref{"Node", n.name}].(*v1alpha1.Node).Status.Agent.Journal
			return j == nil || !j.Pending || j.LastView == 0
		}
		s.await("a report of the journal", func() bool { return !hidden() })
		n.host.Crash()
		n.stateDisk.Delay = time.Second
		s.restart(n)
		if _, seen := s.RunUntil(5*time.Second, hidden); seen {
			s.Fail("J14: the restarted agent has reported no journal")
		}
		n.stateDisk.Delay = 0
	}}.test(t)
}

// A restore erases an assignment that no host has started, so its epoch may be used again. The checker must not take a session's copy
// that still has it for a new assignment.
func TestCopyOutlivesErasedAssignment(t *testing.T) {
	scenario{layout: Layout{nodes: 3, autonomy: true, mixed: true, groups: bareProcess}, script: func(s *stage) {
		s.api.takeBackup()
		target := s.nodes[1]
		target.meshBlocked = true // at functional level 3, the owner then stops without an answer
		target.cache.lag = time.Hour
		s.requestMove(target)
		s.await("an assignment to n2", func() bool { return s.api.group("g0").Status.Assignment.Node == target.name })
		erased := s.api.group("g0")
		at := epochKey(string(erased.UID), model.Epoch(erased.Status.Assignment.Epoch))
		restore(s.Cluster, Fault{For: time.Second})
		copied := &autonomy.State{Pending: true, Copy: &replica.Copy{Groups: []*v1alpha1.ResourceGroup{erased}}}
		s.check.committed(s.nodes[0], &autonomy.State{Copy: &replica.Copy{}}, copied)
		if owner, taken := s.check.owners[at]; taken {
			s.Fail("S5: the copy has given the erased epoch to %v again", owner)
		}
	}}.test(t)
}
