package spare

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
)

const standby = "node-d"

var (
	bed   *beside.Bed
	must  = beside.Must
	sites = []beside.Site{site("north", "10.77.2.151", "node-a"), site("east", "10.77.2.152", "node-b"), site("south", "10.77.2.153", "node-c")}
)

func site(group, address, home string) beside.Site {
	return beside.Site{Group: group, URL: "http://" + address + "/", Address: address, Home: home}
}

func TestMain(m *testing.M) {
	os.Exit(beside.Main(m, lab.Options{Name: "spare", Hosts: 4}, "../../../config/samples/three-plus-one", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Home(ctx, sites...)
	}))
}

// begin starts a test from the healthy state, with the live audit beside it.
func begin(t *testing.T) context.Context {
	t.Helper()
	ctx := bed.Begin(t, sites...)
	must(t, bed.Cluster.Forgive(ctx, beside.Recovery, bed.Hosts...))
	must(t, bed.Home(ctx, sites...))
	beside.Audit(t, bed.Lab)
	return ctx
}

// loseHome cuts the power of a site's host under writing clients. The standby must go on with all that was acknowledged.
func loseHome(t *testing.T, ctx context.Context, s beside.Site) {
	t.Helper()
	before, clients := bed.Visited(t, ctx, s), bed.Watch(t, ctx, s)
	time.Sleep(time.Second)
	_, err := bed.Kill(ctx, s.Home)
	must(t, err)
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, s.Group, standby))
	time.Sleep(time.Second)
	report, err := clients.Stop()
	must(t, err)
	for _, o := range report.Outages {
		t.Logf("clients of %s waited %s", s.Group, o.Length)
	}
	if after := bed.Visited(t, ctx, s); after.Host != standby || after.Count <= before.Count+report.Good {
		t.Errorf("%s counted %d and acknowledged %d more; now %s counts %d", s.Group, before.Count, report.Good, after.Host, after.Count)
	}
}

// Two hosts are lost, one after the other: the standby takes the groups of both, and gives each back when its host returns. The third group
// is left alone.
func TestStandbyTakesOver(t *testing.T) {
	ctx := begin(t)
	lost, bystander := []beside.Site{sites[0], sites[2]}, sites[1] // the lab's managers are on the first two hosts: one is needed
	before := bed.Visited(t, ctx, bystander)
	for _, s := range lost {
		loseHome(t, ctx, s)
	}
	for _, s := range lost {
		away := bed.Visited(t, ctx, s)
		must(t, bed.Start(ctx, s.Home))
		if back := bed.Served(t, ctx, s, standby); back.Host != s.Home || back.Count <= away.Count {
			t.Errorf("%s was %+v, and is %+v", s.Group, away, back)
		}
	}
	bed.NothingOn(t, ctx, standby, sites...)
	if after := bed.Visited(t, ctx, bystander); after.Host != before.Host || after.PID != before.PID {
		t.Errorf("%s was disturbed: %+v, then %+v", bystander.Group, before, after)
	}
}
