package e2etest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// Host runs scripts on a simulated host with `sh -ec`, so the first command that fails ends the script. The arguments are $1, $2 and
// so on. The shell does not apply -e to `! command`, or to a command before && or ||: put such a check last, or append `|| exit`.
type Host struct {
	c    *Test
	name string
}

// Host selects a host, which may be [lab.Client].
func (c *Test) Host(name string) Host { return Host{c, name} }

func (h Host) exec(ctx context.Context, script string, args []string) (string, error) {
	out, err := h.c.Exec(ctx, h.name, append([]string{"sh", "-ec", script, "sh"}, args...)...)
	return strings.TrimSpace(out), err
}

// Try runs a script and returns its trimmed standard output. The error includes the standard error.
func (h Host) Try(script string, args ...string) (string, error) {
	return h.exec(h.c.Ctx, script, args)
}

// Run is Try for a script that must succeed.
func (h Host) Run(script string, args ...string) string {
	h.c.Helper()
	out, err := h.Try(script, args...)
	if err != nil {
		h.c.Fatalf("on %s: %s: %v\n%s", h.name, script, err, out)
	}
	return out
}

// Exec runs a command without a shell. It must succeed. Exec returns its trimmed standard output.
func (h Host) Exec(command ...string) string {
	h.c.Helper()
	out, err := h.c.Exec(h.c.Ctx, h.name, command...)
	if err != nil {
		h.c.Fatalf("on %s: %q: %v\n%s", h.name, command, err, out)
	}
	return strings.TrimSpace(out)
}

// Eventually repeats a script until it succeeds, and returns the output of that run.
func (h Host) Eventually(script string, args ...string) (out string) {
	h.c.Helper()
	h.c.Await("on "+h.name+": "+script, func(ctx context.Context) (_ bool, _ string, err error) {
		out, err = h.exec(ctx, script, args)
		return err == nil, fmt.Sprintf("%s (%v)", out, err), nil
	})
	return out
}

// RunOnAll runs a script on every host of the cluster.
func (c *Test) RunOnAll(script string, args ...string) {
	c.Helper()
	for _, host := range c.Hosts {
		c.Host(host).Run(script, args...)
	}
}

// Others lists the cluster's hosts except one.
func (c *Test) Others(host string) []string {
	return slices.DeleteFunc(slices.Clone(c.Hosts), func(h string) bool { return h == host })
}

// PowerCut cuts the power of all the hosts at once.
func (c *Test) PowerCut(hosts ...string) {
	c.Helper()
	errs := make([]error, len(hosts))
	var cuts sync.WaitGroup
	for i, host := range hosts {
		cuts.Go(func() { _, errs[i] = c.Kill(c.Ctx, host) })
	}
	cuts.Wait()
	c.Must(errors.Join(errs...))
}

// PowerOn starts hosts.
func (c *Test) PowerOn(hosts ...string) {
	c.Helper()
	for _, host := range hosts {
		c.Must(c.Start(c.Ctx, host))
	}
}

// Rejoin starts a host, and waits until its node is Up.
func (c *Test) Rejoin(host string) {
	c.Helper()
	c.PowerOn(host)
	c.AwaitUp(host)
}

// Agent reads the local status of a host's agent.
func (c *Test) Agent(host string) *nodeagent.LocalStatus {
	c.Helper()
	s, err := observe.AgentStatus(c.Ctx, c, host)
	c.Must(err)
	return s
}

// AwaitAgent waits until ok accepts the local status of a host's agent.
func (c *Test) AwaitAgent(host, what string, ok func(*nodeagent.LocalStatus) bool) {
	c.Helper()
	awaitValue(c, host+": "+what, ok, func(ctx context.Context) (*nodeagent.LocalStatus, error) { return observe.AgentStatus(ctx, c, host) })
}

// AwaitJournal waits until the hosts follow their own journal instead of the API server, or until they no longer do.
func (c *Test) AwaitJournal(inUse bool, hosts ...string) {
	c.Helper()
	c.Must(observe.WaitJournal(c.Ctx, c.patience, c, inUse, hosts...))
}

// Ask sends one request to a site, which must answer.
func (c *Test) Ask(s beside.Site) beside.Visit {
	c.Helper()
	v, err := c.Visit(c.Ctx, s)
	if err != nil {
		c.Fatalf("asking %s: %v", s.URL, err)
	}
	return v
}

// WantSameProcess reports an error unless one process gave both answers.
func (c *Test) WantSameProcess(before, after beside.Visit) {
	c.Helper()
	if after.Host != before.Host || after.PID != before.PID {
		c.Errorf("the application was restarted: %+v, then %+v", before, after)
	}
}

// Visited waits for an answer from a site.
func (c *Test) Visited(s beside.Site) beside.Visit {
	c.Helper()
	return c.Bed.Visited(c.T, c.Ctx, s)
}

// Served waits until a host other than lost answers for a site.
func (c *Test) Served(s beside.Site, lost string) beside.Visit {
	c.Helper()
	return c.Bed.Served(c.T, c.Ctx, s, lost)
}

// Watch starts to probe a site, and returns after the first answer.
func (c *Test) Watch(s beside.Site) *lab.Probe {
	c.Helper()
	return c.Bed.Watch(c.T, c.Ctx, s)
}
