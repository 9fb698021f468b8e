package failover

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/observe"
)

// TestClientsWriteThroughFailovers keeps one set of clients, open files and locks through all of its steps.
func TestClientsWriteThroughFailovers(t *testing.T) {
	cuts, err := strconv.Atoi(cmp.Or(os.Getenv("QUORATE_POWER_CUTS"), "20"))
	if err != nil || cuts < 1 {
		t.Fatalf("QUORATE_POWER_CUTS=%q: use a number of power cuts, such as 20", os.Getenv("QUORATE_POWER_CUTS"))
	}
	ctx := context.WithoutCancel(t.Context()) // the cleanups stop the clients, after the guest's log has been read
	beside.Audit(t, bed.Lab)
	c := startClients(t, ctx)
	t.Cleanup(func() {
		if t.Failed() {
			c.dump(t)
		}
	})
	c.waitForAll(t, ctx, time.Now())
	step := func(name string, run func(*testing.T, context.Context)) {
		if !t.Run(name, func(t *testing.T) { run(t, ctx) }) {
			t.FailNow()
		}
	}
	step("agent restart", c.restartAgent)
	step("planned move with undelivered replies", c.moveWithUndeliveredReplies)
	step("planned move", c.move)
	for cut := range cuts {
		step(fmt.Sprintf("power cut %d", cut+1), c.cutPower)
	}
	step("control: unflushed writes were lost", c.controlLoss)
	step("control: a released lock is granted", c.controlLocks)
	step("control: a replaced file has a stale handle", c.controlStaleHandle)
	for _, w := range c.writers {
		t.Logf("%s: %d acknowledged writes", w.Name, len(w.acknowledged(c.disruptions)))
	}
}

// restartAgent kills the owner's agent. The servers must keep running, and no client may see an error.
func (c *clients) restartAgent(t *testing.T, ctx context.Context) {
	owner := commonOwner(t, ctx)
	// A restarted server would listen on a socket with another inode number.
	listeners := func() string {
		out, err := bed.Exec(ctx, owner, "sh", "-c", "ss -Htlne | grep -E ':(445|2049) ' | grep -o 'ino:[0-9]*' | sort")
		must(t, err)
		return out
	}
	before := listeners()
	old, err := observe.AgentStatus(ctx, bed, owner)
	must(t, err)
	must(t, bed.KillProcess(ctx, owner, "agent"))
	must(t, observe.Wait(ctx, fileserver.Timeout, "a new agent has both groups online", func(ctx context.Context) (bool, string, error) {
		s, err := observe.AgentStatus(ctx, bed, owner)
		if err != nil {
			return false, "", err
		}
		pending := slices.ContainsFunc(s.Groups, func(g nodeagent.LocalGroup) bool { return g.State != model.GroupOnline })
		return s.PID != old.PID && len(s.Groups) == len(old.Groups) && !pending, fmt.Sprintf("process %d has %+v", s.PID, s.Groups), nil
	}))
	c.waitForAll(t, ctx, time.Now())
	if now := commonOwner(t, ctx); now != owner {
		t.Errorf("the groups moved from %s to %s", owner, now)
	}
	if after := listeners(); after != before || before == "" {
		t.Errorf("the servers were restarted: their sockets were %q and are %q", before, after)
	}
	c.check(t, ctx)
}

func (c *clients) move(t *testing.T, ctx context.Context) {
	owner := commonOwner(t, ctx)
	c.disrupt(t, ctx, func() { moveAway(t, ctx, owner) })
}

// moveWithUndeliveredReplies leaves sockets with unacknowledged data on the old owner. The next step returns the addresses to that
// host, where those sockets must not keep the clients that reuse their ports from being reset.
func (c *clients) moveWithUndeliveredReplies(t *testing.T, ctx context.Context) {
	owner := commonOwner(t, ctx)
	run := func(command ...string) string {
		out, err := bed.Exec(ctx, owner, command...)
		must(t, err)
		return out
	}
	c.disrupt(t, ctx, func() {
		run("nft", "add table ip lossy; add chain ip lossy out { type filter hook postrouting priority 0; }; "+
			"add rule ip lossy out ip daddr "+guestAddress+" tcp sport 2049 drop")
		defer run("nft", "delete table ip lossy")
		must(t, observe.Wait(ctx, fileserver.Timeout, "each NFS connection has an undelivered reply", func(context.Context) (bool, string, error) {
			sockets := run("ss", "-Htn", "state", "established", "sport", "2049", "dst", guestAddress)
			return sockets != "" && !emptySendQueue.MatchString(sockets), sockets, nil
		}))
		moveAway(t, ctx, owner)
	})
}

// emptySendQueue matches a line of ss whose second column is 0.
var emptySendQueue = regexp.MustCompile(`(?m)^\d+ +0 `)

