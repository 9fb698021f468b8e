package e2e

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	// hold is T of the samples: interval 250 ms, threshold 4. Nobody keeps quorum for longer after its last datagram.
	hold = time.Second
	// late is how much later than its deadline anything may be gone.
	late = 200 * time.Millisecond
)

// pinger asks one host's own network card for an address, whoever else takes the address meanwhile.
type pinger struct {
	out  bytes.Buffer
	done chan error
}

// ping begins to ping the address, from the client, at the network card that answers for it now.
func ping(c *e2etest.Test, s site, length time.Duration) *pinger {
	c.Helper()
	script := `dev=$(ip -o route get ` + s.Address + ` | sed 's/.* dev \([^ ]*\).*/\1/')
ping -c 1 -W 2 ` + s.Address + ` > /dev/null
mac=$(ip neigh show ` + s.Address + ` dev "$dev" | sed -n 's/.*lladdr \([0-9a-f:]*\).*/\1/p')
ip neigh replace ` + s.Address + ` lladdr "$mac" dev "$dev" nud permanent
ping -D -n -i 0.02 -w ` + strconv.Itoa(int(length.Seconds())) + ` ` + s.Address + ` || true
ip neigh del ` + s.Address + ` dev "$dev"`
	p := &pinger{done: make(chan error, 1)}
	go func() {
		p.done <- c.ExecStreams(c.Ctx, lab.Streams{Out: &p.out, Err: &p.out}, lab.Client, "sh", "-ec", script)
	}()
	time.Sleep(300 * time.Millisecond)
	return p
}

// last is when the last answer arrived.
func (p *pinger) last(c *e2etest.Test) time.Time {
	c.Helper()
	c.Must(<-p.done)
	var last time.Time
	for lines := bufio.NewScanner(&p.out); lines.Scan(); {
		// [1732748411.123456] 64 bytes from ...
		stamp, rest, ok := strings.Cut(strings.TrimPrefix(lines.Text(), "["), "] ")
		if !ok || !strings.Contains(rest, "bytes from") {
			continue
		}
		seconds, err := strconv.ParseFloat(stamp, 64)
		c.Must(err)
		last = time.UnixMicro(int64(seconds * 1e6))
	}
	if last.IsZero() {
		c.Fatalf("no answer at all:\n%s", p.out.String())
	}
	return last
}

// The kernel silences the old address when neither the agent nor the guardian can do anything, and when nothing at all runs on the
// host: measured at the host's own network card, where the address still is.
func TestAddressFallsSilentByItself(t *testing.T) {
	for name, tc := range map[string]struct {
		stop, resume func(ctx context.Context) error
	}{
		"agent and guardian hang": {
			stop: func(ctx context.Context) error {
				_, err := bed.Exec(ctx, "node-a", "pkill", "-STOP", "-f", "quorate-agent (run|guardian)")
				return err
			},
			resume: func(ctx context.Context) error {
				_, err := bed.Exec(ctx, "node-a", "pkill", "-CONT", "-f", "quorate-agent (run|guardian)")
				return err
			},
		},
		"everything is frozen": {
			stop:   func(ctx context.Context) error { return bed.Freeze(ctx, "node-a") },
			resume: func(ctx context.Context) error { return bed.Thaw(ctx, "node-a") },
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := bed.BeginUnaudited(t, "with agent and guardian stopped, nothing ends the processes")
			p := ping(c, shop, 5*time.Second)
			c.Must(c.Cut(c.Ctx, lab.Link{A: "node-a", B: "all", Network: "all"}))
			c.Must(tc.stop(c.Ctx))
			stopped := time.Now()
			last := p.last(c)
			t.Logf("the last answer came %s after all that could stop it had stopped", last.Sub(stopped))
			if last.After(stopped.Add(hold + late)) {
				t.Errorf("the address answered for %s without quorum", last.Sub(stopped)-hold)
			}
			movedFrom(c, shop, "node-a")
			c.Must(tc.resume(c.Ctx))
			nothingLeft(c, shop.Address, "/srv/quorate/shop", "node-a")
			c.Must(c.Heal(c.Ctx, lab.Link{A: "node-a", B: "all", Network: "all"}))
			c.AwaitUp("node-a")
		})
	}
}

// groupOf is the control group of a process of the host, as the host sees it.
func groupOf(c *e2etest.Test, host string, pid int) string {
	c.Helper()
	out := c.Host(host).Run(fmt.Sprintf("grep -lx %d /sys/fs/cgroup/quorate/*/cgroup.procs", pid))
	return strings.TrimSuffix(out, "/cgroup.procs")
}

