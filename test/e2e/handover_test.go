package e2e

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// The API server freezes while the owner stops the group, and the hosts complete the move at the reserved epoch.
func TestMoveWithFrozenAPI(t *testing.T) {
	const target = "node-c"
	c := bed.Begin(t)
	before, err := c.Cluster.Group(c.Ctx, shop.Group)
	c.Must(err)
	owner, epoch := before.Status.Assignment.Node, before.Status.Assignment.Epoch
	awaitApplied := func(host string, run bool, epoch int64) {
		c.Await(fmt.Sprintf("%s applies epoch %d", host, epoch), func(context.Context) (bool, string, error) {
			log, err := os.ReadFile(c.LogFile(host, "agent"))
			return applied(string(log), run, epoch), "", err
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

func applied(log string, run bool, epoch int64) bool {
	plain := strings.NewReplacer(`"`, "", ":", "=", ",", " ").Replace(log)
	for line := range strings.Lines(plain) {
		if strings.Contains(line, shop.Group) && strings.Contains(line, fmt.Sprintf("run=%t epoch=%d ", run, epoch)) {
			return true
		}
	}
	return false
}
