package withoutapi

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

var bed = &e2etest.Suite{Options: lab.Options{Name: "withoutapi"}}

func TestMain(m *testing.M) {
	os.Exit(bed.Main(m, func(ctx context.Context) error {
		return errors.Join(bed.Cluster.SetAutonomy(ctx, "demo", v1alpha1.AutonomyEnabled), bed.Home(ctx, e2etest.Demo...))
	}))
}

// awaitStored waits until a file in every host's state directory contains the text.
func awaitStored(c *e2etest.Test, file, text string, hosts ...string) {
	c.Helper()
	for _, host := range hosts {
		c.Host(host).Eventually(`gzip -cdf "/var/lib/quorate/$1" | grep -q "$2"`, file, text)
	}
}

func stopAPI(c *e2etest.Test) {
	c.Helper()
	c.Must(c.StopAPI(c.Ctx))
	c.AwaitJournal(true, c.Hosts...)
}

// awaitReplay waits until the manager has replayed the journal.
func awaitReplay(c *e2etest.Test) {
	c.Helper()
	c.AwaitJournal(false, c.Hosts...)
	c.AwaitUp(c.Hosts...)
}

// onlineAt returns the epoch at which the host has the group online, or 0.
func onlineAt(s *nodeagent.LocalStatus, group string) model.Epoch {
	at := slices.IndexFunc(s.Groups, func(g nodeagent.LocalGroup) bool { return g.Group == "demo/"+group && g.State == model.GroupOnline })
	if at < 0 {
		return 0
	}
	return s.Groups[at].Epoch
}

// processes lists the ids of the processes on a host whose command lines match. It fails if there is none.
func processes(c *e2etest.Test, host, pattern string) string {
	c.Helper()
	return c.Host(host).Exec("pgrep", "-f", pattern)
}
