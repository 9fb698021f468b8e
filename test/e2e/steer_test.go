package e2e

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// steered is what the commands that change things write for programs.
type steered struct {
	Follows struct {
		Placement map[string]string `json:"placement"`
	} `json:"follows"`
	Done    bool   `json:"done"`
	Message string `json:"message"`
}

// An operator moves a group, empties a host and gives it back, each with one command. When a command has ended all is as it said beforehand, with
// nothing to wait for, and no acknowledged visit is lost on the way.
func TestSteeredByCommand(t *testing.T) {
	c := bed.Begin(t)
	c.Defer(func(c *e2etest.Test) { drain(c, "node-a", v1alpha1.AvailabilityAvailable) })
	count := c.Ask(shop).Count

	steer(c, "move", "news", "node-c", "-n", "demo")
	runsOn(c, news, "node-c")

	there := steer(c, "drain", "node-a")
	runsOn(c, shop, there.Follows.Placement["demo/"+shop.Group])
	if v := c.Ask(shop); v.Count != count+1 {
		t.Errorf("counted %d, and now %d: acknowledged visits are lost", count, v.Count)
	}
	nothingLeft(c, shop.Address, "/srv/quorate/shop", "node-a")

	steer(c, "resume", "node-a")
	runsOn(c, shop, shop.Home)
	if v := c.Ask(shop); v.Count != count+2 {
		t.Errorf("counted %d, and now %d: acknowledged visits are lost", count+1, v.Count)
	}
}

// steer runs a command that changes something and wants it to succeed.
func steer(c *e2etest.Test, args ...string) steered {
	c.Helper()
	out, code := plugin(c, slices.Concat(args, []string{"-o", "json"})...)
	s := steered{}
	if err := json.Unmarshal(out, &s); err != nil || code != 0 || !s.Done {
		c.Fatalf("kubectl quorate %v: exit code %d, %v: %s", args, code, err, out)
	}
	return s
}

// runsOn wants the group to be online on the node at this moment.
func runsOn(c *e2etest.Test, s site, node string) {
	c.Helper()
	g := c.Group(s.Group)
	if g.Status.State != v1alpha1.GroupOnline || g.Status.Assignment.Node != node {
		c.Errorf("%s is %s on %s, want it Online on %s", s.Group, g.Status.State, g.Status.Assignment.Node, node)
	}
}
