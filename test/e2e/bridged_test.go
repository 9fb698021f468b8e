package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// stall is a group whose application has an address and a hardware address of its own, and no IPAddress resource.
const stall = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: stall, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-c, node-b]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: stall-disk, namespace: demo}
spec:
  groupName: stall
  type: LoopbackDisk
  possibleOwners: [node-b, node-c]
  loopbackDisk: {file: /array/disk-6.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/stall}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: stall-web, namespace: demo}
spec:
  groupName: stall
  type: Container
  isAliveInterval: 1s
  dependsOn: [{name: stall-disk}]
  container:
    image: quorate.test/visits:1
    pullPolicy: Never
    network: Bridged
    address: 10.77.2.108/24
    command: [/bin/quorate-visits, --listen, "10.77.2.108:80", --file, /data/visits]
    mounts: [{disk: stall-disk, subPath: app, path: /data}]
    looksAlive: {http: {host: 10.77.2.108, port: 80}}
`

// bridge gives a host a bridge with the clients' network as its port, and the host's addresses there on it. The bridge keeps the port's
// hardware address, whatever is plugged into it. No group may have an address on the host meanwhile. It goes with the host, or with the test.
func bridge(c *e2etest.Test, host string) {
	c.Helper()
	const move = `move() { for a in $(ip -o addr show dev $1 scope global | awk '{print $4}'); do ip addr del $a dev $1; ip addr add $a dev $2; done; }
`
	c.Host(host).Run(move + `port=$(ip -o addr show to 10.77.2.0/24 | awk '{print $2; exit}')
ip link add br0 address $(ip -o link show dev $port | sed 's/.*ether \([^ ]*\) .*/\1/') type bridge; ip link set br0 up
move $port br0; ip link set $port master br0; echo $port >/run/port`)
	c.Defer(func(c *e2etest.Test) {
		c.Host(host).Run(move + `test -e /run/port || exit 0; port=$(cat /run/port); ip link set $port nomaster; move br0 $port; ip link del br0; rm /run/port`)
	})
}

// hardwareAddress is what the clients' host has of an address.
func hardwareAddress(c *e2etest.Test, address string) string {
	c.Helper()
	words := strings.Fields(c.Host(lab.Client).Run("ip neigh show " + address))
	for i, word := range words {
		if word == "lladdr" && i+1 < len(words) {
			return words[i+1]
		}
	}
	c.Fatalf("the client knows no neighbour %s: %v", address, words)
	return ""
}

// A container that has an address and a hardware address of its own serves clients when its host has lost its power: at the same address, which
// no switch and no neighbour need learn anew, and with all that was acknowledged.
func TestBridgedContainer(t *testing.T) {
	c := bed.Begin(t)
	s := site{Group: "stall", URL: "http://10.77.2.108/", Address: "10.77.2.108", Home: "node-c"}
	c.SetDesiredState(beside.News.Group, v1alpha1.DesiredOffline)
	c.Defer(func(c *e2etest.Test) { c.SetDesiredState(beside.News.Group, v1alpha1.DesiredOnline) })
	image := visitsFile(t)
	for _, host := range []string{"node-b", "node-c"} {
		bridge(c, host)
		beside.RunContainerd(t, c.Ctx, c.Lab, host)
		beside.ImportImage(t, c.Ctx, c.Lab, host, image)
	}
	c.Create(stall, func(c *e2etest.Test) {
		nothingLeft(c, s.Address, "/srv/quorate/stall", hosts...)
		for _, host := range hosts {
			c.Host(host).Eventually("! ip -o link | grep -q 'qc[0-9a-f]*@'")
		}
		beside.StopContainerd(c.Ctx, c.Lab, hosts...)
	})
	c.AwaitOnline(s.Group, s.Home)
	before, p := c.Ask(s), c.Watch(s)
	hardware := hardwareAddress(c, s.Address)
	if !strings.HasPrefix(hardware, "02:") {
		t.Errorf("%s is at %s, which is the hardware address of a host", s.Address, hardware)
	}
	killAgent(c, s.Home)
	time.Sleep(2 * time.Second)
	c.PowerCut(s.Home)
	g := movedFrom(c, s, s.Home)
	time.Sleep(time.Second)
	report := stop(t, p)
	if len(report.Outages) != 1 {
		t.Errorf("want one outage, of the host, and none when the agent was killed: %+v", report.Outages)
	}
	for _, o := range report.Outages {
		t.Logf("clients waited %s, from %s to %s", o.Length, o.HostBefore, o.HostAfter)
	}
	t.Log(observe.Describe(g))
	after := c.Ask(s)
	if after.Count < before.Count+report.Good || g.Status.Assignment.Node != "node-b" {
		t.Errorf("counted %d, then acknowledged %d, now at %d on %s: acknowledged visits are lost", before.Count, report.Good, after.Count, g.Status.Assignment.Node)
	}
	if now := hardwareAddress(c, s.Address); now != hardware {
		t.Errorf("%s was at %s, and is at %s now", s.Address, hardware, now)
	}
	c.Rejoin(s.Home)
}
