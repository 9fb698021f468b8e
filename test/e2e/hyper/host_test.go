package hyper

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/explain"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

const agentCommand = "/opt/quorate/bin/quorate-agent"

// onHost runs a command of an operator on a host.
func onHost(c *e2etest.Test, host string, args ...string) (string, error) {
	c.Helper()
	out, err := c.Exec(c.Ctx, host, append([]string{agentCommand}, args...)...)
	c.Logf("%s$ quorate-agent %s\n%s%v", host, strings.Join(args, " "), out, err)
	return out, err
}

// mustOnHost wants the command to succeed and to say something.
func mustOnHost(c *e2etest.Test, host, want string, args ...string) {
	c.Helper()
	if out, err := onHost(c, host, args...); err != nil || !strings.Contains(out, want) {
		c.Fatalf("want %q", want)
	}
}

// refusedOnHost wants the command to fail and to say why.
func refusedOnHost(c *e2etest.Test, host, want string, args ...string) {
	c.Helper()
	if out, err := onHost(c, host, args...); err == nil || !strings.Contains(out+err.Error(), want) {
		c.Errorf("want a refusal with %q", want)
	}
}

// told waits for an Event of an object with all the words.
func told(c *e2etest.Test, kind, name string, words ...string) {
	c.Helper()
	c.Await(fmt.Sprintf("an Event of %s %s with %q", kind, name, words), func(ctx context.Context) (bool, string, error) {
		events, err := c.Cluster.Events(ctx, kind, name)
		return err == nil && slices.ContainsFunc(events, func(e string) bool {
			return !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(e, w) })
		}), fmt.Sprintf("%q, %v", events, err), nil
	})
}

// The control plane is gone, and operators steer from the hosts: a move, a drain and a resume, offline and online, each from another host. When
// it is back, what they asked for is in the specs with who asked, and nothing moves because of that.
func TestOperatorsOnHosts(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	refusedOnHost(c, "node-b", "kubectl annotate resourcegroups.quorate.io/shop", "move", "rg/shop", "node-b")
	refusedOnHost(c, "node-b", "kubectl quorate explain rg/shop", "explain", "rg/shop")
	c.Must(c.StopAPI(c.Ctx))
	c.AwaitJournal(true, c.Hosts...)

	out, err := onHost(c, "node-c", "explain", "rg/shop", "-o", "json")
	c.Must(err)
	e := &explain.Explained{}
	c.Must(json.Unmarshal([]byte(out), e))
	if e.Owner != "node-a" || len(e.Nodes) != len(c.Hosts) || e.State != string(v1alpha1.GroupOnline) {
		t.Errorf("explained: %+v", e)
	}
	refusedOnHost(c, "node-b", `there is no group "shpo"; did you mean "shop"?`, "move", "rg/shpo", "node-b")

	mustOnHost(c, "node-b", "Online on node-c", "move", "rg/shop", "node-c")
	c.Visited(shop)
	mustOnHost(c, "node-a", "node-b is drained", "drain", "node-b")
	refusedOnHost(c, "node-c", "drained", "move", "rg/news", "node-b")
	mustOnHost(c, "node-b", "is Offline", "offline", "rg/news", "-n", "demo")
	if _, err := c.Visit(c.Ctx, news); err == nil {
		t.Error("news is served although it was taken offline")
	}
	mustOnHost(c, "node-b", "is Online on", "online", "rg/news")
	s := c.Agent("node-a")
	if !slices.ContainsFunc(s.Decided, func(d nodeagent.LocalDecision) bool {
		return d.Object == "node/node-b" && strings.Contains(d.By, "on node-a")
	}) {
		t.Errorf("the status of node-a tells of %+v", s.Decided)
	}

	on := [2]string{c.Visited(shop).Host, c.Visited(news).Host}
	pids := [2]string{process(c, shop, on[0]), process(c, news, on[1])}
	a, b := watch(c, shop), watch(c, news)
	startAPI(c, c.Hosts...)
	written(c, c.Hosts...)
	wishes(c)
	time.Sleep(3 * time.Second)
	a.quiet(c)
	b.quiet(c)
	if now := [2]string{process(c, shop, on[0]), process(c, news, on[1])}; now != pids {
		t.Errorf("the catching up has restarted processes: %v, then %v", pids, now)
	}
	n := c.Node("node-b")
	c.Edit(n, func() { n.Spec.Availability = v1alpha1.AvailabilityAvailable })
	c.Must(c.Home(c.Ctx, shop, news)) // what an operator has moved does not fail back by itself
}

// wishes wants in the API server what was asked for on the hosts, with the Events.
func wishes(c *e2etest.Test) {
	c.Helper()
	n := c.Node("node-b")
	if n.Spec.Availability != v1alpha1.AvailabilityDrained || n.Annotations[v1alpha1.AskedOnHostAnnotation] == "" {
		c.Errorf("node-b is %q, marked %v", n.Spec.Availability, n.Annotations)
	}
	for _, s := range []beside.Site{shop, news} {
		g := c.Group(s.Group)
		if g.Spec.DesiredState == v1alpha1.DesiredOffline || g.Annotations[v1alpha1.MoveToAnnotation] != "" {
			c.Errorf("%s is wanted %q, with %v", s.Group, g.Spec.DesiredState, g.Annotations)
		}
	}
	told(c, "Node", "node-b", "on node-a asked for it to be drained")
	told(c, "ResourceGroup", shop.Group, "on node-b asked for it to be moved to node-c")
	told(c, "ResourceGroup", news.Group, "on node-b asked for it to be taken offline")
}
