package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// balancedCluster returns a settled cluster of three nodes with autonomy and a LoadBalanced group.
func balancedCluster(t *testing.T) *Cluster {
	t.Helper()
	for seed := uint64(1); seed <= 200; seed++ {
		c := New(Options{Seed: seed})
		if !c.autonomy || c.many != 0 || len(c.nodes) != 3 || !slices.Contains(c.groups, balancedGroup) {
			c.Close()
			continue
		}
		t.Cleanup(c.Close)
		if err := errors.Join(c.settle("after the start", settleLimit), c.Run(c.Now()+2*time.Second)); err != nil {
			t.Fatal(err)
		}
		return c
	}
	t.Fatal("no seed has such a cluster")
	return nil
}

// memberProcesses returns when each process of the LoadBalanced group started, by node and name.
func memberProcesses(c *Cluster) map[string]time.Duration {
	started := map[string]time.Duration{}
	for _, n := range c.nodes {
		for _, inst := range n.all() {
			if shared(inst) {
				started[n.name+"/"+inst.name] = inst.since
			}
		}
	}
	return started
}

// Every host loses quorum or power while the API server is down. The members return without it, and the replay restarts none.
func TestMembersReturnWithoutAPI(t *testing.T) {
	for _, kind := range []string{"powerout", "isolate"} {
		t.Run(kind, func(t *testing.T) {
			c := balancedCluster(t)
			c.api.setDown(true)
			at := c.Now() + 2*time.Second
			for node := range c.nodes {
				c.Inject([]Fault{{At: at, Kind: kind, Node: node + 1, Other: 1, For: 3 * time.Second}})
			}
			if err := c.Run(at + 12*time.Second); err != nil {
				t.Fatal(err)
			}
			before := memberProcesses(c)
			if len(before) != 2*len(c.nodes) {
				t.Fatalf("without the API server only these run: %v", before)
			}
			c.api.setDown(false)
			if err := errors.Join(c.Run(c.Now()+3*time.Second), c.settle("after the outage", settleLimit)); err != nil {
				t.Fatal(err)
			}
			if after := memberProcesses(c); !maps.Equal(before, after) {
				t.Errorf("the replay restarted members: %v, then %v", before, after)
			}
		})
	}
}

// conflictingMembers has the manager withdraw the second member just after the hosts have lost the API server. The session then
// withdraws the third member, and its entry still has the second at the old epoch.
func conflictingMembers(c *Cluster) error {
	now := c.Now()
	c.Inject([]Fault{{At: now, Kind: "apicutall", Node: 1, Other: 1, For: 3 * time.Second}})
	c.After(10*time.Millisecond, func() {
		change(c.api, ref{"Node", c.nodes[1].name}, func(n *v1alpha1.Node) { n.Spec.Availability = v1alpha1.AvailabilityDrained })
	})
	c.Inject([]Fault{{At: now + 2*time.Second, Kind: "powerout", Node: 3, Other: 1, For: time.Minute}})
	if err := c.Run(now + 10*time.Second); err != nil {
		return err
	}
	members := snapshot.Members(c.api.group(balancedGroup))
	if len(members) != 2 || members[0].Withdrawn || members[1].Node != c.nodes[2].name || !members[1].Withdrawn {
		return fmt.Errorf("the members are %+v", members)
	}
	return nil
}

var membersInConflict = scenario{layout: Layout{nodes: 3, autonomy: true, balanced: true}, script: func(s *stage) {
	s.must(conflictingMembers(s.Cluster))
}}

func TestConflictingMembers(t *testing.T) { membersInConflict.test(t) }
