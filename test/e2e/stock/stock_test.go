package stock

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

var must = beside.Must

type cluster struct{ *beside.Bed }

func TestInstalledFromPackage(t *testing.T) {
	need.Test(t, need.Cluster)
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
	}
	options := lab.Options{Name: "stock", Systemd: true, AgentArgs: []string{"--containerd-socket=/run/with space"}}
	bed, err := beside.NewBed(t.Context(), options, "../../../config/samples/demo")
	if bed != nil {
		t.Cleanup(func() {
			beside.KeepLogs(bed.Lab)
			must(t, bed.Down(context.Background()))
		})
	}
	must(t, err)
	c := cluster{bed}
	for _, test := range []struct {
		name string
		run  func(*testing.T, context.Context)
	}{
		{"units", c.units},
		{"workload output", c.workloadOutput},
		{"host name with dots", c.hostNameWithDots},
		{"power cut", c.failover(func(ctx context.Context, host string) error { _, err := c.Kill(ctx, host); return err })},
		{"power off", c.failover(c.PowerOff)},
		{"freeze", c.failover(c.Freeze)},
		{"partition", c.failover(func(ctx context.Context, host string) error { return c.Cut(ctx, lab.Link{A: host, B: "all"}) })},
		{"disk failure", c.failover(func(ctx context.Context, host string) error { return c.DiskFail(ctx, host, 0) })},
	} {
		t.Run(test.name, func(t *testing.T) {
			ctx := c.Begin(t, beside.Shop)
			must(t, c.Home(ctx, beside.Shop))
			beside.Audit(t, c.Lab)
			test.run(t, ctx)
		})
	}
}

// await waits until a script succeeds on a host.
func (c cluster) await(t *testing.T, ctx context.Context, host, script string) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, script, func(ctx context.Context) (bool, string, error) {
		out, err := c.Exec(ctx, host, "sh", "-ec", script)
		return err == nil, fmt.Sprint(out, err), nil
	}))
}

func (c cluster) pid(t *testing.T, ctx context.Context, host, process string) int {
	t.Helper()
	status, err := c.Status(ctx)
	must(t, err)
	for _, h := range status.Hosts {
		for _, p := range h.Processes {
			if h.Name == host && p.Name == process {
				return p.PID
			}
		}
	}
	t.Fatalf("the status has no %s on %s", process, host)
	return 0
}

func (c cluster) units(t *testing.T, ctx context.Context) {
	const host = "node-b"
	c.await(t, ctx, host, fmt.Sprintf(`dpkg --search "$(readlink /proc/%d/exe)"; grep -zxqe '--containerd-socket=/run/with space' /proc/%[1]d/cmdline`,
		c.pid(t, ctx, host, "agent")))
	for _, process := range []string{"manager", "agent"} {
		c.await(t, ctx, host, fmt.Sprintf(`journalctl -o cat -u quorate-%s | grep -qFxf /var/log/%[1]s.log`, process))
		before := c.pid(t, ctx, host, process)
		must(t, c.KillProcess(ctx, host, process))
		must(t, observe.Wait(ctx, beside.Recovery, process+" restarts", func(ctx context.Context) (bool, string, error) {
			now := c.pid(t, ctx, host, process)
			return now != 0 && now != before, fmt.Sprint("process ", now), nil
		}))
		must(t, c.StopProcess(ctx, host, process))
		if pid := c.pid(t, ctx, host, process); pid != 0 {
			t.Errorf("the stopped %s runs as process %d", process, pid)
		}
		must(t, c.StartProcess(ctx, host, process))
		c.await(t, ctx, host, "systemctl is-active quorate-"+process)
	}
}

func (c cluster) failover(fault func(context.Context, string) error) func(*testing.T, context.Context) {
	return func(t *testing.T, ctx context.Context) {
		before := c.Visited(t, ctx, beside.Shop)
		must(t, fault(ctx, before.Host))
		if after := c.Served(t, ctx, beside.Shop, before.Host); after.Count <= before.Count {
			t.Errorf("the counter went from %d to %d", before.Count, after.Count)
		}
	}
}

// hostNameWithDots has the agent find its Node through the API server, and after a reboot in its state directory.
func (c cluster) hostNameWithDots(t *testing.T, ctx context.Context) {
	const host = "node-c"
	must(t, c.StopProcess(ctx, host, "agent"))
	must(t, c.Cluster.WaitNodes(ctx, beside.Recovery, v1alpha1.NodeDown, host))
	c.await(t, ctx, host, "echo node-c.example.com >/etc/hostname; rm /var/lib/quorate/cluster.json")
	must(t, c.Reboot(ctx, host))
	c.await(t, ctx, host, "pgrep -f '[-]-node=node-c.example.com'")
	must(t, c.Cluster.WaitNodes(ctx, beside.Recovery, v1alpha1.NodeUp, host))

	must(t, c.PowerOff(ctx, host))
	must(t, c.Cut(ctx, lab.Link{A: host, B: "api", Network: "mgmt"}))
	must(t, c.Start(ctx, host))
	c.await(t, ctx, host, "quorate-agent status -o json | grep -q '\"node-c\"'")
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

func (c cluster) workloadOutput(t *testing.T, ctx context.Context) {
	beside.Create(t, ctx, c.Cluster, colourful, func(context.Context) {})
	must(t, observe.Wait(ctx, beside.Recovery, "the status quotes the output as one printable line", func(ctx context.Context) (bool, string, error) {
		r, err := c.Cluster.Resource(ctx, "colours")
		if err != nil {
			return false, "", err
		}
		return strings.Contains(r.Status.Message, `\u001b[31mred; next`), fmt.Sprintf("%q", r.Status.Message), nil
	}))
}
