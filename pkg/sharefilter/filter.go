package sharefilter

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/pkg/balance"
)

// Mode says how packets to the address reach all members.
type Mode = balance.Delivery

// Modes of a balancer.
const (
	Unicast   = balance.Unicast
	Multicast = balance.Multicast
	IGMP      = balance.IGMP
)

// Config is what a balancer is on this host. All its members have the same, but for Link and Containers.
type Config struct {
	// ID names the balancer's tables and seeds its hash; a resource's UID.
	ID string
	// Address is shared by the members, with the length of its network's prefix.
	Address netip.Prefix
	// Link is the interface that the address is on.
	Link string
	Mode Mode
	// Containers are the addresses of the containers of this host that may answer, by their names in balance.Holding.
	Containers map[string]netip.Addr
	// KeepClientAddress says that the containers in Address's subnet route their replies through this host, and so
	// can be shown their clients' addresses.
	KeepClientAddress bool `json:",omitempty"`
	// ListedLast gives an IPv4 address global scope. Linux lists host scope first, and a kubelet takes the first address.
	ListedLast bool `json:",omitempty"`
}

// Filter is one balancer in the kernel of one host. All calls can be repeated after they have failed.
type Filter interface {
	// Install has the address reach this host, which answers nothing to it until Set, whatever was set before.
	Install(ctx context.Context) error
	// Set says what this host answers from now on; nil for nothing. It does so at once: no packet sees a half of it, and connections that are
	// here stay. It fails when nothing is installed.
	Set(ctx context.Context, h *balance.Holding) error
	// Remove leaves nothing of it, whoever has installed it.
	Remove(ctx context.Context) error
	// Check tells what is missing of what Install and Set have made.
	Check(ctx context.Context) error
	// Busy has a bit for each bucket of a sticky rule, set if there was a client in the last Sticky time; nil for any other rule.
	Busy(rule string) ([]byte, error)
	// Connections counts the TCP connections to the address that are open on this host, in at least one direction.
	Connections(ctx context.Context) (int, error)
	// CutConnections ends those whose clients are not, or no longer, this host's. Where the host itself answers them the clients hear of it at
	// once. Those of containers it forgets: whoever has the client now refuses its next packet, as soon as he is told that they are nowhere else.
	CutConnections(ctx context.Context) error
}

// Validate reports what is wrong with the configuration.
func (c *Config) Validate() error {
	ip := c.Address.Addr()
	switch {
	case c.ID == "":
		return errors.New("a balancer needs an ID")
	case len(c.table()) > 200:
		return fmt.Errorf("the balancer's ID %q is too long: at most %d characters", c.ID, 200-len(tablePrefix))
	case !ip.IsValid() || ip.IsMulticast() || ip.IsUnspecified() || ip.IsLoopback() || ip.Is4In6() || ip.IsLinkLocalUnicast():
		return fmt.Errorf("%s cannot be a balanced address: want a unicast IPv4 or IPv6 address with its prefix length", c.Address)
	case c.Link == "":
		return fmt.Errorf("no interface is given for %s", ip)
	case !slices.Contains([]Mode{Unicast, Multicast, IGMP}, c.Mode):
		return fmt.Errorf("unknown mode %q: want %s, %s or %s", c.Mode, Unicast, Multicast, IGMP)
	}
	for name, a := range c.Containers {
		if name == "" || !a.IsValid() || a.Is4() != ip.Is4() {
			return fmt.Errorf("container %q has address %s: want one of the same family as %s", name, a, ip)
		}
	}
	return nil
}

// MAC is the hardware address that all members share. Where a router does not learn it, it belongs into its table of neighbours.
func (c *Config) MAC() net.HardwareAddr {
	mac := c.Mode.HardwareAddress(c.Address.Addr())
	return mac[:]
}

// Group is the IP group whose hardware address MAC is; only mode IGMP has one.
func (c *Config) Group() netip.Addr { return c.Mode.Group(c.Address.Addr()) }

// BucketOf is the bucket of a client under a rule.
func (c *Config) BucketOf(r *balance.Rule, client netip.AddrPort) int {
	return balance.BucketOf(balance.Seed(c.ID), r, client.Addr().Unmap().AsSlice(), client.Port())
}

const tablePrefix = "quorate-share-"

func (c *Config) table() string { return tablePrefix + c.ID }
