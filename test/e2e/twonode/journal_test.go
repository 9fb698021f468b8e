package twonode

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// autonomous has the hosts decide without the API server, or no longer, with votes that do not follow the view: one host alone needs the
// vote of the witness.
func autonomous(c *e2etest.Test, on bool) {
	c.Helper()
	policy := v1alpha1.AutonomyDisabled
	if on {
		policy = v1alpha1.AutonomyEnabled
	}
	c.Must(c.Cluster.SetAutonomy(c.Ctx, "demo", policy))
	quorum := &v1alpha1.QuorumConfig{}
	quorum.Name = "demo"
	c.Patch(quorum, fmt.Sprintf(`{"spec": {"dynamicVotes": %t}}`, !on))
	script := fmt.Sprintf(`cat /var/lib/quorate/*.json | grep -q '"dynamicVotes": *%t' && (test -e /var/lib/quorate/journal.gz || ! %t)`, !on, on)
	for _, host := range hosts {
		c.Host(host).Eventually(script)
	}
}

// servedAlone waits until a host serves both sites by the journal, and returns what they count and at which epochs they are.
func servedAlone(c *e2etest.Test, host string) (counts [2]int, epochs map[string]int64) {
	c.Helper()
	for i, s := range sites {
		c.Await(s.Group+" is served by "+host, func(ctx context.Context) (bool, string, error) {
			v, err := c.Visit(ctx, s)
			counts[i] = v.Count
			return err == nil && v.Host == host, fmt.Sprintf("served by %q, %v", v.Host, err), nil
		})
	}
	s := c.Agent(host)
	if s.Journal == "" {
		c.Errorf("%s does not go by a journal", host)
	}
	epochs = map[string]int64{}
	for _, g := range s.Groups {
		epochs[g.Group[strings.LastIndex(g.Group, "/")+1:]] = int64(g.Epoch)
	}
	return counts, epochs
}

// The API server is gone and one host dies: the other decides by the vote of the witness alone, and serves all. Then it dies too, and the
// first comes back, alone: it goes by the journal that the witness keeps. When the API server is back, the decisions of both are in it,
// although the host that made the first of them is still dead.
func TestJournalOnTheWitness(t *testing.T) {
	c := bed.Begin(t)
	first := held(c, "")
	c.Defer(func(c *e2etest.Test) {
		c.RepairLab()
		autonomous(c, false)
	})
	autonomous(c, true)
	journalOnTheWitness(c, first)
}

// journalOnTheWitness runs that scenario. first holds the witness.
func journalOnTheWitness(c *e2etest.Test, first string) {
	t := c.T
	second := other(first)
	c.Must(c.StopAPI(c.Ctx))
	for _, host := range hosts {
		c.AwaitAgent(host, "goes by the journal", func(s *nodeagent.LocalStatus) bool { return s.Journal != "" })
	}
	cl := watch(c)
	c.PowerCut(first)
	_, before := servedAlone(c, second)
	time.Sleep(500 * time.Millisecond)
	for i, s := range sites {
		r, err := cl.probes[i].Stop()
		c.Must(err)
		for _, o := range r.Outages {
			t.Logf("clients of %s waited %s while %s took over", s.Group, o.Length, second)
			if o.Length > bound || !o.Ended {
				t.Errorf("clients of %s waited %s: %+v", s.Group, o.Length, o)
			}
		}
		cl.before[i] += r.Good
	}
	c.PowerCut(second)
	c.PowerOn(first)
	counts, after := servedAlone(c, first)
	for i, s := range sites {
		if after[s.Group] <= before[s.Group] || s.Home == first && before[s.Group] < 512 {
			t.Errorf("%s is at epoch %d on %s, and was at %d on %s", s.Group, after[s.Group], first, before[s.Group], second)
		}
		if counts[i] < cl.before[i] {
			t.Errorf("%s counted %d acknowledged visits, and %d now", s.Group, cl.before[i], counts[i])
		}
		t.Logf("%s: epoch %d on %s, %d on %s", s.Group, before[s.Group], second, after[s.Group], first)
	}

	c.Must(c.StartAPI(c.Ctx))
	for _, s := range sites {
		c.AwaitOnline(s.Group, first)
	}
	c.AwaitAgent(first, "what was decided is written", func(s *nodeagent.LocalStatus) bool { return s.Journal == "" })
	for _, s := range sites {
		events, err := c.Cluster.Events(c.Ctx, "ResourceGroup", s.Group)
		c.Must(err)
		for _, way := range [][2]string{{first, second}, {second, first}} {
			told := func(e string) bool { return strings.Contains(e, "FailoverCompleted: from "+way[0]+" to "+way[1]+" ") }
			if (way[0] == second || s.Home == first) && !slices.ContainsFunc(events, told) {
				t.Errorf("the API does not tell that %s went from %s to %s: %q", s.Group, way[0], way[1], events)
			}
		}
	}
	c.PowerOn(second)
	c.AwaitUp(hosts...)
}
