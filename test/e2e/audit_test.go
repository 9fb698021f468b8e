package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/audit"
	"github.com/quorate/quorate/pkg/audit/collect"
	"github.com/quorate/quorate/pkg/audit/report"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/test/auditor"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// path is a host's way to a disk, as a program on that host has it.
func path(c *e2etest.Test, host, disk string) reservation.Device {
	c.Helper()
	pid, err := c.PID(host)
	c.Must(err)
	device, err := reservation.OpenFile(fmt.Sprintf("/proc/%d/root%s", pid, disk), host)
	c.Must(err)
	return device
}

// The live audit finds each kind of violation that is planted, all at once, with evidence; and the cluster's own findings are gone
// when they are taken away.
func TestAuditFindsWhatIsPlanted(t *testing.T) {
	c := bed.BeginUnaudited(t, "it plants violations")
	c.AwaitUp(hosts...)
	plant(c)
	watcher, err := auditor.Start(c.Ctx, c.Lab, auditor.Options{Interval: 250 * time.Millisecond})
	c.Must(err)
	defer watcher.Stop()
	wanted := map[string]func(audit.Finding) bool{
		"a second address, as clients see it": func(f audit.Finding) bool {
			return f.Invariant == "S1" && strings.Contains(f.Message, "2 machines answer for address "+shop.Address)
		},
		"a second address, as hosts have it": func(f audit.Finding) bool {
			return f.Invariant == "S1" && f.Object == "Resource demo/shop-ip" && strings.Contains(f.Message, "node-c")
		},
		"a left-over mount": func(f audit.Finding) bool {
			return f.Object == "Resource demo/news-disk" && strings.Contains(f.Message, "node-a")
		},
		"a mount of nobody": func(f audit.Finding) bool {
			return f.Invariant == "S9" && f.Object == "Node node-c" && strings.Contains(f.Message, "/srv/quorate/nobody")
		},
		"a foreign key": func(f audit.Finding) bool {
			return f.Invariant == "S2" && f.Object == "Resource demo/spare-disk" && strings.Contains(f.Message, "does not belong to this cluster")
		},
		"a process outside": func(f audit.Finding) bool {
			return f.Invariant == "S9" && f.Object == "Resource demo/spare-app" && strings.Contains(f.Message, "which Quorate has not started")
		},
	}
	c.Within(30*time.Second).Await("everything that was planted is found", func(context.Context) (bool, string, error) {
		var missing []string
		verdict := watcher.Verdict()
		for name, is := range wanted {
			found := false
			for _, f := range verdict.Findings {
				found = found || is(f) && f.Severity == audit.Violation && len(f.Evidence) > 0
			}
			if !found {
				missing = append(missing, name)
			}
		}
		return len(missing) == 0, "not found: " + strings.Join(missing, ", "), nil
	})
	testCommands(c)
}

// spare is a group that is wanted Offline, so that nobody minds what is done to its disk and its command.
var spare = strings.ReplaceAll(strings.ReplaceAll(strings.ReplaceAll(extra, "extra", "spare"), "10.77.2.103", "10.77.2.104"),
	"spec: {clusterName: demo,", "spec: {clusterName: demo, desiredState: Offline,")

// plant breaks what the audit should find, and mends it at the test's end.
func plant(c *e2etest.Test) {
	c.Helper()
	// In maintenance, an agent only reports a stray copy. Otherwise it would remove it before the audit is certain.
	for _, node := range []string{"node-a", "node-c"} {
		c.Patch(c.Node(node), `{"spec": {"maintenance": true}}`)
		c.Defer(func(c *e2etest.Test) { c.Patch(c.Node(node), `{"spec": {"maintenance": null}}`) })
	}
	mend := func(host, script string) { c.Defer(func(c *e2etest.Test) { c.Host(host).Run(script) }) }
	for _, object := range beside.Objects(c.T, strings.ReplaceAll(spare, "disk-3.img", "disk-5.img")) {
		c.Must(c.Cluster.Create(c.Ctx, object))
		c.Defer(func(c *e2etest.Test) { c.Must(c.Cluster.Delete(c.Ctx, object)) })
	}
	c.Host("node-c").Run("ip addr add " + shop.Address + "/24 dev lan0")
	mend("node-c", "ip addr del "+shop.Address+"/24 dev lan0")
	c.Host("node-a").Run("mkdir -p /srv/quorate/news && mount -t tmpfs tmpfs /srv/quorate/news")
	mend("node-a", "umount /srv/quorate/news")
	c.Host("node-c").Run("mkdir -p /srv/quorate/nobody && mount -t tmpfs tmpfs /srv/quorate/nobody")
	mend("node-c", "umount /srv/quorate/nobody")
	const foreign = reservation.Key(0x1122334455667788)
	c.Must(path(c, "node-b", "/array/disk-5.img").RegisterIgnore(c.Ctx, foreign))
	c.Defer(func(c *e2etest.Test) { c.Must(path(c, "node-b", "/array/disk-5.img").RegisterIgnore(c.Ctx, 0)) })
	c.Host("node-b").Run("mkdir -p /srv/quorate/spare && ip addr add 10.77.2.104/32 dev lan0 && " +
		"setsid /opt/quorate/bin/quorate-visits --listen 10.77.2.104:80 --file /srv/quorate/spare/visits >/dev/null 2>&1 </dev/null &")
	mend("node-b", "pkill -f '[q]uorate-visits.*10.77.2.104' || true; ip addr del 10.77.2.104/32 dev lan0; rm -rf /srv/quorate/spare")
}

