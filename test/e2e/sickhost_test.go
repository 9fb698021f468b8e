package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/diskhealth"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/monitoring"
)

// sickHost runs news, and is the next preferred owner of shop.
const sickHost = "node-b"

// onSickHost runs a script in which $d is the state directory.
func onSickHost(c *e2etest.Test, script string) {
	c.Helper()
	c.Host(sickHost).Run("d=/var/lib/quorate; " + script)
}

// smallDisks puts the host's state directory on a small ext4 file system, and shrinks the host's own /run.
func smallDisks(c *e2etest.Test) {
	c.Helper()
	onSickHost(c, `mkfs.ext4 -q -m 0 -N 512 /tmp/state.img 16M; mkdir -p /tmp/state; mount -o loop /tmp/state.img /tmp/state
		cp -a $d/*.json* $d/.probe-* $d/groups /tmp/state; mount --bind /tmp/state $d
		findmnt -bno SIZE /run | tail -1 >/tmp/run-size; mount -o remount,size=64m /run`)
	c.Defer(func(c *e2etest.Test) {
		onSickHost(c, `umount -l $d; cp -a /tmp/state/*.json* /tmp/state/groups $d; umount -l /tmp/state; rm /tmp/state.img
			mount -o remount,size=$(tr -d ' ' </tmp/run-size) /run`)
	})
}

func awaitHostProblem(c *e2etest.Test, reason string, present bool) {
	c.Helper()
	begun := time.Now()
	const deadline = diskhealth.HungAfter + timing.LazyStatusInterval + e2etest.Allowance
	c.Within(deadline).AwaitNode(sickHost, fmt.Sprint("problem ", reason, " ", present), func(n *v1alpha1.Node) bool {
		return snapshot.HasProblem(n.Status.Agent, reason) == present
	})
	c.Logf("%s is %t after %v", reason, present, time.Since(begun))
}

func awaitFailuresLeft(c *e2etest.Test, want int32) {
	c.Helper()
	c.AwaitCluster(fmt.Sprint("failuresLeft ", want), func(demo *v1alpha1.Cluster) bool {
		return demo.Status.FailuresLeft == want
	})
}

// TestSickHost: a fault of one host's disks is reported, and costs neither quorum nor its running group when another host dies.
func TestSickHost(t *testing.T) {
	e2etest.Long(t)
	c := bed.BeginUnaudited(t, "each subtest has its own audit")
	rules, err := monitoring.ReadRules(repository)
	c.Must(err)
	prometheus := monitoring.Start(t, repository, rules, metricsTargets())
	smallDisks(c)
	for _, tc := range []struct {
		name, fault, repair, reason string
		failuresLeft                int32
	}{
		{"no blocks", "for i in 1 2 3; do dd if=/dev/zero of=$d/fill$i bs=1k count=17000 || sync -f $d; done", "rm $d/fill*", v1alpha1.ProblemStateDiskFull, 1},
		{"no inodes", "for i in 1 2; do touch $(seq -f $d/fill%g 600) || sleep 1; done", "rm $d/fill*", v1alpha1.ProblemStateDiskFull, 1},
		{"read-only", "mount -o remount,ro /tmp/state || { sleep 1; mount -o remount,ro /tmp/state; }", "mount -o remount,rw /tmp/state", v1alpha1.ProblemStateNotWritable, 0},
		{"hung", "fsfreeze -f /tmp/state", "fsfreeze -u /tmp/state", v1alpha1.ProblemStateNotWritable, 0},
		{"full run", "for i in 1 2; do dd if=/dev/zero of=/run/fill$i bs=1M count=65 || sleep 1; done", "rm /run/fill*", v1alpha1.ProblemRunDirectoryFull, 1},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := bed.Begin(t)
			before := c.Ask(news)
			onSickHost(c, tc.fault)
			c.Defer(func(c *e2etest.Test) {
				onSickHost(c, tc.repair)
				awaitHostProblem(c, tc.reason, false)
			})
			awaitHostProblem(c, tc.reason, true)
			awaitFailuresLeft(c, tc.failuresLeft)
			awaitSample(c, prometheus, fmt.Sprintf(`ALERTS{alertstate="firing", node=%q, reason=%q}`, sickHost, tc.reason))
			c.PowerCut(shop.Home)
			c.AwaitOnline(shop.Group, "node-c")
			c.PowerOn(shop.Home)
			c.AwaitUp(hosts...)
			c.WantSameProcess(before, c.Ask(news))
		})
	}
	t.Run("log flood", func(t *testing.T) {
		c := bed.Begin(t)
		before := c.Ask(news)
		c.Create(flooder)
		awaitHostProblem(c, v1alpha1.ProblemLogFlood, true)
		awaitSample(c, prometheus, `ALERTS{alertname="QuorateNodeLogProblem", alertstate="firing"}`)
		c.Delete(flooder)
		awaitHostProblem(c, v1alpha1.ProblemLogFlood, false)
		onSickHost(c, "! ls /run/quorate/logs | grep flooder")
		c.WantSameProcess(before, c.Ask(news))
	})
}

const flooder = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: flooder, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-b]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: flooder, namespace: demo}
spec:
  groupName: flooder
  type: GenericApplication
  genericApplication:
    command: [/bin/sh, -c, "for i in $(seq 60); do yes error | head -c 70000000; sleep 1; done"]
`
