package e2e

import (
	"context"
	"encoding/json"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// TestForcedQuorum: two of three hosts lose their power at the same moment, and everything stops. By an operator's word the third goes on alone, with
// all that was acknowledged; the others join it when they return, and the cluster is an ordinary one again.
func TestForcedQuorum(t *testing.T) {
	c := bed.Begin(t)
	before := c.Ask(shop)
	force := func(args ...string) int {
		t.Helper()
		_, code := plugin(c, append([]string{"quorum", "force", "node-a", "--reason", "their power is cut"}, args...)...)
		return code
	}
	if code := force("--yes"); code != 1 {
		t.Errorf("quorum was forced on a cluster that has it: exit code %d", code)
	}
	c.PowerCut("node-b", "node-c")
	quorate(c, false)
	c.AwaitGroup(shop.Group, "stopped", func(g *v1alpha1.ResourceGroup) bool { return g.Status.State != v1alpha1.GroupOnline })
	if code := force("--dry-run"); code != 0 {
		t.Errorf("the API server would refuse it: exit code %d", code)
	}
	if code := force("--yes"); code != 0 {
		t.Fatalf("quorum was not forced: exit code %d", code)
	}
	for _, s := range []site{shop, news} {
		c.AwaitOnline(s.Group, "node-a")
	}
	if after := c.Ask(shop); after.Count <= before.Count {
		t.Errorf("counted %d, now at %d", before.Count, after.Count)
	}
	// One after the other: two of three that are switched on together could take each other for the cluster.
	for _, host := range []string{"node-b", "node-c"} {
		c.PowerOn(host)
		c.AwaitUp("node-a", host)
	}
	quorate(c, true)
	c.Await("nothing is forced any more, and everybody votes", func(ctx context.Context) (bool, string, error) {
		var q v1alpha1.QuorumConfig
		err := c.Cluster.Get(ctx, client.ObjectKey{Name: "demo"}, &q)
		shown, _ := json.Marshal(q.Status)
		return !q.Status.Forced && q.Status.VotesPresent == int32(len(hosts)), string(shown), err
	})
}

// quorate waits until the cluster has quorum, or has none.
func quorate(c *e2etest.Test, want bool) {
	c.Helper()
	c.AwaitCluster("the cluster says whether it has quorum", func(demo *v1alpha1.Cluster) bool {
		return demo.Status.Quorate == want
	})
}
