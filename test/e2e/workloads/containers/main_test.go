package containers

import (
	"os"
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const busybox = "docker.io/library/busybox:1.37"

var bed = &e2etest.Suite{
	Options:     lab.Options{Name: "containers", Disks: 3, DiskSize: 512 << 20},
	SampleFiles: []string{e2etest.Sample("demo/00-cluster.yaml"), e2etest.Sample("demo/10-nodes.yaml")},
	Prepare:     prepareHosts,
}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// prepareHosts gives each host containerd and a bridge on the clients' network. A power cut takes both away.
func prepareHosts(c *e2etest.Test) {
	for _, host := range c.Hosts {
		c.Host(host).Run(`! ip link show br0 >/dev/null 2>&1 || exit 0
ip link add br0 address $(cat /sys/class/net/lan0/address) type bridge; ip link set br0 up
for a in $(ip -o addr show dev lan0 scope global | awk '{print $4}'); do
  ip addr del $a dev lan0; case $a in *:*) ip addr add $a dev br0 nodad ;; *) ip addr add $a dev br0 ;; esac
done
ip link set lan0 master br0`)
		if _, err := c.Host(host).Try("ctr --connect-timeout 300ms version"); err != nil {
			beside.RunContainerd(c.T, c.Ctx, c.Lab, host)
		}
	}
}

func importBusybox(c *e2etest.Test, hosts ...string) {
	c.Helper()
	image := beside.SaveImage(c.T, containertest.Box(busybox))
	for _, host := range hosts {
		beside.ImportImage(c.T, c.Ctx, c.Lab, host, image)
	}
}

// quorate runs a command of the plugin, which must succeed.
func quorate(c *e2etest.Test, args ...string) {
	c.Helper()
	if out, code := c.TryQuorate(args...); code != 0 {
		c.Fatalf("quorate %q: exit code %d\n%s", args, code, out)
	}
}
