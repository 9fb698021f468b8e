package drill

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	eventsv1 "k8s.io/api/events/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// picky is a group whose application first runs the host's own /var/lib/picky, if there is one.
const picky = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: picky, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a, node-b, node-c]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: picky-app, namespace: demo}
spec:
  groupName: picky
  type: GenericApplication
  genericApplication:
    command: [/bin/sh, -c, "if [ -f /var/lib/picky ]; then . /var/lib/picky; fi; exec sleep 100000"]
    mode: Daemon
`

var bed = &e2etest.Suite{Options: lab.Options{Name: "drill"}, Sites: e2etest.Demo}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// expect runs a command, calls during when it has printed trigger, and checks the exit code and the output.
func expect(c *e2etest.Test, line, trigger string, during func(*os.Process), code int, texts ...string) {
	c.Helper()
	cmd := c.QuorateCommand(strings.Fields(line + " -n demo")...)
	out, err := cmd.StdoutPipe()
	c.Must(err)
	cmd.Stderr = cmd.Stdout
	c.Must(cmd.Start())
	var printed strings.Builder
	for lines := bufio.NewScanner(out); lines.Scan(); {
		fmt.Fprintln(&printed, lines.Text())
		if during != nil && strings.Contains(lines.Text(), trigger) {
			during(cmd.Process)
			during = nil
		}
	}
	_ = cmd.Wait() // the exit code is checked below
	c.Logf("%s\n%s", line, &printed)
	if got := cmd.ProcessState.ExitCode(); got != code {
		c.Errorf("exit code %d, want %d", got, code)
	}
	for _, text := range texts {
		if !strings.Contains(printed.String(), text) {
			c.Errorf("the output lacks %q", text)
		}
	}
}

func ownedBy(c *e2etest.Test, group, node string) {
	c.Helper()
	g := c.Group(group)
	if g.Status.Owner != node || g.Status.State != v1alpha1.GroupOnline {
		c.Fatalf("the group is not online on %s: %s", node, observe.Describe(g))
	}
}

func TestOutagesMatchTheClient(t *testing.T) {
	c := bed.Begin(t)
	probe := c.Watch(beside.Shop)
	out, err := c.QuorateCommand("drill", "shop", "--yes", "--hold", "2s", "-o", "json", "-n", "demo").Output()
	c.Must(err)
	seen, err := probe.Stop()
	c.Must(err)
	var printed struct {
		Result struct {
			Hops []struct {
				To                 string
				OutageMilliseconds int64
			}
		}
	}
	c.Must(json.Unmarshal(out, &printed))
	ownedBy(c, "shop", "node-a")
	moves := slices.DeleteFunc(seen.Outages, func(o lab.Outage) bool { return o.HostBefore == o.HostAfter })
	if len(printed.Result.Hops) != 3 || len(moves) != 3 {
		t.Fatalf("the client saw %+v, and the drill printed %s", seen.Outages, out)
	}
	for i, hop := range printed.Result.Hops {
		measured := time.Duration(hop.OutageMilliseconds) * time.Millisecond
		t.Logf("to %s: the drill measured %s, the client %s", hop.To, measured, moves[i].Length)
		// The two differ by the time that status writes take, and by the client's connection timeout.
		if hop.To != moves[i].HostAfter || measured <= 0 || (measured-moves[i].Length).Abs() > 2*time.Second {
			t.Errorf("hop %+v does not match the client's outage %+v", hop, moves[i])
		}
	}
}

func TestBrokenStandby(t *testing.T) {
	c := bed.Begin(t)
	c.Create(picky)
	c.AwaitOnline("picky", "node-a")
	for _, script := range []string{"exit 1", "sleep 1; exit 1"} {
		c.Host("node-b").Run(`echo "$1" >/var/lib/picky`, script)
		expect(c, "drill picky --yes --hold 4s", "", nil, 3, "the drill failed at node-b", "the group is online on node-a")
		ownedBy(c, "picky", "node-a")
		expect(c, "drill picky --dry-run", "", nil, 0, "node-b: failed", "node-c: no record")
	}
}

func TestInterruptAndInterference(t *testing.T) {
	c := bed.Begin(t)
	const line = "drill shop --yes --hold 5s"
	for _, trigger := range []string{"moving demo/shop from node-a", "online on node-b"} {
		expect(c, line, trigger, func(p *os.Process) { c.Must(p.Signal(os.Interrupt)) }, 5, "Interrupted")
		ownedBy(c, "shop", "node-a")
	}
	expect(c, line, "online on node-b", func(*os.Process) { c.Move("shop", "node-c") }, 4, "somebody else")
	ownedBy(c, "shop", "node-c")
	c.Must(c.Home(c.Ctx, beside.Shop))
	// The hold is too long for the command to end by itself. Signals of different kinds cannot be merged into one.
	expect(c, "drill shop --yes --hold 1h", "online on node-b", func(p *os.Process) {
		c.Must(errors.Join(p.Signal(os.Interrupt), p.Signal(syscall.SIGTERM)))
	}, 4, "kubectl quorate move demo/shop node-a")
	c.Must(c.Home(c.Ctx, beside.Shop))
}

func TestHistoryOutlivesEventsAndTheAPIServer(t *testing.T) {
	c := bed.Begin(t)
	c.Move("shop", "node-c")
	c.Visited(beside.Shop)
	c.Must(c.StopAPI(c.Ctx))
	c.PowerCut("node-c")
	heir := c.Served(beside.Shop, "node-c").Host
	c.Must(c.StartAPI(c.Ctx))
	c.AwaitGroup("shop", "the failover is in the history", func(g *v1alpha1.ResourceGroup) bool {
		return slices.ContainsFunc(g.Status.History, func(e v1alpha1.HistoryEntry) bool {
			return e.Kind == v1alpha1.HistoryFailover && e.From == "node-c" && e.Downtime != nil && len(e.Proofs) > 0
		})
	})

	admin := c.Admin()
	c.Must(admin.DeleteAllOf(c.Ctx, &eventsv1.Event{}, client.InNamespace("demo")))
	expect(c, "events rg/shop", "", nil, 0,
		"planned move from node-a to node-c: Completed", "the group was reassigned from node-c to "+heir, "shop-disk ReservationPreempted")
}
