package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/snapshot"
)

// failoverLimit bounds a failover in these scenarios: detection, the wait for the manager, a session that is given up, and the
// proof by timeout.
const failoverLimit = 10 * time.Second

// controlPlaneScenarios are directed runs in which the control plane does not do its part. Each starts with the rule that it needs.
var controlPlaneScenarios = map[string]func(*Cluster) error{
	"J12 three failures and a failed resource without managers": withoutManagers,
	"J12 the API server is read-only":                           withReadOnlyAPI,
	"J12 the managers do not return after an API outage":        withUnreplayedJournal,
	"J13 a member with a full disk":                             withFullDisk,
	"J13 the mesh is blocked during an API outage":              withBlockedMesh,
	"J2 a member cannot enter the view":                         withMemberBehind,
	"J14 the manager learns an epoch but not its journal":       withUninformedManager,
}

func TestFailoverWithoutTheManager(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(controlPlaneScenarios)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			controlPlaneScenario(controlPlaneScenarios[name]).test(t)
		})
	}
}

// controlPlaneScenario runs a script on five nodes with autonomy. It then ends all faults and expects the manager to be in control.
func controlPlaneScenario(script func(*Cluster) error) scenario {
	return scenario{layout: autonomous(5), script: func(s *stage) {
		s.must(script(s.Cluster))
		s.endFaults()
	}}
}

// awaitOwnerOtherThan waits until another node serves the first group.
func (c *Cluster) awaitOwnerOtherThan(lost *node, limit time.Duration) error {
	_, ok := c.RunUntil(limit, func() bool { n := c.check.serving("g0"); return n != nil && n != lost })
	if !ok && c.Err() == nil {
		return fmt.Errorf("L1: g0 has not left %s after %v\n%s", lost.name, limit, c.describe())
	}
	return c.Err()
}

// loseOwner cuts the power of the first group's owner for the duration, and waits for the failover.
func (c *Cluster) loseOwner(d time.Duration) error {
	owner := c.check.serving("g0")
	powerOut(c, Fault{Node: int(owner.id), For: d})
	return c.awaitOwnerOtherThan(owner, failoverLimit)
}

// failUntilMoved kills the first group's process on its owner until the group has moved.
func (c *Cluster) failUntilMoved() error {
	owner := c.check.serving("g0")
	var err error
	for range 40 {
		for _, inst := range owner.all() {
			if inst.kind == lifecycle.KindProcess && inst.name == "g0-app" {
				owner.exited(inst)
			}
		}
		if err = c.awaitOwnerOtherThan(owner, time.Second/2); err == nil || c.Err() != nil {
			break
		}
	}
	return err
}

func withoutManagers(c *Cluster) error {
	managersDie(c, Fault{For: time.Hour})
	if err := c.failUntilMoved(); err != nil {
		return err
	}
	for range 3 {
		if err := errors.Join(c.loseOwner(3*time.Second), c.Run(c.Now()+3*time.Second)); err != nil {
			return err
		}
	}
	// The hand-back must stop nothing (S8).
	if err := c.Run(c.Now() + 2*time.Second); err != nil {
		return err
	}
	c.opts.APIOnly = true
	return nil
}

func withReadOnlyAPI(c *Cluster) error {
	c.api.readOnly = true
	defer func() { c.api.readOnly = false }()
	if err := c.failUntilMoved(); err != nil {
		return err
	}
	return c.loseOwner(time.Hour)
}

func withUnreplayedJournal(c *Cluster) error {
	managersDie(c, Fault{For: time.Hour})
	c.api.setDown(true)
	if err := errors.Join(c.Run(c.Now()+2*time.Second), c.loseOwner(time.Hour)); err != nil {
		return err
	}
	c.api.setDown(false)
	if err := c.Run(c.Now() + time.Second); err != nil {
		return err
	}
	return c.loseOwner(time.Hour)
}

