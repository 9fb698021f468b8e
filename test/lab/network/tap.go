package network

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Tap adds a tap device to the bridge of a network. The calling thread must be in the switch's network namespace. The device
// disappears when the file is closed. Link faults do not apply to it.
func Tap(name string) (*os.File, error) {
	i := slices.IndexFunc(Networks(), func(n Network) bool { return n.Name == name })
	if i < 0 {
		return nil, fmt.Errorf("the lab has no network %q: use hb, lan or mgmt", name)
	}
	bridge, err := netlink.LinkByName(Networks()[i].bridge())
	if err != nil {
		return nil, fmt.Errorf("bridge of network %s: %w", name, err)
	}
	tap := &netlink.Tuntap{
		LinkAttrs: netlink.NewLinkAttrs(), Mode: netlink.TUNTAP_MODE_TAP, Flags: unix.IFF_NO_PI | unix.IFF_VNET_HDR, NonPersist: true, Queues: 1,
	}
	if err := netlink.LinkAdd(tap); err != nil {
		return nil, fmt.Errorf("create a tap device: %w", err)
	}
	if err := errors.Join(netlink.LinkSetMaster(tap, bridge), netlink.LinkSetUp(tap)); err != nil {
		tap.Fds[0].Close()
		return nil, fmt.Errorf("connect a tap device to network %s: %w", name, err)
	}
	return tap.Fds[0], nil
}
