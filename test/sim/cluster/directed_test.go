package cluster

import (
	"errors"
	"slices"
	"testing"
	"time"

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
