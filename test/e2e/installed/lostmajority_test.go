package installed

import (
	"context"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/internal/e2etest"
)

var nextCommand = regexp.MustCompile(`kubectl (quorate quorum force --gone [\w,-]+)`)

// Two of three hosts die together. The command that status prints must bring the sites back on the third.
func TestGoneMajority(t *testing.T) {
	c := bed.Begin(t)
	managerPods, err := pods(c.Ctx, managers)
	c.Must(err)
	survivor := managerPods[0].Spec.NodeName
	lost := c.Others(survivor)

	out, code := c.TryQuorate("quorum", "force", "--yes", "--gone", strings.Join(lost, ","))
	if code != 1 || !strings.Contains(out, "not gone") {
		t.Fatalf("while the hosts answer, the exit code is %d:\n%s", code, out)
	}

	c.PowerCut(lost...)
	var command []string
	c.Await("status gives the command", func(context.Context) (bool, string, error) {
		status, _ := c.TryQuorate("status")
		command = nextCommand.FindStringSubmatch(status)
		return command != nil, status, nil
	})
	t.Log(c.Kubectl(append(strings.Fields(command[1]), "--yes")...))

	for _, site := range e2etest.Demo {
		if visit := c.Ask(site); visit.Host != survivor {
			t.Errorf("%s is served by %s, want %s", site.Group, visit.Host, survivor)
		}
	}

	// Two hosts that boot together could form a quorum before they hear the survivor.
	for _, host := range lost {
		c.PowerOn(host)
		c.AwaitUp(survivor, host)
	}
}
