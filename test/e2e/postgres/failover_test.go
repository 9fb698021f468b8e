package postgres

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/e2e/internal/ledger"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// PostgreSQL under the agent pgsql of resource-agents.
func TestPowerCutsOCF(t *testing.T) {
	n, _ := cuts(t)
	powerCuts(t, ocf, n)
}

// PostgreSQL as a process of Quorate's own.
func TestPowerCutsProcess(t *testing.T) {
	n, long := cuts(t)
	if !long {
		t.Skip("the OCF variant is enough in `make test`: run `make test-postgres-failover`")
	}
	powerCuts(t, process, n)
}

// PostgreSQL in a container.
func TestPowerCutsContainer(t *testing.T) {
	n, long := cuts(t)
	if !long {
		t.Skip("the OCF variant is enough in `make test`: run `make test-postgres-failover`")
	}
	powerCuts(t, boxed, n)
}

// powerCuts cuts the power of the host that has the database again and again, under a client that writes.
func powerCuts(t *testing.T, v variant, n int) {
	bed.Timeout = time.Duration(n+2) * recovery
	c := bed.Begin(t)
	if v.boxed {
		v.imageFile = imageFile(c)
	}
	w := v.start(c, v.disk)
	defer w.Stop()
	var waited []time.Duration
	for cut := range n {
		took := v.cut(c, w, cut+1)
		waited = append(waited, took)
		found, err := w.Check(c.Ctx)
		c.Must(err)
		t.Logf("cut %d of %d: next acknowledged row after %s; %s", cut+1, n, took.Round(time.Millisecond), found)
		if !found.Sound() {
			t.Fatalf("after cut %d: %s", cut+1, found)
		}
	}
	w.Stop()
	found, err := w.Check(c.Ctx)
	c.Must(err)
	if p := w.Progress(); len(p.Starts) != n+1 {
		t.Errorf("%d cuts, and the server was started %d times: %v, errors %v", n, len(p.Starts), p.Starts, p.Errors)
	}
	slices.Sort(waited)
	t.Logf("%s: %d power cuts; %s", v.group, n, found)
	t.Logf("%s: from the cut to the next acknowledged row: min %s, median %s, max %s", v.group,
		waited[0].Round(time.Millisecond), waited[len(waited)/2].Round(time.Millisecond), waited[len(waited)-1].Round(time.Millisecond))
	if !found.Sound() {
		t.Error(found)
	}
}

// cut waits until rows are written, cuts the power of their host in the middle of it, and waits until others are. It returns how long the
// client had to wait. The host is up again at the end.
func (v variant) cut(c *e2etest.Test, w *ledger.Writer, lives int) time.Duration {
	c.Helper()
	c.Must(w.WaitForRows(c.Ctx, recovery))
	time.Sleep(rand.N(1500 * time.Millisecond)) // at any moment between two of the server's checkpoints, and of the file system's
	owner := c.Owner(v.group)
	report, err := c.Kill(c.Ctx, owner)
	c.Must(err)
	c.Await("rows are acknowledged by another server", func(context.Context) (bool, string, error) {
		p := w.Progress()
		return len(p.Starts) > lives, "errors so far:\n" + strings.Join(p.Errors, "\n"), nil
	})
	// If the host also ran the leading manager, the hosts may decide first, and the API shows the new owner later.
	c.Await("the API shows another owner", func(ctx context.Context) (bool, string, error) {
		now := c.Owner(v.group)
		return now != owner, "the group is on " + now + ", whose power was cut", nil
	})
	c.PowerOn(owner)
	v.equip(c, owner)
	c.AwaitUp(c.Hosts...)
	return w.Progress().Starts[lives].First.Sub(report.Cut.Wall)
}

// TestCutLosesWithoutFsync has the server not wait for the disk: then a power cut must lose rows that were acknowledged, or the tests above
// would prove nothing.
func TestCutLosesWithoutFsync(t *testing.T) {
	if _, long := cuts(t); !long {
		t.Skip("run `make test-postgres-failover`")
	}
	v := process
	bed.Timeout = 4 * recovery
	c := bed.Begin(t)
	w := v.start(c, "disk-7.img")
	defer w.Stop()
	v.sql(c, "ALTER SYSTEM SET fsync = off")
	v.sql(c, "SELECT pg_reload_conf()")
	c.Await("fsync is off", func(ctx context.Context) (bool, string, error) {
		value := v.sql(c, "SHOW fsync")
		return value == "off", value, nil
	})
	c.Must(w.WaitForRows(c.Ctx, recovery))
	time.Sleep(time.Second)
	c.PowerCut(c.Owner(v.group))
	// A server that does not come up at all has lost them too.
	waiting, cancel := context.WithTimeout(c.Ctx, 20*time.Second)
	defer cancel()
	for len(w.Progress().Starts) < 2 && waiting.Err() == nil {
		time.Sleep(50 * time.Millisecond)
	}
	w.Stop()
	found, err := w.Check(waiting)
	t.Logf("without fsync: %s, %v", found, err)
	if err == nil && len(found.Lost) == 0 {
		t.Errorf("a power cut has lost nothing of what was not on the disk: %s", found)
	}
	c.RepairLab()
	c.Must(c.Home(c.Ctx, beside.Shop, beside.News))
}
