package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// other is a group that resources come to, on another node than where they are.
const other = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: other, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: other-ip, namespace: demo}
spec:
  groupName: other
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.104/24}
`

// A disk and what depends on it are moved to another group by one command, which is told one of them. That group's owner is another node, and
// its epoch is lower: the old owner lets go first, so nothing has to be taken from it, and the new group's own resources notice nothing. Then
// the new owner dies in the middle of the way back, which is edited by hand. No acknowledged visit is lost, and the live audit finds no moment
// with two owners.
func TestMovedToAnotherGroup(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	create(c)
	for range 2 { // its epoch, which the disk carries, is above the other group's
		c.Move("extra", "node-b")
		c.Move("extra", "node-c")
	}
	c.Create(other, func(c *e2etest.Test) { nothingLeft(c, "10.77.2.104", "", hosts...) })
	c.AwaitOnline("other", "node-a")
	resident := c.Resource("other-ip")
	before := epochs(c)
	count := c.Ask(extraSite).Count

	began := time.Now()
	out, code := plugin(c, "regroup", "res/extra-ip", "-n", "demo", "--to", "other", "--yes")
	t.Logf("kubectl quorate regroup: exit code %d after %s\n%s", code, time.Since(began), out)
	if code != 0 || !strings.Contains(string(out), "extra-app: Online on node-a") {
		t.Error("the command has not moved everything")
	}
	settled(c, "other", "node-a")
	if after := c.Ask(extraSite); after.Count != count+1 {
		t.Errorf("counted %d, and now %d: acknowledged visits are lost", count, after.Count)
	}
	now := c.Resource("other-ip")
	if !now.Status.OnlineSince.Equal(resident.Status.OnlineSince) {
		t.Errorf("what was in the group was started anew: online since %v, before %v", now.Status.OnlineSince, resident.Status.OnlineSince)
	}
	if after := epochs(c); after != before {
		t.Errorf("others moved: %s before, %s after", before, after)
	}
	nothingLeft(c, extraSite.Address, "/srv/quorate/extra", "node-b", "node-c")

	// Back, while the power of their owner is cut: nobody is left who could say that it has let go.
	c.PowerCut("node-a")
	regroup(c, "extra", "extra-app", "extra-ip", "extra-disk")
	settled(c, "extra", "")
	if after := c.Ask(extraSite); after.Count != count+2 {
		t.Errorf("counted %d, and now %d: acknowledged visits are lost", count+1, after.Count)
	}
	c.Rejoin("node-a")
	nothingLeft(c, extraSite.Address, "/srv/quorate/extra", "node-a")
}

// regroup edits the resources one after the other, in this order.
func regroup(c *e2etest.Test, group string, names ...string) {
	c.Helper()
	for _, name := range names {
		r := c.Resource(name)
		c.Edit(r, func() { r.Spec.GroupName = group })
	}
}

// settled waits until the three resources are online as the group's.
func settled(c *e2etest.Test, group, node string) {
	c.Helper()
	c.Await("the resources are online in group "+group, func(ctx context.Context) (bool, string, error) {
		state, all := "", true
		for _, name := range []string{"extra-disk", "extra-ip", "extra-app"} {
			r, err := c.Cluster.Resource(ctx, name)
			if err != nil {
				return false, "", err
			}
			st := &r.Status
			all = all && st.State == v1alpha1.ResourceOnline && st.GroupName == group
			state += fmt.Sprintf("%s %s in %q on %s at %d (%s %s); ", name, st.State, st.GroupName, st.Node, st.Epoch, st.Reason, st.Message)
		}
		return all, state, nil
	})
	c.AwaitOnline(group, node)
}
