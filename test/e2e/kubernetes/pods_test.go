package kubernetes

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/fenceplan"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// writer logs the time and its pod's UID on its host. The lab's hosts share one clock.
const writer = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: writer, namespace: default}
spec:
  selector: {matchLabels: {app: writer}}
  template:
    metadata: {labels: {app: writer}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
      - name: writer
        image: quorate.test/pause:1
        command: [/bin/sh, -c, 'while /bin/busybox date "+%s $POD" >>/log/writer.log; do /bin/busybox sleep 0.3; done']
        env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}]
        volumeMounts: [{name: log, mountPath: /log}]
      volumes: [{name: log, hostPath: {path: /var/log}}]
`

func writerOn(c *e2etest.Test, hosts []string) string {
	out := awaitKubectl(c, "^Running ("+strings.Join(hosts, "|")+")$",
		"get", "pod/writer-0", "-n", "default", "-o", "jsonpath={.status.phase} {.spec.nodeName}")
	return strings.Fields(out)[1]
}

func enableRelease(c *e2etest.Test) {
	c.Helm(upgrade("manager.releasePodsAfter=12s", "--wait")...)
	for _, host := range c.Hosts {
		level := `{"level": 1, "driver": "fence_lab", "parameters": [{"name": "plug", "value": "` + host + `"}]}`
		c.Patch(c.Node(host), `{"spec": {"fencing": [`+level+`]}}`)
	}
}

func TestReleasePods(t *testing.T) {
	c := bed.Begin(t)
	enableRelease(c)
	create(c, writer)
	faults := 1
	if e2etest.Full() {
		c.Step("healthy kubelet", healthyKubelet)
		faults = 30
	}
	faults = e2etest.Count(t, "QUORATE_FAULTS", faults)

	client, err := c.Probe(c.Ctx, lab.ProbeOptions{URL: beside.Shop.URL, Interval: 50 * time.Millisecond})
	c.Must(err)
	c.Must(client.Answered(c.Ctx))
	for i := range faults {
		loseWriter(c, []string{"power cut", "freeze", "partition"}[(i+i/3)%3])
	}
	wantNoLostVisit(c, client)

	var lines []string
	for _, host := range c.Hosts {
		log, _ := os.ReadFile(c.LogFile(host, "writer")) // a host may never have had the pod
		lines = slices.AppendSeq(lines, strings.Lines(string(log)))
	}
	slices.Sort(lines)
	turns := slices.CompactFunc(lines, func(a, b string) bool { return strings.Fields(a)[1] == strings.Fields(b)[1] })
	if len(turns) != faults+1 {
		t.Errorf("%d pods have written in these turns: %q", faults+1, turns)
	}
}

// wantNoLostVisit checks that each owner of the site has continued the count of the one before.
func wantNoLostVisit(c *e2etest.Test, client *lab.Probe) {
	report, err := client.Stop()
	c.Must(err)
	c.Logf("%d of %d requests were answered, with %d changes of owner", report.Good, report.Sent, len(report.Handovers))
	for _, h := range report.Handovers {
		if h.First.Count <= h.Last.Count {
			c.Errorf("the count went back: %+v", h)
		}
	}
}

// healthyKubelet loses only a host's agent, and the API server for a while.
func healthyKubelet(c *e2etest.Test) {
	const bootID = "cat /proc/sys/kernel/random/boot_id"
	before := c.Host("node-c").Run(bootID)
	c.Host("node-c").Run("nft 'table inet cut { chain c { type filter hook input priority 0; th dport 3343 drop; }; }'")
	c.AwaitNodes(v1alpha1.NodeDown, "node-c")
	c.Must(c.FreezeAPI(c.Ctx))
	time.Sleep(15 * time.Second)
	c.Must(c.ThawAPI(c.Ctx))
	time.Sleep(25 * time.Second)
	if c.Host("node-c").Run(bootID) != before {
		c.Fatal("the host was fenced")
	}
	c.Host("node-c").Run("nft delete table inet cut")
	c.AwaitUp(c.Hosts...)
}

func loseWriter(c *e2etest.Test, fault string) {
	host := writerOn(c, c.Hosts)
	// The pod visits the hosts in turn, so that none reaches its hourly limit of fencings.
	previous := c.Hosts[(slices.Index(c.Hosts, host)+2)%3]
	c.AdminKubectl("taint", "node", previous, "test:NoSchedule")
	defer c.AdminKubectl("taint", "node", previous, "test-")
	cycles := 0
	for _, other := range c.Others(host) {
		for _, f := range c.Node(other).Status.Agent.Fencings {
			if f.Node == host {
				cycles += len(f.Cycles)
			}
		}
	}
	began := time.Now()
	switch fault {
	case "power cut":
		c.PowerCut(host)
	case "freeze":
		c.Must(c.Freeze(c.Ctx, host))
	default:
		c.Must(c.Cut(c.Ctx, lab.Link{A: host, B: "all", Network: "all"}))
	}
	writerOn(c, c.Others(host))
	c.Logf("%s of %s: the replacement runs after %.1f s", fault, host, time.Since(began).Seconds())
	c.Visited(beside.Shop)
	c.Must(c.HealAll(c.Ctx))
	if cycles >= fenceplan.CyclesPerHour {
		c.PowerOn(host)
	}
	c.AwaitUp(c.Hosts...)
	awaitKubectl(c, "^$", "get", "node/"+host, "-o", "jsonpath={.spec.taints}")
	c.AdminKubectl("wait", "deployment/quorate-manager", "-n", "quorate-system", "--for=jsonpath={.status.readyReplicas}=2", "--timeout=1m")
	c.Forgive()
}