func moveAway(t *testing.T, ctx context.Context, owner string) {
	t.Helper()
	for _, g := range groups {
		must(t, bed.Cluster.Move(ctx, fileserver.Timeout, g.Name, otherOwner(owner)))
	}
}

func (c *clients) cutPower(t *testing.T, ctx context.Context) {
	owner := commonOwner(t, ctx)
	time.Sleep(rand.N(2 * pause)) // at any point of the clients' cycles
	c.disrupt(t, ctx, func() {
		_, err := bed.Kill(ctx, owner)
		must(t, err)
	})
	if now := commonOwner(t, ctx); now == owner {
		t.Fatalf("the groups are still assigned to %s", owner)
	}
	must(t, bed.Start(ctx, owner))
	must(t, servers.StartRPCBind(ctx, owner))
	must(t, bed.Cluster.WaitNodes(ctx, fileserver.Timeout, v1alpha1.NodeUp, bed.Hosts...))
}

// disrupt calls stopServers, waits until every client has written to the new servers, and checks the result.
func (c *clients) disrupt(t *testing.T, ctx context.Context, stopServers func()) {
	t.Helper()
	began := time.Now()
	earlier := map[*writer][]int{}
	for _, w := range c.writers {
		earlier[w] = w.acknowledged(c.disruptions)
	}
	stopServers()
	stopped := time.Now()
	c.disruptions = append(c.disruptions, period{began, stopped})
	var waits []string
	for w, success := range c.waitForAll(t, ctx, stopped) {
		w.outages = append(w.outages, period{began, success.Began})
		waits = append(waits, fmt.Sprintf("%s %.1f", w.Name, success.Ended.Sub(began).Seconds()))
	}
	slices.Sort(waits)
	t.Logf("seconds until the next write: %s", strings.Join(waits, ", "))
	c.check(t, ctx)
	for w, numbers := range earlier {
		if w.read != nil {
			w.checkReadBack(t, ctx, numbers[len(numbers)-1])
		}
	}
}

// waitForAll waits until, after a moment, every writer has written and every rival has been refused its lock.
func (c *clients) waitForAll(t *testing.T, ctx context.Context, moment time.Time) map[*writer]fileserver.Attempt {
	t.Helper()
	successes := map[*writer]fileserver.Attempt{}
	for _, w := range append([]*writer{c.control}, c.writers...) {
		wait := w.SuccessAfter
		if w.kind == blocking {
			wait = w.FlawlessUntil
		}
		success, err := wait(ctx, moment)
		must(t, err)
		successes[w] = success
	}
	for _, l := range c.locks {
		_, err := l.asking.FlawlessUntil(ctx, moment)
		must(t, err)
	}
	return successes
}

// check verifies every write that was ever acknowledged, and every error that a writer has reported.
func (c *clients) check(t *testing.T, ctx context.Context) {
	t.Helper()
	root := ownerRoot(t, ctx)
	for _, w := range c.writers {
		w.checkErrors(t)
		numbers := w.acknowledged(c.disruptions)
		if lost := w.lost(root, numbers); len(lost) > 0 {
			t.Errorf("%s: %d of %d acknowledged writes are lost; the first is %s", w.Name, len(lost), len(numbers), lost[0])
		}
	}
}

func (c *clients) dump(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	log, err := c.guest.Run(ctx, "sh", "-c", "dmesg | tail -n 15")
	t.Logf("the guest's kernel log (%v):\n%s", err, log)
	for _, g := range groups {
		log, err := servers.OnOwner(ctx, g, "sh", "-c", "grep -hv :TIRPC /run/quorate/shares/*."+g.Name+".*.log | tail -n 20")
		t.Logf("the servers' logs of %s (%v):\n%s", g.Name, err, log)
	}
	bed.Dump(t, beside.Site{Group: modern.Name}, beside.Site{Group: legacy.Name})
}

// commonOwner waits until both groups are online, and returns their host.
func commonOwner(t *testing.T, ctx context.Context) string {
	t.Helper()
	var hosts []string
	for _, g := range groups {
		must(t, bed.Cluster.WaitOnline(ctx, fileserver.Timeout, g.Name, ""))
		host, err := servers.Owner(ctx, g)
		must(t, err)
		hosts = append(hosts, host)
	}
	if hosts[0] != hosts[1] {
		t.Fatalf("the groups are on different hosts: %v", hosts)
	}
	return hosts[0]
}

func otherOwner(host string) string { return owners[1-slices.Index(owners, host)] }

// ownerRoot is where this process sees the owner's file system.
func ownerRoot(t *testing.T, ctx context.Context) string {
	t.Helper()
	pid, err := bed.PID(commonOwner(t, ctx))
	must(t, err)
	return fmt.Sprintf("/proc/%d/root", pid)
}
