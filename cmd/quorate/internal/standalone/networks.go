package standalone

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
)

// maxNetworks bounds the detected networks. Each one carries heartbeats.
const maxNetworks = 4

// hostLocalLinks begin the names of interfaces for containers and guests. Every host has the same subnet on them.
var hostLocalLinks = []string{"docker", "br-", "podman", "cni", "virbr", "lxcbr", "lxdbr", "incusbr", "flannel", "idrac"}

// hostAddress is an address of this host.
type hostAddress struct {
	link   net.Interface
	prefix netip.Prefix
}

// hostAddresses returns the lasting addresses of the interfaces that are connected.
func hostAddresses() ([]hostAddress, error) {
	all, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("listing the host's addresses: %w", err)
	}
	var found []hostAddress
	for _, a := range all {
		link, linkErr := net.InterfaceByIndex(a.LinkIndex)
		prefix, prefixErr := netip.ParsePrefix(a.IPNet.String())
		if linkErr != nil || prefixErr != nil {
			continue
		}
		// IFA_F_SECONDARY also marks IPv6 privacy addresses.
		lasting := a.Flags&(unix.IFA_F_SECONDARY|unix.IFA_F_DEPRECATED) == 0
		if lasting && link.Flags&net.FlagRunning != 0 && prefix.Addr().IsGlobalUnicast() && !prefix.IsSingleIP() {
			found = append(found, hostAddress{*link, prefix})
		}
	}
	return found, nil
}

// parseAddress reads --address. It returns the virtual IP, with the interface and prefix length of the host's subnet that contains it.
func parseAddress(text string, own []hostAddress) (hostAddress, error) {
	ipText, bits, hasBits := strings.Cut(text, "/")
	ip, err := netip.ParseAddr(ipText)
	if err != nil {
		return hostAddress{}, fmt.Errorf("--address %q is not an IP address, such as 192.168.7.10", text)
	}
	var subnets []string
	for _, a := range own {
		subnet := a.prefix.Masked()
		switch {
		case !subnet.Contains(ip):
			subnets = append(subnets, subnet.String())
		case hasBits && bits != fmt.Sprint(subnet.Bits()):
			return hostAddress{}, fmt.Errorf("--address %q does not match the subnet %s on %s: omit the prefix length", text, subnet, a.link.Name)
		case ip == subnet.Addr() || ip.Is4() && !subnet.Contains(ip.Next()):
			return hostAddress{}, fmt.Errorf("--address %s is the network or broadcast address of %s: choose another", ip, subnet)
		default:
			return hostAddress{a.link, netip.PrefixFrom(ip, subnet.Bits())}, nil
		}
	}
	return hostAddress{}, fmt.Errorf("--address %q is in none of this host's subnets (%s): choose an unused address in one", text, strings.Join(subnets, ", "))
}

// detectNetworks returns the client network, and a heartbeat network for each other interface.
func detectNetworks(vip hostAddress, own []hostAddress) []v1alpha1.ClusterNetwork {
	networks := []v1alpha1.ClusterNetwork{{
		Name: objects.ClientNetwork, Role: v1alpha1.NetworkInternalAndClient, CIDRs: []string{vip.prefix.Masked().String()},
	}}
	used := []hostAddress{vip}
	for _, a := range own {
		local := slices.ContainsFunc(hostLocalLinks, func(prefix string) bool { return strings.HasPrefix(a.link.Name, prefix) })
		covered := slices.ContainsFunc(used, func(u hostAddress) bool { return u.link.Name == a.link.Name || u.prefix.Overlaps(a.prefix) })
		if local || covered || len(networks) == maxNetworks {
			continue
		}
		used = append(used, a)
		networks = append(networks, v1alpha1.ClusterNetwork{
			Name: fmt.Sprint("net", len(used)), Role: v1alpha1.NetworkInternal, CIDRs: []string{a.prefix.Masked().String()},
		})
	}
	return networks
}

// newNode gives the host one address in each network that it is on. An address that another node has too, as behind the NAT of
// a hypervisor, does not connect the two and is left out.
func newNode(cluster, name string, networks []v1alpha1.ClusterNetwork, own []hostAddress, others []v1alpha1.Node) *v1alpha1.Node {
	node := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.NodeSpec{ClusterName: cluster}}
	for _, network := range networks {
		for _, a := range own {
			address := v1alpha1.NodeAddress{Network: network.Name, Address: a.prefix.Addr().String()}
			inNetwork := slices.ContainsFunc(network.CIDRs, func(cidr string) bool {
				subnet, _ := netip.ParsePrefix(cidr)
				return subnet.Contains(a.prefix.Addr())
			})
			taken := slices.ContainsFunc(others, func(n v1alpha1.Node) bool { return n.Name != name && slices.Contains(n.Spec.Addresses, address) })
			if inNetwork && !taken {
				node.Spec.Addresses = append(node.Spec.Addresses, address)
				break
			}
		}
	}
	return node
}
