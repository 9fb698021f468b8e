package e2e

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// ledger is a group whose application an OCF agent of the package resource-agents runs.
const ledger = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: ledger, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-c, node-b, node-a]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: ledger-disk, namespace: demo}
spec:
  groupName: ledger
  type: LoopbackDisk
  loopbackDisk: {file: /array/disk-6.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/ledger}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: ledger-ip, namespace: demo}
spec: {groupName: ledger, type: IPAddress, ipAddress: {network: lan, address: 10.77.2.103/24}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: ledger-web, namespace: demo}
spec:
  groupName: ledger
  type: OCF
  separateMonitor: true
  dependsOn: [{name: ledger-disk}, {name: ledger-ip}]
  ocf:
    provider: heartbeat
    agent: anything
    parameters:
      - {name: binfile, value: /opt/quorate/bin/quorate-visits}
      - {name: cmdline_options, value: "--listen 10.77.2.103:80 --file /srv/quorate/ledger/visits"}
      - {name: pidfile, value: /run/ledger.pid}
`

// monitorProcess is the id of the one process on the host in which a resource's code runs by itself.
func monitorProcess(c *e2etest.Test, host string) string {
	c.Helper()
	out, err := c.Exec(c.Ctx, host, "pgrep", "-f", "^quorate-agent monitor")
	if pids := strings.Fields(out); err != nil || len(pids) != 1 {
		c.Fatalf("the monitor processes of %s: %q, %v: want one", host, out, err)
	}
	return strings.TrimSpace(out)
}

// An OCF agent's service is under the load of an outside client: its own monitor process is killed, then the agent
// of its host, and nobody notices; its process is killed and
// it is there again; its host loses its power, and another one goes on with everything that was acknowledged.
func TestOCFAgent(t *testing.T) {
	c := bed.Begin(t)
	s := site{Group: "ledger", URL: "http://10.77.2.103/", Address: "10.77.2.103", Home: "node-c"}
	c.Create(ledger, func(c *e2etest.Test) { nothingLeft(c, s.Address, "/srv/quorate/ledger", hosts...) })
	c.AwaitOnline(s.Group, s.Home)
	before, p := c.Ask(s), c.Watch(s)

	monitor := monitorProcess(c, s.Home)
	c.Host(s.Home).Exec("kill", "-9", monitor)
	time.Sleep(time.Second)
	if now := monitorProcess(c, s.Home); now == monitor {
		t.Errorf("the resource's monitor process %s was killed and is still there", now)
	}
	killAgent(c, s.Home)
	time.Sleep(2 * time.Second)
	c.Host(s.Home).Exec("pkill", "-9", "-f", "quorate-visits.*"+s.Address)
	c.Await("restarted in place", func(ctx context.Context) (bool, string, error) {
		out, err := c.Exec(ctx, lab.Client, "curl", "-sS", "--max-time", "2", s.URL)
		var v beside.Visit
		return err == nil && json.Unmarshal([]byte(out), &v) == nil && v.Host == s.Home && v.PID != before.PID, out, nil
	})
	c.AwaitOnline(s.Group, s.Home)
	time.Sleep(time.Second)
	c.PowerCut(s.Home)
	movedFrom(c, s, s.Home)
	time.Sleep(time.Second)
	report := stop(t, p)
	if len(report.Outages) != 2 {
		t.Errorf("want two outages, of the process and of the host, and none when its monitor or the agent was killed: %+v", report.Outages)
	}
	for _, o := range report.Outages {
		t.Logf("clients waited %s, from %s to %s", o.Length, o.HostBefore, o.HostAfter)
	}
	if after := c.Ask(s); after.Count < before.Count+report.Good {
		t.Errorf("counted %d, then acknowledged %d, now at %d: acknowledged visits are lost", before.Count, report.Good, after.Count)
	}
	c.Rejoin(s.Home)
}
