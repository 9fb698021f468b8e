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

// The API server freezes while the owner stops the group, and the hosts complete the move at the reserved epoch.
func TestMoveWithFrozenAPI(t *testing.T) {
	const target = "node-c"
	c := bed.Begin(t)
	before, err := c.Cluster.Group(c.Ctx, shop.Group)
	c.Must(err)
	owner, epoch := before.Status.Assignment.Node, before.Status.Assignment.Epoch
	logs := map[string]func() string{owner: followLog(c, owner, "agent"), target: followLog(c, target, "agent")}
	awaitApplied := func(host string, run bool, epoch int64) {
		c.Await(fmt.Sprintf("%s applies epoch %d", host, epoch), func(context.Context) (bool, string, error) {
			return applied(logs[host](), run, epoch), "", nil
		})
	}
	c.Host(owner).Run("pkill -STOP quorate-visits") // the stop lasts until the API server is frozen
	c.Must(c.Cluster.Annotate(c.Ctx, shop.Group, v1alpha1.MoveToAnnotation, target))
	awaitApplied(owner, false, epoch+1)
	c.Must(c.FreezeAPI(c.Ctx))
	c.Host(owner).Run("pkill -CONT quorate-visits || true")
	awaitApplied(target, true, epoch+2)
	c.Host(target).Eventually("ip -br addr | grep -F " + shop.Address)
	c.Must(c.ThawAPI(c.Ctx))
	c.Must(c.Cluster.WaitGroup(c.Ctx, time.Minute, shop.Group, "shows the move", func(g *v1alpha1.ResourceGroup) bool {
		return g.Status.Owner == target && g.Status.State == v1alpha1.GroupOnline && g.Status.LastMove.Outcome == v1alpha1.MoveCompleted
	}))
}

// followLog returns a function that reads what a program has logged since now. Earlier tests of the same lab have
// logged the same names and epochs.
func followLog(c *e2etest.Test, host, program string) func() string {
	path := c.LogFile(host, program)
	start := len(c.ReadFile(path))
	return func() string { return c.ReadFile(path)[start:] }
}

func applied(log string, run bool, epoch int64) bool {
	plain := strings.NewReplacer(`"`, "", ":", "=", ",", " ").Replace(log)
	for line := range strings.Lines(plain) {
		if strings.Contains(line, shop.Group) && strings.Contains(line, fmt.Sprintf("run=%t epoch=%d ", run, epoch)) {
			return true
		}
	}
	return false
}
