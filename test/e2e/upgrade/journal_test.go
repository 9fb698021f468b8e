package upgrade

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/observe"
)

// upgradeWithPendingJournal has each release read the other's journal and witness while the API server is down.
// It starts and ends with old agents on all hosts.
func upgradeWithPendingJournal(c *e2etest.Test) {
	c.Helper()
	c.Must(c.StopAPI(c.Ctx))
	c.AwaitJournal(true, c.Hosts...)
	cutPower(c, beside.Shop)
	waitForWitnessVote(c, "node-b", "node-c")
	keepsJournal(c, "node-c", newer)

	// The new agent is now alone, and has quorum only through the witness that the old agents wrote.
	cutPower(c, beside.News)
	keepsJournal(c, "node-c", older)

	was := c.Visited(beside.Shop)
	c.Must(c.StartAPI(c.Ctx))
	c.AwaitJournal(false, "node-c")
	c.AwaitOnline(beside.Shop.Group, "node-c")
	if now := c.Visited(beside.Shop); now.PID != was.PID {
		c.Errorf("writing the journal to the API restarted the application: %+v, then %+v", was, now)
	}
	c.Must(errors.Join(c.Start(c.Ctx, "node-a"), c.Start(c.Ctx, "node-b")))
	for _, s := range sites {
		c.AwaitOnline(s.Group, s.Home)
	}
}

// cutPower kills a site's host and waits until another one serves it.
func cutPower(c *e2etest.Test, s beside.Site) {
	c.Helper()
	host, was := s.Home, c.Visited(s)
	c.PowerCut(host)
	now := c.Served(s, host)
	if was.Host != host || now.Count <= was.Count {
		c.Errorf("%s answered %+v before %s died and %+v after", s.Group, was, host, now)
	}
	c.Logf("%s died while the API server was down; %s serves %s", host, now.Host, s.Group)
}

func waitForWitnessVote(c *e2etest.Test, hosts ...string) {
	c.Helper()
	for _, host := range hosts {
		c.AwaitAgent(host, "the witness votes on "+host, func(s *nodeagent.LocalStatus) bool {
			return strings.Contains(s.Record, "witness")
		})
	}
}

// keepsJournal replaces a host's agent, which must know its predecessor's decisions and restart nothing.
func keepsJournal(c *e2etest.Test, host string, r *release) {
	c.Helper()
	var last nodeagent.LocalDecision
	c.Await(host+" has a journal", func(ctx context.Context) (bool, string, error) {
		s, err := observe.AgentStatus(ctx, c, host)
		if err != nil || len(s.Decided) == 0 {
			return false, "no decisions", err
		}
		last = s.Decided[len(s.Decided)-1]
		return true, "", nil
	})
	was := c.Visited(beside.Shop)
	restartAgent(c, host, r)
	c.AwaitAgent(host, fmt.Sprintf("%s knows %+v", r.version, last), func(s *nodeagent.LocalStatus) bool {
		return slices.ContainsFunc(s.Decided, func(d nodeagent.LocalDecision) bool {
			return d.Time.Equal(last.Time) && d.Object == last.Object
		})
	})
	// An agent that cannot read its journal gets one from its peers, and sets the file aside.
	if files, err := c.Exec(c.Ctx, host, "ls", "/var/lib/quorate"); err != nil || strings.Contains(files, "unreadable") {
		c.Errorf("the state directory of %s has %q, %v", host, files, err)
	}
	c.WantSameProcess(was, c.Visited(beside.Shop))
}
