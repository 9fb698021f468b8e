package e2e

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/networkname"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// keptKey is the key of the group's name: %[1]s is the secret. It goes after the group, which needs it to take its name out of DNS.
const keptKey = `
apiVersion: v1
kind: Secret
metadata: {name: lab-tsig, namespace: demo}
stringData: {name: trade-key, secret: %[1]s}
`

// kept is a group of every type that the lab's hosts can run by themselves: %[1]s is the DNS server's address.
const kept = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: kept, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-c, node-b, node-a]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: kept-disk, namespace: demo}
spec: {groupName: kept, type: LoopbackDisk, loopbackDisk: {file: /array/disk-7.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/kept}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: kept-ip, namespace: demo}
spec: {groupName: kept, type: IPAddress, ipAddress: {network: lan, address: 10.77.2.109/24}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: kept-ip6, namespace: demo}
spec: {groupName: kept, type: IPAddress, ipAddress: {network: lan, address: "fd77:2::109/64"}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: kept-name, namespace: demo}
spec:
  groupName: kept
  type: NetworkName
  dependsOn: [{name: kept-ip}, {name: kept-ip6}]
  networkName: {name: kept, dns: {server: %[1]s, zone: example.org, tsigSecretRef: {name: lab-tsig}}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: kept-once, namespace: demo}
spec:
  groupName: kept
  type: GenericApplication
  dependsOn: [{name: kept-disk}]
  genericApplication: {mode: OneShot, command: [/bin/sh, -c, "echo ran >> /srv/quorate/kept/runs; sync /srv/quorate/kept/runs"]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: kept-web, namespace: demo}
spec:
  groupName: kept
  type: GenericApplication
  dependsOn: [{name: kept-once}, {name: kept-name}]
  genericApplication:
    command: [/opt/quorate/bin/quorate-visits, --listen, "[fd77:2::109]:80", --file, /srv/quorate/kept/web]
    useNetworkName: true
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: kept-ocf, namespace: demo}
spec:
  groupName: kept
  type: OCF
  dependsOn: [{name: kept-once}, {name: kept-ip}]
  ocf:
    provider: heartbeat
    agent: anything
    parameters:
      - {name: binfile, value: /opt/quorate/bin/quorate-visits}
      - {name: cmdline_options, value: "--listen 10.77.2.109:80 --file /srv/quorate/kept/ocf"}
      - {name: pidfile, value: /run/kept.pid}