// testCommands runs the commands that people use, while there is something to find.
func testCommands(c *e2etest.Test) {
	c.Step("kubectl quorate audit", func(c *e2etest.Test) {
		facts := filepath.Join(c.TempDir(), "node-c.json")
		out := c.Host("node-c").Exec("quorate-agent", "audit", "--local", "-o", "json", "--for", "1s") // what a host alone can tell is in order there
		local, err := collect.ParseLocalReport([]byte(out))
		c.Must(err)
		if local.Host.Node != "node-c" || local.Host.Lease == nil || len(local.Host.Mounts) == 0 {
			c.Errorf("facts of node-c: %+v", local.Host)
		}
		c.Must(os.WriteFile(facts, []byte(out), 0o600))
		v, code := kubectlAudit(c, "--for", "7s", "--host-facts", facts)
		if code != 1 || v.Violations() == 0 || v.Seen[audit.SourceHosts] == 0 {
			c.Errorf("exit code %d, verdict %+v: want the address on node-c to be found", code, v)
		}
	})
	c.Step("the API alone", func(c *e2etest.Test) {
		v, code := kubectlAudit(c, "--for", "4s")
		if code != 0 || v.Violations() > 0 || v.Looks < 3 {
			c.Errorf("exit code %d, verdict %+v: the API shows nothing of what is planted", code, v)
		}
	})
	c.Step("no API", func(c *e2etest.Test) {
		if _, code := kubectlAudit(c, "--for", "1s", "--kubeconfig", "/does/not/exist"); code != 2 {
			c.Errorf("exit code %d, want 2", code)
		}
	})
}

// kubectlAudit runs the plugin as a person on this machine does.
func kubectlAudit(c *e2etest.Test, args ...string) (v *audit.Verdict, code int) {
	c.Helper()
	out, code := plugin(c, append([]string{"audit", "-o", report.JSON}, args...)...)
	v = &audit.Verdict{}
	if len(out) > 0 {
		c.Must(json.Unmarshal(out, v))
	}
	return v, code
}

// A key of an earlier epoch is found in the moment before the disk's owner removes it, and one that returns is found again.
func TestAuditFindsStaleKey(t *testing.T) {
	c := bed.BeginUnaudited(t, "it plants a stale key")
	if c.Group(shop.Group).Status.Assignment.Epoch == 1 { // no epoch is earlier
		c.Move(shop.Group, "node-b")
		c.Move(shop.Group, shop.Home)
	}
	g := c.Group(shop.Group)
	status, err := c.Status(c.Ctx)
	c.Must(err)
	holder, err := reservation.ParseKey(status.Disks[0].Reservation.Holder)
	c.Must(err)
	node := c.Node("node-c")
	stale, err := reservation.NewKey(holder.Cluster(), model.NodeID(node.Status.ID), holder.Epoch()-1)
	c.Must(err)
	device := path(c, "node-c", "/array/disk-1.img")
	watcher, err := auditor.Start(c.Ctx, c.Lab, auditor.Options{Interval: 200 * time.Millisecond})
	c.Must(err)
	defer watcher.Stop()
	c.Within(30*time.Second).Await("the stale key is found", func(ctx context.Context) (bool, string, error) {
		if err := device.RegisterIgnore(ctx, stale); err != nil {
			return false, "", err
		}
		for _, f := range watcher.Verdict().Findings {
			if f.Invariant == "S2" && f.Object == "Resource demo/shop-disk" && strings.Contains(f.Message, "stale key") {
				return true, "", nil
			}
		}
		return false, watcher.Verdict().Summary(), nil
	})
	c.Within(20*time.Second).Await("the owner removes it", func(ctx context.Context) (bool, string, error) {
		status, err := c.Status(ctx)
		return err == nil && len(status.Disks[0].Reservation.Keys) == 1, "", err
	})
	if now, err := c.Cluster.Group(c.Ctx, shop.Group); err != nil || now.Status.Assignment.Epoch != g.Status.Assignment.Epoch {
		t.Errorf("the group has moved: %v", err)
	}
}
