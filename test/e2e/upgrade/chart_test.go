package upgrade

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/form"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/install"
)

// TestChartUpgrade installs the last release's chart and image, and follows docs/upgrade.md.
func TestChartUpgrade(t *testing.T) {
	e2etest.Long(t)
	all := origins(t)
	from := all[len(all)-1]
	tree := from.Checkout(t)
	image := filepath.Join(t.TempDir(), "old.tar")
	_, err := command(t.Context(), tree, "env", "VERSION="+from.Version, "hack/image.sh", image, t.TempDir())
	beside.Must(t, err)
	options := lab.Options{Name: "chart", Install: form.Helm, Image: image, Chart: filepath.Join(tree, "charts/quorate")}
	c := e2etest.Up(t, e2etest.Suite{
		Options: options, Samples: filepath.Join(tree, "config/samples/demo"), Sites: e2etest.Demo,
		Timeout: 10 * time.Minute,
	}).Begin(t)
	before := c.Visited(beside.Shop)
	client, err := c.Probe(c.Ctx, lab.ProbeOptions{URL: beside.Shop.URL, Interval: 50 * time.Millisecond})
	c.Must(err)

	c.RunOnAll("ctr -n k8s.io images import --index-name docker.io/library/quorate:new /opt/quorate/bin/quorate-image.tar")
	values := install.Values{Cluster: "demo", ResetButton: "/dev/lab-sysrq-trigger"}
	upgrade := append(values.Arguments(c.AdminKubeconfig(), e2etest.Chart()), "--set=image.tag=new")
	upgrade[0] = "upgrade"
	c.Helm(append(upgrade, "--set=agent.updateStrategy.type=OnDelete")...)
	c.AdminKubectl("rollout", "status", "deployment/quorate-manager", "-n", "quorate-system")
	c.Helm(append(upgrade, "--wait")...)
	c.Kubectl("wait", "--for=condition=Upgraded", "qcl/demo", "--timeout=2m")
	for _, host := range c.Hosts {
		c.Host(host).Eventually("test -x /var/lib/quorate/pod/quorate-agent")
	}
	beside.Quiet(t, client)
	c.WantSameProcess(before, c.Visited(beside.Shop))

	c.PowerCut(before.Host)
	c.Served(beside.Shop, before.Host)
}
