package machine

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
)

// NIC is a network card of the guest. The guest gets no default route and no resolver, so it reaches only what the tap device is
// bridged to.
type NIC struct {
	// Tap is an open tap device, such as one from Lab.Tap. The caller closes it after the run.
	Tap *os.File
	// Address is the card's address and prefix length. The MAC address derives from it, so guests on one network never share one.
	Address netip.Prefix
}

// arguments are those of qemu for the card eth<index>, whose tap device is file descriptor fd.
func (n NIC) arguments(index, fd int) []string {
	ip := n.Address.Addr().As16()
	mac := append(net.HardwareAddr{0x02, 0x56}, ip[12:]...)
	return []string{
		"-netdev", fmt.Sprintf("tap,id=net%d,fd=%d", index, fd),
		"-device", fmt.Sprintf("virtio-net-pci,netdev=net%d,mac=%s,romfile=", index, mac),
	}
}

// networkScript is the shell script that configures the cards in the guest.
func networkScript(nics []NIC) string {
	var script strings.Builder
	for i, nic := range nics {
		fmt.Fprintf(&script, "modprobe virtio_net && ip address add %s dev eth%d && ip link set eth%[2]d up || exit\n", nic.Address, i)
	}
	return script.String()
}
