package sharedwriters

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/appsocket"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/test/internal/agentguests"
	"github.com/quorate/quorate/test/internal/e2etest"
)

const (
	a, b = "node-a", "node-b"
	// agents are the process ids of a guest's agent and guardian.
	agents = "$(pidof quorate-agent)"
)

func run(c *e2etest.Test, node, script string) string {
	c.Helper()
	out, err := agentguests.Exec(c, node, script)
	if err != nil {
		c.Fatalf("%v\n%s", err, out)
	}
	return strings.TrimSpace(out)
}

func eventually(c *e2etest.Test, node, script string) {
	c.Helper()
	run(c, node, "for i in $(seq 180); do if "+script+"; then exit; fi; sleep 1; done; exit 1")
}

// readSector prints a writer's sector from the target's backing file.
func readSector(id reservation.Key) string {
	return fmt.Sprintf(`dd if=/run/ledger.img skip=%d count=1 2>/dev/null | tr -d '\0'`, 1<<20+uint64(id)%(1<<20))
}

// awaitWriters waits until the applications on these nodes list exactly each other, none of them is in ended, and all have written.
func awaitWriters(c *e2etest.Test, ended []reservation.Key, nodes ...string) map[string]reservation.Key {
	c.Helper()
	ids := map[string]reservation.Key{}
	c.Eventually(fmt.Sprint("writers on ", nodes), func(context.Context) error {
		var lists []appsocket.Writers
		for _, node := range nodes {
			var list appsocket.Writers
			out, _ := agentguests.Exec(c, node, "sleep 1; cat /run/ledger.json")
			err := json.Unmarshal([]byte(out), &list)
			lists, ids[node] = append(lists, list), list.Self
			if err != nil || len(list.Writers) != len(nodes) || list.Version != lists[0].Version || slices.Contains(ended, list.Self) {
				return fmt.Errorf("%s has %s", node, out)
			}
		}
		return nil
	})
	for _, id := range ids {
		eventually(c, a, readSector(id)+" | grep active")
	}
	return ids
}

func awaitStatus(c *e2etest.Test, text string) {
	c.Helper()
	c.Await("status to show "+text, func(context.Context) (bool, string, error) {
		run(c, a, "sleep 2")
		out, _ := c.TryQuorate("status", "-A", "-o", "json")
		return strings.Contains(out, text), out, nil
	})
}

func TestSharedWriters(t *testing.T) {
	e2etest.Long(t)
	program := filepath.Join(t.TempDir(), "ledger")
	if out, err := exec.Command("go", "build", "-buildvcs=false", "-o", program, "./testdata/ledger").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	_, c := agentguests.Up(t, "writers", "testdata/cluster.yaml", map[string]string{"ledger": program})
	for _, node := range c.Hosts {
		run(c, node, c.ReadFile("testdata/disk.sh"))
	}
	var ids map[string]reservation.Key
	var ended []reservation.Key
	// step also checks S13: nothing has overwritten the recovery of any writer.
	step := func(name string, f func(*e2etest.Test)) {
		if !c.Step(name, f) {
			t.FailNow()
		}
		for _, id := range ended {
			if got := run(c, a, readSector(id)); got != "recovered" {
				t.Fatalf("after %s, the sector of %s has %q", name, id, got)
			}
		}
	}
	// replaced waits for a new writer on one node. The other node's writer must go on.
	replaced := func(c *e2etest.Test, node string) {
		other, before := c.Others(node)[0], ids
		ended = append(ended, ids[node])
		if ids = awaitWriters(c, ended, a, b); ids[other] != before[other] {
			c.Fatalf("the writer on %s was restarted", other)
		}
	}

	step("a file system is refused", func(c *e2etest.Test) {
		c.Kubectl("apply", "-f", e2etest.Sample("shared-writers.yaml"))
		c.AwaitMessage("ledger-disk", "contains ext4")
		run(c, a, "sg_persist -k /dev/sda | grep 'NO registered'; wipefs -af /dev/sda")
		ids = awaitWriters(c, nil, a, b)
	})
	step("an application crashes", func(c *e2etest.Test) {
		run(c, a, "kill -9 $(pidof ledger)")
		replaced(c, a)
	})
	step("an agent restarts, and an administrator preempts a writer", func(c *e2etest.Test) {
		run(c, a, agentguests.RestartAgent)
		run(c, a, fmt.Sprintf("sg_turs /dev/sda || true; sg_persist --out --preempt-abort --prout-type=5 --param-rk=%s --param-sark=%s /dev/sda", ids[a], ids[b]))
		replaced(c, b)
	})
	step("the application's dependency is removed", func(c *e2etest.Test) {
		c.Patch(c.Resource("ledger-server"), `{"spec":{"dependsOn":null}}`)
		awaitStatus(c, "before you remove the dependency")
		run(c, a, "kill -9 $(pidof ledger)")
		replaced(c, a)
		c.Kubectl("apply", "-f", e2etest.Sample("shared-writers.yaml"))
	})
	step("a node is drained", func(c *e2etest.Test) {
		c.Kubectl("quorate", "drain", a)
		awaitWriters(c, nil, b)
		run(c, a, "! dd if=/dev/zero of=/dev/sda bs=4096 seek=100 count=1 oflag=direct")
		c.Kubectl("quorate", "resume", a)
		replaced(c, a)
	})
	step("the holder is lost and keeps writing", func(c *e2etest.Test) {
		run(c, a, fmt.Sprintf("sg_turs /dev/sda || true; sg_persist -r /dev/sda | grep %x", uint64(ids[b])))
		run(c, b, "kill -STOP "+agents)
		awaitStatus(c, "WritersUnknown")
		awaitWriters(c, nil, a)
		eventually(c, b, "test -s /run/refused-"+ids[b].String())
		run(c, b, "kill -CONT "+agents)
		replaced(c, b)
	})
	step("a host's path fails", func(c *e2etest.Test) {
		c.Patch(c.Resource("ledger-disk"), `{"spec":{"storagePauseTimeout":"15s"}}`)
		run(c, b, "echo offline >/sys/block/sda/device/state")
		awaitWriters(c, nil, a)
		run(c, b, "echo running >/sys/block/sda/device/state")
		replaced(c, b)
	})
	step("an administrator clears the reservation", func(c *e2etest.Test) {
		run(c, a, fmt.Sprintf("sg_persist --out --clear --param-rk=%s /dev/sda", ids[a]))
		ids = awaitWriters(c, []reservation.Key{ids[a], ids[b]}, a, b)
	})
	step("the disk is deleted and created again", func(c *e2etest.Test) {
		c.Kubectl("delete", "-n", "demo", "resources.quorate.io/ledger-disk")
		for _, node := range c.Hosts {
			run(c, node, "! pidof ledger")
		}
		c.Kubectl("apply", "-f", e2etest.Sample("shared-writers.yaml"))
		ids = awaitWriters(c, []reservation.Key{ids[a], ids[b]}, a, b)
		c.Patch(c.Resource("ledger-disk"), `{"spec":{"storagePauseTimeout":"15s"}}`)
	})
	step("a host's I/O hangs for ever", func(c *e2etest.Test) {
		run(c, b, "nft 'add table inet san; add chain inet san out { type filter hook output priority 0; }; add rule inet san out tcp dport 3260 drop'")
		awaitWriters(c, nil, a)
		ended = append(ended, ids[b])
	})
}