// join runs a script among the processes of a control group, and leaves it there.
func join(c *e2etest.Test, host, group, script string) {
	c.Helper()
	c.Host(host).Exec("setsid", "-f", "sh", "-ec", "echo 0 > "+group+"/cgroup.procs; exec > /dev/null 2>&1 < /dev/null; "+script)
}

// groupGone waits until no process is in the control group of a host, and returns when one was last seen not frozen and the deadline that
// the host's lease sets, both in time since boot.
func groupGone(c *e2etest.Test, host, group string) (seen, deadline time.Duration) {
	c.Helper()
	script := "grep -qs '^populated 1' " + group + "/cgroup.events && echo alive; grep -qs '^frozen 1' " + group +
		"/cgroup.events && echo frozen; base64 -w 0 /run/quorate/lease"
	for begin := time.Now(); time.Since(begin) < 30*time.Second; {
		at := runstate.BootTime()
		out := c.Host(host).Run(script)
		rest, alive := strings.CutPrefix(out, "alive\n")
		rest, frozen := strings.CutPrefix(rest, "frozen\n")
		if alive && !frozen {
			seen = at
		}
		if alive {
			continue
		}
		raw, err := base64.StdEncoding.DecodeString(strings.TrimSpace(rest))
		c.Must(err)
		lease, err := runstate.ParseLease(raw)
		c.Must(err)
		return seen, lease.KeepingUntil + lease.SelfFence // StopBegins is later for frozen groups
	}
	c.Fatalf("processes of %s still run on %s", group, host)
	return 0, 0
}

// The deadline is kept on a host that is full: a process that is stopped and deaf to signals, others that fork faster than they can be
// listed, and more that use all of the CPU.
func TestDeadlineUnderLoad(t *testing.T) {
	c := bed.Begin(t)
	host, pid := oneInstance(c, shop)
	group := groupOf(c, host, pid)
	join(c, host, group, `trap '' TERM; echo 'sh "$0" & exit' > /tmp/rabbit
for i in 1 2 3 4; do sh /tmp/rabbit & sh -c 'while :; do :; done' & done; wait`)
	time.Sleep(time.Second)
	c.Host(host).Exec("kill", "-STOP", strconv.Itoa(pid))
	c.Must(c.Cut(c.Ctx, lab.Link{A: host, B: "all", Network: "all"}))
	seen, deadline := groupGone(c, host, group)
	t.Logf("processes were seen last %s before the deadline", deadline-seen)
	if seen > deadline+late {
		t.Errorf("a process outlived its deadline by %s", seen-deadline)
	}
	nothingLeft(c, shop.Address, "/srv/quorate/shop", host)
	movedFrom(c, shop, host)
}

// resets is how often a host has reset itself.
func resets(c *e2etest.Test, host string) int {
	c.Helper()
	status, err := c.Status(c.Ctx)
	c.Must(err)
	for _, h := range status.Hosts {
		if h.Name == host {
			return h.Resets
		}
	}
	c.Fatalf("no host %s", host)
	return 0
}

// The group's disk hangs under a process that writes to it: neither can the process be killed nor the file system be shut down. The
// host resets itself, and comes back clean; the group goes on elsewhere with all that it had acknowledged.
func TestHostThatCannotStopResetsItself(t *testing.T) {
	c := bed.Begin(t)
	host, _ := oneInstance(c, shop)
	before, count := resets(c, host), c.Ask(shop).Count
	c.Must(c.DiskHang(c.Ctx, host, 1))
	if out, err := c.Exec(c.Ctx, lab.Client, "curl", "-sS", "--max-time", "0.3", shop.URL); err == nil {
		t.Errorf("the disk hangs, and yet a visit was counted on it: %s", out)
	}
	c.Must(c.Cut(c.Ctx, lab.Link{A: host, B: "all", Network: "all"}))
	c.Within(20*time.Second).Await("a reset of "+host, func(ctx context.Context) (bool, string, error) {
		n := resets(c, host)
		return n == before+1, fmt.Sprint(n), nil
	})
	g := movedFrom(c, shop, host)
	if after := c.Ask(shop); after.Count <= count || after.Host != g.Status.Assignment.Node {
		t.Errorf("%d visits were counted, then %+v", count, after)
	}
	c.Must(c.Heal(c.Ctx, lab.Link{A: host, B: "all", Network: "all"}))
	c.Must(c.DiskHeal(c.Ctx, host, 1))
	c.AwaitUp(host)
}
