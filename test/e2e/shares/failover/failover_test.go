package failover

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
)

// TestClientsWriteThroughFailovers keeps one set of clients, open files and locks through all of its steps.
func TestClientsWriteThroughFailovers(t *testing.T) {
	cuts := e2etest.Count(t, "QUORATE_POWER_CUTS", 20)
	c := bed.Begin(t)
	cl := startClients(c)
	c.OnFailure(cl.logServers)
	cl.waitForAll(c, time.Now())
	step := func(name string, run func(*e2etest.Test)) {
		if !c.Step(name, run) {
			t.FailNow()
		}
	}
	step("agent restart", cl.restartAgent)
	step("planned move with undelivered replies", cl.moveWithUndeliveredReplies)
	step("planned move", cl.move)
	for cut := range cuts {
		step(fmt.Sprintf("power cut %d", cut+1), cl.cutPower)
	}
	step("control: unflushed writes were lost", cl.controlLoss)
	step("control: a released lock is granted", cl.controlLocks)
	step("control: a replaced file has a stale handle", cl.controlStaleHandle)
	for _, w := range cl.writers {
		t.Logf("%s: %d acknowledged writes", w.Name, len(w.acknowledged(cl.disruptions)))
	}
}

// restartAgent kills the owner's agent. The servers must keep running, and no client may see an error.
func (cl *clients) restartAgent(c *e2etest.Test) {
	owner := commonOwner(c)
	// A restarted server would listen on a socket with another inode number.
	listeners := func() string {
		return c.Host(owner).Run("ss -Htlne | grep -E ':(445|2049) ' | grep -o 'ino:[0-9]*' | sort")
	}
	before := listeners()
	old := c.Agent(owner)
	c.Must(c.KillProcess(c.Ctx, owner, "agent"))
	c.AwaitAgent(owner, "a new agent has both groups online", func(s *nodeagent.LocalStatus) bool {
		pending := slices.ContainsFunc(s.Groups, func(g nodeagent.LocalGroup) bool { return g.State != model.GroupOnline })
		return s.PID != old.PID && len(s.Groups) == len(old.Groups) && !pending
	})
	cl.waitForAll(c, time.Now())
	if now := commonOwner(c); now != owner {
		c.Errorf("the groups moved from %s to %s", owner, now)
	}
	if after := listeners(); after != before || before == "" {
		c.Errorf("the servers were restarted: their sockets were %q and are %q", before, after)
	}
	cl.check(c)
}

func (cl *clients) move(c *e2etest.Test) {
	owner := commonOwner(c)
	cl.disrupt(c, func() { moveAway(c, owner) })
}

// moveWithUndeliveredReplies leaves sockets with unacknowledged data on the old owner. The next step returns the addresses to that
// host, where those sockets must not keep the clients that reuse their ports from being reset.
func (cl *clients) moveWithUndeliveredReplies(c *e2etest.Test) {
	owner := commonOwner(c)
	run := c.Host(owner).Exec
	cl.disrupt(c, func() {
		run("nft", "add table ip lossy; add chain ip lossy out { type filter hook postrouting priority 0; }; "+
			"add rule ip lossy out ip daddr "+guestAddress+" tcp sport 2049 ip length > 80 drop") // a large request needs its ACKs
		defer run("nft", "delete table ip lossy")
		c.Await("each NFS connection has an undelivered reply", func(context.Context) (bool, string, error) {
			sockets := run("ss", "-Htn", "state", "established", "sport", "2049", "dst", guestAddress)
			return sockets != "" && !emptySendQueue.MatchString(sockets), sockets, nil
		})
		moveAway(c, owner)
	})
}

// emptySendQueue matches a line of ss whose second column is 0.
var emptySendQueue = regexp.MustCompile(`(?m)^\d+ +0 `)

func moveAway(c *e2etest.Test, owner string) {
	c.Helper()
	for _, g := range groups {
		c.Move(g.Name, otherOwner(owner))
	}
}

