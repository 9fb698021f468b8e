package eviction

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// Two of three Nodes are pruned at once. When their deletion has finished, the last host must not need theirs.
func TestDeletedNodesHandOverTheirVotes(t *testing.T) {
	for _, dynamic := range []bool{true, false} {
		t.Run(fmt.Sprint("dynamicVotes=", dynamic), func(t *testing.T) {
			bed := e2etest.Up(t, e2etest.Suite{Options: lab.Options{Name: "eviction"}, Sites: e2etest.Demo})
			c := bed.Begin(t)
			c.Kubectl("patch", "qq", "demo", "--type=merge", "-p", fmt.Sprintf(`{"spec": {"dynamicVotes": %t}}`, dynamic))
			c.Kubectl("delete", "qnode", "node-a", "node-b", "--timeout=1m")
			c.AwaitOnline("shop", "node-c")
			before := c.Visited(beside.Shop)
			c.PowerCut("node-a")
			c.Must(c.SplitHosts(c.Ctx, []string{"node-b"}, []string{"node-c"}))
			time.Sleep(4 * time.Second) // longer than a lease and the self-fence timeout
			c.WantSameProcess(before, c.Visited(beside.Shop))

			// The prune is reverted. One agent has been restarted meanwhile, and the other has not.
			c.Must(c.HealAll(c.Ctx))
			c.PowerOn("node-a")
			c.Kubectl("apply", "-f", e2etest.Sample("demo/10-nodes.yaml"))
			c.AwaitUp("node-a", "node-b")
		})
	}
}
