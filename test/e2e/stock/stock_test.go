package stock

import (
	"context"
	"fmt"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

func TestInstalledFromPackage(t *testing.T) {
	e2etest.Long(t)
	options := lab.Options{Name: "stock", Systemd: true, AgentArgs: []string{"--containerd-socket=/run/with space"}}
	bed := e2etest.Up(t, e2etest.Suite{Options: options, Sites: []beside.Site{beside.Shop}})
	for _, test := range []struct {
		name string
		run  func(*e2etest.Test)
	}{
		{"units", units},
		{"workload output", workloadOutput},
		{"host name with dots", hostNameWithDots},
		{"power cut", failover(func(ctx context.Context, host string) error { _, err := bed.Kill(ctx, host); return err })},
		{"power off", failover(bed.PowerOff)},
		{"freeze", failover(bed.Freeze)},
		{"partition", failover(func(ctx context.Context, host string) error { return bed.Cut(ctx, lab.Link{A: host, B: "all"}) })},
		{"disk failure", failover(func(ctx context.Context, host string) error { return bed.DiskFail(ctx, host, 0) })},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(bed.Begin(t)) })
	}
}

func processID(c *e2etest.Test, host, process string) int {
	c.Helper()
	status, err := c.Status(c.Ctx)
	c.Must(err)
	for _, h := range status.Hosts {
		for _, p := range h.Processes {
			if h.Name == host && p.Name == process {
				return p.PID
			}
		}
	}
	c.Fatalf("the status has no %s on %s", process, host)
	return 0
}

func units(c *e2etest.Test) {
	const host = "node-b"
	c.Host(host).Eventually(fmt.Sprintf(`dpkg --search "$(readlink /proc/%d/exe)"; grep -zxqe '--containerd-socket=/run/with space' /proc/%[1]d/cmdline`,
		processID(c, host, "agent")))
	for _, process := range []string{"manager", "agent"} {
		c.Host(host).Eventually(fmt.Sprintf(`journalctl -o cat -u quorate-%s | grep -qFxf /var/log/%[1]s.log`, process))
		before := processID(c, host, process)
		c.Must(c.KillProcess(c.Ctx, host, process))
		c.Await(process+" restarts", func(ctx context.Context) (bool, string, error) {
			now := processID(c, host, process)
			return now != 0 && now != before, fmt.Sprint("process ", now), nil
		})
		c.Must(c.StopProcess(c.Ctx, host, process))
		if pid := processID(c, host, process); pid != 0 {
			c.Errorf("the stopped %s runs as process %d", process, pid)
		}
		c.Must(c.StartProcess(c.Ctx, host, process))
		c.Host(host).Eventually("systemctl is-active quorate-" + process)
	}
}

func failover(fault func(context.Context, string) error) func(*e2etest.Test) {
	return func(c *e2etest.Test) {
		before := c.Visited(beside.Shop)
		c.Must(fault(c.Ctx, before.Host))
		if after := c.Served(beside.Shop, before.Host); after.Count <= before.Count {
			c.Errorf("the counter went from %d to %d", before.Count, after.Count)
		}
	}
}

// hostNameWithDots has the agent find its Node through the API server, and after a reboot in its state directory.
func hostNameWithDots(c *e2etest.Test) {
	const host = "node-c"
	c.Must(c.StopProcess(c.Ctx, host, "agent"))
	c.AwaitNodes(v1alpha1.NodeDown, host)
	c.Host(host).Eventually("echo node-c.example.com >/etc/hostname; rm /var/lib/quorate/cluster.json")
	c.Must(c.Reboot(c.Ctx, host))
	c.Host(host).Eventually("pgrep -f '[-]-node=node-c.example.com'")
	c.AwaitUp(host)

	c.Must(c.PowerOff(c.Ctx, host))
	c.Must(c.Cut(c.Ctx, lab.Link{A: host, B: "api", Network: "mgmt"}))
	c.PowerOn(host)
	c.Host(host).Eventually("quorate-agent status -o json | grep -q '\"node-c\"'")
}

const colourful = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: colours, namespace: demo}
spec: {clusterName: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: colours, namespace: demo}
spec:
  groupName: colours
  type: GenericApplication
  genericApplication: {mode: OneShot, command: [/bin/sh, -c, 'printf "\033[31mred\nnext"; exit 1']}
`

func workloadOutput(c *e2etest.Test) {
	c.Create(colourful)
	c.AwaitMessage("colours", `\u001b[31mred; next`) // one printable line
}