`

// once is what runs once; the ids of processes and mounts may come again after a boot.
const (
	once      = "GenericApplication, OneShot"
	processes = "LoopbackDisk, GenericApplication, OCF"
)

// signs are what would differ if a resource had been touched, for each type by its own.
func signs(c *e2etest.Test, host string, mark func() string) map[string]string {
	c.Helper()
	found := map[string]string{"NetworkName": mark()}
	for what, script := range map[string]string{
		"LoopbackDisk":       `awk '$5 == "/srv/quorate/kept" {print $1, $3}' /proc/self/mountinfo`, // a new mount has a new id
		"IPAddress":          `ip -o addr | awk '$4 ~ "109/" {print $1, $4}'`,
		"GenericApplication": `pgrep -f '[q]uorate-visits.*fd77:2::109'`,
		once:                 `cat /srv/quorate/kept/runs`,
		"OCF":                `pgrep -f '[q]uorate-visits.*10.77.2.109'`,
	} {
		out := strings.Join(strings.Fields(c.Host(host).Run(script)), " ")
		if out == "" {
			c.Fatalf("%s on %s has no sign", what, host)
		}
		found[what] = out
	}
	for _, name := range []string{"kept-disk", "kept-ip", "kept-ip6", "kept-name", "kept-once", "kept-web", "kept-ocf"} {
		r := c.Resource(name)
		found[name] = fmt.Sprintf("%s at epoch %d since %s, %d restarts", r.Status.State, r.Status.Epoch, r.Status.OnlineSince, r.Status.Restarts)
	}
	return found
}

// patient gives agents four seconds to come back, whatever else the machine does: what this test looks at is what they take over. With the second that
// hosts have by default the same is done by TestAgentKilledUnderLoad.
func patient(c *e2etest.Test) {
	c.Helper()
	const threshold = `{"spec": {"heartbeat": {"threshold": %d}}}`
	c.Patch(c.DemoCluster(), fmt.Sprintf(threshold, 16))
	c.Defer(func(c *e2etest.Test) {
		c.Patch(c.DemoCluster(), fmt.Sprintf(threshold, v1alpha1.DefaultHeartbeatThreshold))
		time.Sleep(5 * time.Second) // promises that were made for longer have run out
	})
	time.Sleep(5 * time.Second)
}

// The agent of a host with one resource of every type dies, and is replaced, again and again under the load of outside clients: no request of theirs
// is lost, no name is missing for a moment, and every mount, address, process and record is the one that was there. After a power cut nothing is taken over.
func TestEverythingIsAdopted(t *testing.T) {
	c := bed.Begin(t)
	const home = "node-c"
	patient(c)
	secret := base64.StdEncoding.EncodeToString([]byte("the secret of the lab's zone"))
	b := nameServer(c, secret)
	key := beside.Objects(t, fmt.Sprintf(keptKey, secret))[0]
	c.Must(c.Cluster.Create(c.Ctx, key))
	c.Defer(func(c *e2etest.Test) { // whoever may delete it may not look whether it is there
		c.Must(client.IgnoreNotFound(c.Cluster.Delete(c.Ctx, key)))
	})
	c.Create(fmt.Sprintf(kept, b.Address), func(c *e2etest.Test) {
		nothingLeft(c, "10.77.2.109", "/srv/quorate/kept", hosts...)
		nothingLeft(c, "fd77:2::109", "/srv/quorate/kept", hosts...)
	})
	c.AwaitOnline("kept", home)
	const name = "kept.example.org."
	says(c, b, name, dns.TypeA, "10.77.2.109")
	says(c, b, name, dns.TypeAAAA, "fd77:2::109")
	mark := func() string {
		got, err := b.Ask("_quorate."+name, dns.TypeTXT)
		c.Must(err)
		return fmt.Sprint(got)
	}
	before := signs(c, home, mark)
	web := site{Group: "kept", URL: "http://[fd77:2::109]/", Address: "fd77:2::109", Home: home}
	ocf := site{Group: "kept (OCF)", URL: "http://10.77.2.109/", Address: "10.77.2.109", Home: home}
	webProbe, ocfProbe, missed := c.Watch(web), c.Watch(ocf), watchName(t, b, name)
	for i, signal := range []string{"-9", "-9", "-TERM", "-9", "-TERM", "-9"} {
		time.Sleep(time.Second + time.Duration(i)*137*time.Millisecond)
		c.Host(home).Exec("pkill", signal, "-f", "quorate-agent run")
	}
	// An owner may remove its DNS records late, and a quick check may still fail.
	time.Sleep(max(networkname.DefaultTiming().Grace, v1alpha1.DefaultLooksAliveInterval) + e2etest.Allowance)
	quiet(t, web, webProbe)
	quiet(t, ocf, ocfProbe)
	if n := missed(); n > 0 {
		t.Errorf("%d times a client was told that there is no such name", n)
	}
	for what, now := range signs(c, home, mark) {
		if now != before[what] {
			t.Errorf("%s: %s before, %s after", what, before[what], now)
		}
	}

	group := c.Group("kept")
	epoch := group.Status.Assignment.Epoch
	c.PowerCut(home)
	c.Rejoin(home)
	c.AwaitGroup("kept", "online anew", func(g *v1alpha1.ResourceGroup) bool {
		return g.Status.State == v1alpha1.GroupOnline && g.Status.Assignment.Epoch > epoch
	})
	group = c.Group("kept")
	marked(c, b, "kept")
	nothingLeft(c, "10.77.2.109", "/srv/quorate/kept", c.Others(group.Status.Assignment.Node)...)
	after := signs(c, group.Status.Assignment.Node, mark)
	if want := before[once] + " ran"; after[once] != want {
		t.Errorf("what runs once has run %q, want %q", after[once], want)
	}
	for what, now := range after {
		if now == before[what] && what != "IPAddress" && !strings.Contains(processes, what) {
			t.Errorf("%s is as it was before the power cut: %s", what, now)
		}
	}
}
