package cluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// afterRestore runs a cluster whose backup has g0 on another node than the one that an operator has moved it to since.
type afterRestore struct {
	*Cluster
	// former owns g0 in the backup, and owner runs it.
	former, owner *node
	running       []*instance
}

// restoreScenario runs a script on three nodes. The group has only a process, so that no disk or address guard can hide a second instance.
func restoreScenario(script func(*afterRestore) error) scenario {
	return scenario{layout: Layout{nodes: 3, groups: bareProcess}, script: func(s *stage) { s.must(script(newAfterRestore(s))) }}
}

func newAfterRestore(s *stage) *afterRestore {
	c := &afterRestore{Cluster: s.Cluster}
	c.former = c.check.serving("g0")
	c.owner = c.nodes[int(c.former.id)%len(c.nodes)]
	change(c.api, ref{"ResourceGroup", "g0"}, func(g *v1alpha1.ResourceGroup) {
		g.Spec.PreferredOwners, g.Spec.Failback = []string{c.former.name}, v1alpha1.Failback{Policy: v1alpha1.FailbackImmediate}
		g.Generation++
	})
	c.api.takeBackup()
	s.moveTo(c.owner)
	c.running = slices.DeleteFunc(c.owner.all(), func(i *instance) bool { return i.of != "g0" })
	return c
}

// restoreWithNewManagers restores the backup during an outage of 3 s, in which both managers restart.
func (c *afterRestore) restoreWithNewManagers() {
	restore(c.Cluster, Fault{For: 3 * time.Second})
	for i := range c.managers {
		managerDie(c.Cluster, Fault{Node: i + 1, For: 2 * time.Second})
	}
}

// undisturbed runs the cluster, and returns an error unless g0 has been running on its owner all the time.
func (c *afterRestore) undisturbed(d time.Duration) error {
	if err := c.Run(c.Now() + d); err != nil {
		return err
	}
	for _, i := range c.running {
		if c.owner.instances[i.resource] != i {
			return fmt.Errorf("S8: %s was stopped on node %d", i.name, c.owner.id)
		}
	}
	if a := c.api.group("g0").Status.Assignment; a.Node != c.owner.name {
		return fmt.Errorf("L1: g0 runs on %s and is assigned to %q", c.owner.name, a.Node)
	}
	return nil
}

// restoreCases each end with an error if the rule in their name is broken.
var restoreCases = map[string]func(c *afterRestore) error{
	"O26 failback does not undo the move": func(c *afterRestore) error {
		c.restoreWithNewManagers()
		return c.undisturbed(12 * time.Second)
	},
	"O24 new managers wait for the owner": func(c *afterRestore) error {
		c.restoreWithNewManagers()
		powerOut(c.Cluster, Fault{Node: int(c.former.id), For: time.Hour})
		apiCut(c.Cluster, Fault{Node: int(c.owner.id), For: 15 * time.Second})
		return c.undisturbed(19 * time.Second)
	},
	"O24 a running manager waits for the owner": func(c *afterRestore) error {
		restore(c.Cluster, Fault{For: 50 * time.Millisecond})
		powerOut(c.Cluster, Fault{Node: int(c.former.id), For: time.Hour})
		apiCut(c.Cluster, Fault{Node: int(c.owner.id), For: 10 * time.Second})
		return c.undisturbed(14 * time.Second)
	},
	"O25 a silent owner is lost": func(c *afterRestore) error {
		c.restoreWithNewManagers()
		powerOut(c.Cluster, Fault{Node: int(c.former.id), For: time.Second}) // its new generation is proof at once
		apiCut(c.Cluster, Fault{Node: int(c.owner.id), For: time.Hour})
		c.After(8*time.Second, func() {
			// The host is excluded, and runs again before its self-fence deadline.
			stall(c.Cluster, Fault{Node: int(c.owner.id), For: 1300 * time.Millisecond})
		})
		elsewhere := func() bool { n := c.check.serving("g0"); return n != nil && n != c.owner }
		if _, ok := c.RunUntil(15*time.Second, elsewhere); !ok && c.Err() == nil {
			return fmt.Errorf("L1: g0 did not fail over\n%s", c.describe())
		}
		if i := c.running[0]; c.owner.instances[i.resource] == i {
			return fmt.Errorf("S1: g0 was started again before the self-fence deadline of node %d", c.owner.id)
		}
		return c.Err()
	},
	"O24 the backup predates the re-creation of the group": func(c *afterRestore) error {
		erased := c.api.group("g0").UID
		recreate(c.Cluster, Fault{})
		if _, ok := c.RunUntil(10*time.Second, func() bool { g := c.api.group("g0"); return g != nil && g.UID != erased && c.check.settled() == "" }); !ok {
			return fmt.Errorf("L1: g0 was not re-created: %w", c.Err())
		}
		move(c.Cluster, Fault{Node: int(c.owner.id), At: c.Now()})
		if _, ok := c.RunUntil(5*time.Second, func() bool { return c.check.serving("g0") == c.owner }); !ok {
			return fmt.Errorf("L1: the new g0 was not moved: %w", c.Err())
		}
		c.restoreWithNewManagers()
		apiCut(c.Cluster, Fault{Node: int(c.owner.id), For: 12 * time.Second})
		return c.settle("after the restore", 20*time.Second)
	},
}

