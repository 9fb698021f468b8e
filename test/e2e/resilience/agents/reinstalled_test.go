package agents

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

func setVotes(c *e2etest.Test, node string, votes int) {
	c.Helper()
	c.Patch(c.Node(node), fmt.Sprintf(`{"spec":{"votes":%d}}`, votes))
}

func awaitVoters(c *e2etest.Test, voters string) {
	c.Helper()
	c.AwaitAgent("node-b", "the voters are "+voters, func(s *nodeagent.LocalStatus) bool {
		return s.Acting && strings.HasSuffix(s.Record, "voters "+voters)
	})
}

// TestReinstalledHostGetsTheOnlyVote covers rule R11a. Of two voters only the one with the lower id counts, so the vote
// passes from the host that serves to a host without a vote record.
func TestReinstalledHostGetsTheOnlyVote(t *testing.T) {
	c := bed.Begin(t)
	setVotes(c, "node-a", 0)
	setVotes(c, "node-c", 0)
	awaitVoters(c, "2")
	before := c.Visited(beside.News)

	c.Must(c.StopProcess(c.Ctx, "node-a", "agent"))
	c.Host("node-a").Run("find /var/lib/quorate -mindepth 1 -delete; sync -f /var/lib/quorate")
	c.PowerCut("node-a")
	c.Served(beside.Shop, "node-a")

	setVotes(c, "node-a", 1)
	c.Rejoin("node-a")
	awaitVoters(c, "1,2")
	c.WantSameProcess(before, c.Visited(beside.News))

	setVotes(c, "node-c", 1)
	awaitVoters(c, "1,2,3")
}
