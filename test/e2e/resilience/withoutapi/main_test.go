package withoutapi

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

var (
	bed  *beside.Bed
	must = beside.Must
)

func TestMain(m *testing.M) {
	os.Exit(beside.Main(m, lab.Options{Name: "withoutapi", Hosts: 3}, "../../../../config/samples/demo", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return errors.Join(b.Cluster.SetAutonomy(ctx, "demo", v1alpha1.AutonomyEnabled), b.Home(ctx, beside.Shop, beside.News))
	}))
}

// begin creates objects for one test. At its end the lab is repaired, and then they are deleted.
func begin(t *testing.T, manifests string) context.Context {
	t.Helper()
	beside.Create(t, t.Context(), bed.Cluster, manifests, func(context.Context) {})
	ctx := bed.Begin(t)
	must(t, bed.Home(ctx))
	return ctx
}

// awaitStored waits until a file in every host's state directory contains the text.
func awaitStored(t *testing.T, ctx context.Context, file, text string, hosts ...string) {
	t.Helper()
	for _, host := range hosts {
		must(t, observe.Wait(ctx, beside.Recovery, fmt.Sprintf("%s on %s has %s", file, host, text), func(ctx context.Context) (bool, string, error) {
			out, err := bed.Exec(ctx, host, "sh", "-c", `gzip -cdf "/var/lib/quorate/$0" | grep -q "$1"`, file, text)
			return err == nil, out, nil
		}))
	}
}

func stopAPI(t *testing.T, ctx context.Context) {
	t.Helper()
	must(t, bed.StopAPI(ctx))
	must(t, observe.WaitJournal(ctx, beside.Recovery, bed, true, bed.Hosts...))
}

// awaitReplay waits until the manager has replayed the journal.
func awaitReplay(t *testing.T, ctx context.Context) {
	t.Helper()
	must(t, observe.WaitJournal(ctx, beside.Recovery, bed, false, bed.Hosts...))
	must(t, bed.Cluster.WaitNodes(ctx, beside.Recovery, v1alpha1.NodeUp, bed.Hosts...))
}

// awaitAgent waits until the status of a host's agent meets the condition.
func awaitAgent(t *testing.T, ctx context.Context, host, what string, ok func(*nodeagent.LocalStatus) bool) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, host+": "+what, func(ctx context.Context) (bool, string, error) {
		s, err := observe.AgentStatus(ctx, bed, host)
		return err == nil && ok(s), fmt.Sprintf("%+v, %v", s, err), nil
	}))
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
func processes(t *testing.T, ctx context.Context, host, pattern string) string {
	t.Helper()
	out, err := bed.Exec(ctx, host, "pgrep", "-f", pattern)
	must(t, err)
	return out
}
