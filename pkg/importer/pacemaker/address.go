package pacemaker

import (
	"cmp"
	"net/netip"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/importer/naming"
)

// address makes an IPAddress, or a NetworkLoadBalancer of a clone that shares an address. Other addresses keep their agent.
func (im *importer) address(u *unit, p *primitive) {
	name := "ip"
	if p.is("IPv6addr") {
		name = "ipv6addr"
	}
	host, inline, _ := strings.Cut(p.params.take(name), "/")
	a, err := netip.ParseAddr(strings.TrimSpace(host))
	a = a.Unmap()
	switch {
	case err != nil:
		im.drop(p, "fix it and import again", "%s has no usable address: %s", p.id, setting(name, p.params.value(name)))
	case !a.IsGlobalUnicast() || a.Zone() != "":
		im.addressByAgent(p, "it is not a global unicast address")
	case u.balanced && !p.parent.sharesAddress():
		im.addressByAgent(p, "every node has it")
	default:
		im.virtualIP(u, p, a, cmp.Or(p.params.take("cidr_netmask"), inline))
	}
}

func (im *importer) addressByAgent(p *primitive, why string) {
	im.report.add(Changed, p.at, "", "the address of %s keeps its OCF agent, because %s: Quorate does not fence this address", p.id, why)
	im.ocf(p)
}

func (im *importer) virtualIP(u *unit, p *primitive, a netip.Addr, mask string) {
	if mask == "" {
		mask = p.params.take("netmask")
	}
	length, ok := netmask(mask, a)
	if !ok {
		im.report.add(Todo, p.params.at("cidr_netmask", p.at), "set the prefix length of the address", "the prefix length of %s is invalid: %s", p.id, setting("netmask", mask))
	}
	network, prefix, found := im.serve(p.at, a, length)
	if !found {
		im.addressByAgent(p, "it would need more than "+strconv.Itoa(maxNetworks)+" networks")
		return
	}
	ip := &v1alpha1.IPAddress{Network: network, Address: prefix.String()}
	if !u.balanced && naming.IsInterface(p.params.value("nic")) {
		ip.Interface = p.params.take("nic")
	} else if nic := p.params.find("nic"); nic != nil {
		im.tell(Changed, nic, "check that this is the right interface",
			"%s uses the interface that has the host's address on the network of %s", p.id, a)
	}
	if !u.balanced {
		im.keep(p, v1alpha1.TypeIPAddress, v1alpha1.ResourceParameters{IPAddress: ip})
		return
	}
	affinity := v1alpha1.AffinityNone
	switch p.params.value("clusterip_hash") {
	case "sourceip":
		affinity = v1alpha1.AffinitySingle
		p.params.take("clusterip_hash")
	case "sourceip-sourceport":
		p.params.take("clusterip_hash")
	}
	im.report.add(Todo, p.at, "put the service into the same group, and add it to dependsOn of "+p.id+": a node on which the service fails then hands "+
		"its clients to the others",
		"%s became a NetworkLoadBalancer: all nodes serve the address, with equal shares", p.id)
	im.keep(p, v1alpha1.TypeNetworkLoadBalancer, v1alpha1.ResourceParameters{NetworkLoadBalancer: &v1alpha1.NetworkLoadBalancer{
		Network: network, ClusterIP: prefix.String(), PortRules: []v1alpha1.PortRule{{Name: "all", StartPort: 0, EndPort: new(int32(65535)), Affinity: affinity}},
	}})
}

// netmask reads a prefix length, or a mask in dots; 0 when there is none.
func netmask(s string, a netip.Addr) (int, bool) {
	if s = strings.TrimSpace(s); s == "" {
		return 0, true
	}
	if n, err := strconv.Atoi(s); err == nil {
		if n > 0 && n <= a.BitLen() {
			return n, true
		}
		return 0, false
	}
	m, err := netip.ParseAddr(s)
	if err != nil || !m.Is4() || !a.Is4() {
		return 0, false
	}
	var bits uint32
	for _, b := range m.As4() {
		bits = bits<<8 | uint32(b)
	}
	for n := 1; n <= 32; n++ {
		if bits == ^uint32(0)<<(32-n) {
			return n, true
		}
	}
	return 0, false
}
