package nested

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
)

const physicalHost, physicalNode = "node-c", "forum-2"

// hostAndContainer fails a group over from a physical host to a container, and back.
func hostAndContainer(c *e2etest.Test, plane *innerPlane) {
	const container, host = "forum-1", physicalNode
	inner := newCluster(plane, "forum", "10.77.2.190", "node-a", physicalHost)
	inner.apply(c, "host-and-container")
	kubeconfig := c.Host(physicalHost).Run("cat /srv/quorate/nodes/forum-2/etc/kubeconfig")
	// The lab starts an agent for the outer cluster on every host. This one replaces it.
	joinHost := func() {
		c.Must(c.StopProcess(c.Ctx, physicalHost, "agent"))
		c.Host(physicalHost).Run(`printf '%s\n' "$1" >/run/forum.kubeconfig
setsid /opt/quorate/bin/quorate-agent run --cluster forum --node forum-2 --kubeconfig /run/forum.kubeconfig \
  --state-dir /var/lib/quorate/forum --cgroup-root /sys/fs/cgroup/quorate --sysrq-trigger /run/sysrq-trigger >>/var/log/forum.log 2>&1 </dev/null &`, kubeconfig)
		inner.settle(c)
		inner.failsOver(c, container)
	}
	joinHost()

	c.PowerCut(physicalHost)
	inner.failsOver(c, host)
	c.PowerOn(physicalHost)
	joinHost()

	c.Must(plane.admin.Run(c.Ctx, "", "-n", "demo", "annotate", "resourcegroup", "forum", "quorate.io/move-to="+container))
	inner.failsOver(c, host)
	inner.preemptOwner(c)
	c.SetDesiredState(container, v1alpha1.DesiredOffline)
}