func withFullDisk(c *Cluster) error {
	last := c.nodes[len(c.nodes)-1]
	if last == c.check.serving("g0") {
		last = c.nodes[len(c.nodes)-2]
	}
	kinds["fulldisk"].do(c, Fault{Node: int(last.id), For: time.Hour})
	apiDown(c, Fault{For: 3 * time.Second})
	if err := c.Run(c.Now() + 7*time.Second); err != nil {
		return err
	}
	return c.failUntilMoved()
}

// withMemberBehind reboots the coordinator while a member's state disk fails. The next view's number is beyond that member's
// reserve (R12), so it never carries the view. The manager must still be able to move a group.
func withMemberBehind(c *Cluster) error {
	coordinator, sick := c.nodes[0], c.nodes[2]
	kinds["fulldisk"].do(c, Fault{Node: int(sick.id), For: time.Hour})
	powerOut(c, Fault{Node: int(coordinator.id), For: 100 * time.Millisecond}) // too brief to change the votes
	if err := c.Run(c.Now() + 10*time.Second); err != nil {
		return err
	}
	if view := coordinator.host.Status().View; view == nil || !view.Has(sick.id) || view.Equal(sick.host.Status().View) {
		return fmt.Errorf("script: %s is not behind in view %v", sick.name, view)
	}
	return c.loseOwner(time.Hour)
}

func withBlockedMesh(c *Cluster) error {
	apiDown(c, Fault{For: 3 * time.Second})
	if err := c.Run(c.Now() + 2*time.Second); err != nil {
		return err
	}
	c.onAllHosts(Fault{For: time.Hour}, blockMesh)
	if err := c.Run(c.Now() + 5*time.Second); err != nil {
		return err
	}
	// No session may open in this outage.
	apiDown(c, Fault{For: 2 * time.Second})
	if err := c.Run(c.Now() + 3*time.Second); err != nil {
		return err
	}
	return c.loseOwner(time.Hour)
}

// withUninformedManager makes the members' writes fail just before they step in. A host that joins later then reports
// the session's epoch as its floor, while the API server still shows the view that it was not in.
func withUninformedManager(c *Cluster) error {
	owner, late := c.check.serving("g0"), c.nodes[len(c.nodes)-1]
	if late == owner {
		late = c.nodes[len(c.nodes)-2]
	}
	powerOut(c, Fault{Node: int(late.id), For: time.Hour})
	if err := c.settle("without "+late.name, settleLimit); err != nil {
		return err
	}
	_ = c.Run(c.Now() + 3*time.Second)
	for _, m := range c.managers {
		m.frozen = true
	}
	powerOut(c, Fault{Node: int(owner.id), For: time.Hour})
	c.RunUntil(failoverLimit, func() bool {
		view, _ := snapshot.HighestView(listOf[*v1alpha1.Node](c.managers[0].cache, "Node"))
		return len(view.Members) == len(c.nodes)-2
	})
	for _, n := range c.nodes {
		n.writesRefused = n != late
	}
	if err := c.awaitOwnerOtherThan(owner, failoverLimit); err != nil {
		return err
	}
	next := c.check.serving("g0")
	availability(c, Fault{Node: int(next.id), For: time.Hour}, v1alpha1.AvailabilityPaused) // so that the manager picks another node
	c.powerOn(late)
	if _, ok := c.RunUntil(failoverLimit, func() bool {
		report := snapshot.AgentReport(c.managers[0].cache.node(late.name), c.api.group("g0").Identity())
		return report != nil && report.Floor > c.api.group("g0").Status.Assignment.Epoch
	}); !ok {
		return errors.Join(c.Err(), errors.New(late.name+" has not reported the session's epoch"))
	}
	for _, m := range c.managers {
		m.thaw()
	}
	err := c.Run(c.Now() + time.Second)
	for _, n := range c.nodes {
		n.writesRefused = false
	}
	return err
}
