package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// balancedSample is the sample of a group of mode LoadBalanced.
const balancedSample = "../../config/samples/load-balanced.yaml"

// onMembers waits until the group of the sample is Online on just these hosts, by its status and by what runs there.
func onMembers(c *e2etest.Test, on ...string) *v1alpha1.ResourceGroup {
	c.Helper()
	var group *v1alpha1.ResourceGroup
	c.AwaitGroup("pages", "pages is online on "+strings.Join(on, ", "), func(g *v1alpha1.ResourceGroup) bool {
		group = g
		var has []string
		for _, m := range g.Status.Members {
			if !m.Withdrawn {
				has = append(has, m.Node)
			}
		}
		all := fmt.Sprintf("%d/%[1]d", len(on))
		return g.Status.State == v1alpha1.GroupOnline && g.Status.MembersOnline == all && strings.Join(has, " ") == strings.Join(on, " ")
	})
	for _, host := range on {
		if _, err := pagesPID(c.Ctx, host); err != nil {
			c.Errorf("pages is Online on %s, and nothing of it runs there: %v", host, err)
		}
		if out, err := c.Exec(c.Ctx, host, "curl", "-sS", "--max-time", "2", "http://127.0.0.1:8090/"); err != nil || !strings.Contains(out, host) {
			c.Errorf("%s answers %q: %v", host, out, err)
		}
	}
	return group
}

func pagesPID(ctx context.Context, host string) (string, error) {
	out, err := bed.Exec(ctx, host, "pgrep", "-f", "[q]uorate-visits.*:8090")
	return strings.TrimSpace(out), err
}

// noPages waits until nothing of the group runs on the hosts.
func noPages(c *e2etest.Test, on ...string) {
	c.Helper()
	for _, host := range on {
		c.Await("nothing of pages on "+host, func(ctx context.Context) (bool, string, error) {
			pid, err := pagesPID(ctx, host)
			return err != nil && pid == "", pid, nil
		})
	}
}

// A group of mode LoadBalanced is online on every host. One that is killed loses it and gets it back, one that is drained loses it, one
// whose agent is restarted keeps it, and what is deleted is nowhere.
func TestLoadBalancedGroup(t *testing.T) {
	c := bed.Begin(t)
	manifests := c.ReadFile(balancedSample)
	if all := beside.Objects(t, manifests); len(all) != 2 {
		t.Fatalf("the sample has %d objects, want 2", len(all))
	}
	c.Create(manifests)
	a, b, third := hosts[0], hosts[1], hosts[2]
	onMembers(c, a, b, third)

	c.PowerCut(third)
	onMembers(c, a, b)
	c.PowerOn(third)
	back := onMembers(c, a, b, third)
	if m := back.Status.Members[2]; m.Generation < 2 {
		t.Errorf("%s is back in generation %d: a new life was wanted", third, m.Generation)
	}

	before, err := pagesPID(c.Ctx, b)
	c.Must(err)
	drain(c, a, v1alpha1.AvailabilityDrained)
	onMembers(c, b, third)
	noPages(c, a)
	drain(c, a, v1alpha1.AvailabilityAvailable)
	onMembers(c, a, b, third)

	killAgent(c, b)
	time.Sleep(2 * time.Second)
	onMembers(c, a, b, third)
	if after, err := pagesPID(c.Ctx, b); err != nil || after != before {
		t.Errorf("process %s of %s became %q: others came and went, and its agent was restarted (%v)", before, b, after, err)
	}

	c.Delete(manifests)
	noPages(c, hosts...)
}

// drain edits where a node stands.
func drain(c *e2etest.Test, node string, to v1alpha1.Availability) {
	c.Helper()
	n := c.Node(node)
	c.Edit(n, func() { n.Spec.Availability = to })
}
