package mishaps

import (
	"time"

	"github.com/quorate/quorate/test/lab"
)

func virtualIPDeleted(s *scene) {
	s.Host(s.owner).Run("ip addr del " + virtualIP + "/24 dev lan0")
}

// hostAddressesLost rolls out a client network configuration without addresses, and then takes it back.
func hostAddressesLost(s *scene) {
	const file, apply = "/run/systemd/network/00-broken.network", "; networkctl reload; networkctl reconfigure lan0"
	onAllHosts(`mkdir -p /run/systemd/network; printf '[Match]\nName=lan0\n' >` + file + apply)(s)
	time.Sleep(s.outage)
	onAllHosts("rm " + file + apply)(s)
}

// hostRouteDeleted leaves a host that receives its clients' packets but cannot answer them.
func hostRouteDeleted(s *scene) {
	s.Host(s.owner).Run("ip route del 10.77.2.0/24 dev lan0")
	s.servedElsewhere()
	s.Host(s.owner).Run("networkctl reconfigure lan0")
}

// virtualIPInUse has a machine outside the cluster answer for the address during a failover.
func virtualIPInUse(s *scene) {
	s.Host(lab.Client).Run("ip addr add " + virtualIP + "/32 dev lan0")
	s.PowerCut(s.owner)
	s.statusNames("in use")
	s.PowerOn(s.owner)
	time.Sleep(s.outage / 2)
	s.Host(lab.Client).Run("ip addr del " + virtualIP + "/32 dev lan0")
}

// hangAfterFirewallReload needs the address guard: without it, the frozen host's kernel keeps answering ARP.
func hangAfterFirewallReload(s *scene) {
	s.Host(s.owner).Run("systemctl reload nftables; sleep 0.1")
	s.Must(s.Freeze(s.Ctx, s.owner))
	s.servedElsewhere()
	s.Must(s.Thaw(s.Ctx, s.owner))
}