func TestRestore(t *testing.T) {
	for name, run := range restoreCases {
		t.Run(name, restoreScenario(run).test)
	}
}

// TestLeaderChangeWithSilentMember shows that a member without the API server does not block a group whose owner has answered.
func TestLeaderChangeWithSilentMember(t *testing.T) {
	restoreScenario(changeLeaderWithSilentMember).test(t)
}

func changeLeaderWithSilentMember(c *afterRestore) error {
	apiCut(c.Cluster, Fault{Node: int(c.former.id), For: time.Hour})
	managerDie(c.Cluster, Fault{Node: 1 + slices.Index(c.managers, c.leader), For: time.Hour})
	c.After(6*time.Second, func() { powerOut(c.Cluster, Fault{Node: int(c.owner.id), For: time.Hour}) })
	elsewhere := func() bool { n := c.check.serving("g0"); return n != nil && n != c.owner }
	if _, ok := c.RunUntil(12*time.Second, elsewhere); !ok {
		return fmt.Errorf("L1: g0 did not fail over\n%s", c.describe())
	}
	return nil
}

// lostStatus returns a scenario whose backup shows g0 on its former owner. Neither that node nor a manager writes during the faults, so
// the Resource keeps the backup's resourceVersion. The owner must write its status again after the last restore.
func lostStatus(faults func(s *stage, repaired func())) scenario {
	return scenario{layout: Layout{nodes: 3, groups: bareProcess}, script: func(s *stage) {
		s.api.takeBackup()
		s.moveTo(s.nodes[0])
		s.must(s.settle("after the move", stepLimit))
		managersDie(s.Cluster, Fault{For: time.Hour})
		s.nodes[2].writesRefused = true
		repaired := func() {
			s.await("the owner's status", func() bool {
				return s.api.objects[ref{"Resource", "g0-app"}].(*v1alpha1.Resource).Status.Node == s.nodes[0].name
			})
		}
		faults(s, repaired)
		repaired()
	}}
}

func TestStatusReturnsAfterEveryRestore(t *testing.T) {
	t.Run("the owner does not notice the outages", lostStatus(func(s *stage, repaired func()) {
		restore(s.Cluster, Fault{For: time.Millisecond})
		repaired()
		s.pass(time.Second)
		restore(s.Cluster, Fault{For: time.Millisecond})
	}).test)
	t.Run("the owner's cache misses the first repair", lostStatus(func(s *stage, repaired func()) {
		restore(s.Cluster, Fault{For: 4 * time.Second})
		repaired()
		restore(s.Cluster, Fault{For: 4 * time.Second})
	}).test)
	t.Run("the repair fails at first", lostStatus(func(s *stage, _ func()) {
		s.nodes[0].writesRefused = true
		restore(s.Cluster, Fault{For: time.Millisecond})
		s.pass(10 * time.Second)
		s.nodes[0].writesRefused = false
	}).test)
}
