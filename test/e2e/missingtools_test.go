package e2e

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

func TestFailoverToHostsThatCannotFormat(t *testing.T) {
	c := bed.Begin(t)
	owner := c.Owner(beside.Shop.Group)
	standbys := c.Others(owner)
	awaitLack := func(c *e2etest.Test, want bool) {
		for _, host := range standbys {
			c.AwaitNode(host, "its report about resize2fs", func(n *v1alpha1.Node) bool {
				aboutTool := func(p v1alpha1.AgentProblem) bool { return p.Object == "resize2fs" }
				return slices.ContainsFunc(n.Status.Agent.Problems, aboutTool) == want
			})
		}
	}
	for _, host := range standbys {
		c.Host(host).Run("for tool in mkfs.ext4 resize2fs; do mount --bind /dev/null /sbin/$tool; done")
	}
	c.Defer(func(c *e2etest.Test) {
		for _, host := range standbys {
			c.Host(host).Run("umount /sbin/mkfs.ext4 /sbin/resize2fs")
		}
		awaitLack(c, false)
	})
	awaitLack(c, true)

	c.PowerCut(owner)
	c.Served(beside.Shop, owner)
	c.Rejoin(owner)
}
