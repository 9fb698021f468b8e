package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/ipaddress"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

func TestAddressConflict(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	before := c.Ask(shop)

	// The announcements of the start would hide a missing defence.
	time.Sleep(slices.Max(ipaddress.DefaultTiming().Announce) + e2etest.Allowance)

	rival, observer := c.Host(lab.Client), c.Host(c.Others(before.Host)[0])
	mac := func(h e2etest.Host) string {
		return strings.TrimSpace(h.Run("ip -br link show lan0 | awk '{print $3}'"))
	}
	observer.Run(`ip neigh replace "$1" dev lan0 lladdr "$2" nud stale`, shop.Address, mac(rival))
	// The rival's ARP request names the address as its sender.
	rival.Run(`ip addr add "$1"/32 dev lan0; curl -m 1 --interface "$1" http://10.77.2.249 || true
		ip addr del "$1"/32 dev lan0`, shop.Address)
	awaitStatus(c, mac(rival), true)
	observer.Eventually(`ip neigh show "$1" | grep "$2"`, shop.Address, mac(c.Host(before.Host)))
	awaitStatus(c, mac(rival), false)
	c.WantSameProcess(before, c.Ask(shop))
}

func TestOutgoingSourceFollowsGroup(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	c.Create(strings.Replace(beside.Branch("node-a"),
		"sourceRoutes: {", "interface: lan0, sourceRoutes: {outgoingTo: 192.0.2.0/24, ", 1))
	group := beside.BranchSite.Group
	isSource := "ip route get 192.0.2.2 uid 33 | grep 'src " + beside.BranchSite.Address + "'"
	c.AwaitOnline(group, "node-a")
	c.Host("node-a").Run(isSource)
	c.Move(group, "node-b")
	c.Host("node-b").Run(isSource)
	c.Host("node-a").Run("! ip rule | grep uidrange")

	// Pacemaker's agent for the same job needs the virtual IP to be a secondary address.
	c.Host("node-b").Run(`export OCF_ROOT=/usr/lib/ocf OCF_RESKEY_ipaddress="$1" OCF_RESKEY_cidr_netmask=24
		ip route add default via "$2"; trap 'ip route del default' EXIT
		$OCF_ROOT/resource.d/heartbeat/IPsrcaddr start && $OCF_ROOT/resource.d/heartbeat/IPsrcaddr stop`,
		beside.BranchPlain.Address, beside.Gateway)

	c.SetDesiredState(group, v1alpha1.DesiredOffline)
	address := c.Resource("branch-ip")
	c.Edit(address, func() { address.Spec.IPAddress.Interface = "lan7" })
	awaitStatus(c, `"lan7"`, true)
}