func (cl *clients) cutPower(c *e2etest.Test) {
	owner := commonOwner(c)
	time.Sleep(rand.N(2 * pause)) // at any point of the clients' cycles
	cl.disrupt(c, func() {
		c.PowerCut(owner)
	})
	if now := commonOwner(c); now == owner {
		c.Fatalf("the groups are still assigned to %s", owner)
	}
	c.PowerOn(owner)
	c.Must(servers.StartRPCBind(c.Ctx, owner))
	c.AwaitUp(c.Hosts...)
}

// disrupt calls stopServers, waits until every client has written to the new servers, and checks the result.
func (cl *clients) disrupt(c *e2etest.Test, stopServers func()) {
	c.Helper()
	began := time.Now()
	earlier := map[*writer][]int{}
	for _, w := range cl.writers {
		earlier[w] = w.acknowledged(cl.disruptions)
	}
	stopServers()
	stopped := time.Now()
	cl.disruptions = append(cl.disruptions, period{began, stopped})
	var waits []string
	for w, success := range cl.waitForAll(c, stopped) {
		w.outages = append(w.outages, period{began, success.Began})
		waits = append(waits, fmt.Sprintf("%s %.1f", w.Name, success.Ended.Sub(began).Seconds()))
	}
	slices.Sort(waits)
	c.Logf("seconds until the next write: %s", strings.Join(waits, ", "))
	cl.check(c)
	for w, numbers := range earlier {
		if w.read != nil {
			w.checkReadBack(c, numbers[len(numbers)-1])
		}
	}
}

// waitForAll waits until, after a moment, every writer has written and every rival has been refused its lock.
func (cl *clients) waitForAll(c *e2etest.Test, moment time.Time) map[*writer]fileserver.Attempt {
	c.Helper()
	successes := map[*writer]fileserver.Attempt{}
	for _, w := range append([]*writer{cl.control}, cl.writers...) {
		wait := w.SuccessAfter
		if w.kind == blocking {
			wait = w.FlawlessUntil
		}
		success, err := wait(c.Ctx, moment)
		c.Must(err)
		successes[w] = success
	}
	for _, l := range cl.locks {
		_, err := l.asking.FlawlessUntil(c.Ctx, moment)
		c.Must(err)
	}
	return successes
}

// check verifies every write that was ever acknowledged, and every error that a writer has reported.
func (cl *clients) check(c *e2etest.Test) {
	c.Helper()
	root := ownerRoot(c)
	for _, w := range cl.writers {
		w.checkErrors(c.T)
		numbers := w.acknowledged(cl.disruptions)
		if lost := w.lost(root, numbers); len(lost) > 0 {
			c.Errorf("%s: %d of %d acknowledged writes are lost; the first is %s", w.Name, len(lost), len(numbers), lost[0])
		}
	}
}

func (cl *clients) logServers(c *e2etest.Test) {
	ctx, cancel := context.WithTimeout(c.Ctx, 20*time.Second)
	defer cancel()
	log, err := cl.guest.Run(ctx, "sh", "-ec", "dmesg | tail -n 15")
	c.Logf("the guest's kernel log (%v):\n%s", err, log)
	for _, g := range groups {
		log, err := servers.OnOwner(ctx, g, "sh", "-ec", "grep -hv :TIRPC /run/quorate/shares/*."+g.Name+".*.log | tail -n 20")
		c.Logf("the servers' logs of %s (%v):\n%s", g.Name, err, log)
	}
}

// commonOwner waits until both groups are online, and returns their host.
func commonOwner(c *e2etest.Test) string {
	c.Helper()
	var hosts []string
	for _, g := range groups {
		c.AwaitOnline(g.Name, "")
		hosts = append(hosts, c.Owner(g.Name))
	}
	if hosts[0] != hosts[1] {
		c.Fatalf("the groups are on different hosts: %v", hosts)
	}
	return hosts[0]
}

func otherOwner(host string) string { return owners[1-slices.Index(owners, host)] }

// ownerRoot is where this process sees the owner's file system.
func ownerRoot(c *e2etest.Test) string {
	c.Helper()
	pid, err := c.PID(commonOwner(c))
	c.Must(err)
	return fmt.Sprintf("/proc/%d/root", pid)
}
