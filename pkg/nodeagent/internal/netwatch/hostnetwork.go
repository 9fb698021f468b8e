package netwatch

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/resourcetype/ipaddress"
)

// relistInterval is when the host's network is looked at again although the kernel has told of nothing.
const relistInterval = 30 * time.Second

// hostNetwork caches this host's interfaces, addresses and gateways. It lists them again only when the kernel reports a
// change, because a host with hundreds of addresses has thousands of routes.
type hostNetwork struct {
	// links has a word when one has changed, stale is set when anything has.
	links  chan struct{}
	stale  atomic.Bool
	listed time.Time

	interfaces map[netip.Addr]net.Interface
	gateways   map[int][]netip.Addr
	subnets    map[int][]netlink.Addr
	// noRoute caches the answers of Unrouted, by the host's own address.
	noRoute map[netip.Addr]bool
}

// newHostNetwork listens to the kernel until ctx ends.
func newHostNetwork(ctx context.Context, log logr.Logger) *hostNetwork {
	h := &hostNetwork{links: make(chan struct{}, 1)}
	changed := func() { h.stale.Store(true) }
	go hearKernel(ctx, log, netlink.AddrSubscribe, changed)
	go hearKernel(ctx, log, netlink.RouteSubscribe, changed)
	go hearKernel(ctx, log, netlink.LinkSubscribe, func() {
		changed()
		select {
		case h.links <- struct{}{}:
		default:
		}
	})
	return h
}

// hearKernel calls changed for each piece of news, and whenever some may have been missed. A subscription ends when the kernel has more to tell
// than its socket holds, as when hundreds of addresses come at once: it is made again.
func hearKernel[T any](ctx context.Context, log logr.Logger, subscribe func(chan<- T, <-chan struct{}) error, changed func()) {
	for {
		news := make(chan T)
		subscription, end := context.WithCancel(ctx)
		err := subscribe(news, subscription.Done())
		for open := err == nil; open; _, open = <-news {
			changed()
		}
		end()
		changed()
		log.V(1).Info("The subscription to network changes ended; retrying", "reason", err)
		if tick.Sleep(ctx, reachInterval) != nil {
			return
		}
	}
}

// wait returns true at the next tick, or at once when the kernel tells of a link; false when ctx ends.
func (h *hostNetwork) wait(ctx context.Context, tick <-chan time.Time) bool {
	select {
	case <-ctx.Done():
		return false
	case <-tick:
	case <-h.links:
	}
	return true
}

// look lists what may have changed.
func (h *hostNetwork) look(now time.Time) error {
	if !h.stale.Swap(false) && now.Sub(h.listed) < relistInterval {
		return nil
	}
	interfaces, err := InterfacesByAddress()
	if err != nil {
		h.stale.Store(true)
		return err
	}
	h.interfaces, h.gateways, h.listed = interfaces, map[int][]netip.Addr{}, now
	h.noRoute, h.subnets = map[netip.Addr]bool{}, map[int][]netlink.Addr{}
	return nil
}

// Gateways are the routers of the host's routes over an interface.
func (h *hostNetwork) Gateways(index int) []netip.Addr {
	found, known := h.gateways[index]
	if !known {
		found = ipaddress.Gateways(index)
		h.gateways[index] = found
	}
	return found
}

// Unrouted reports whether the kernel has no route from the host's own address to any of the targets. A detour does not count.
func (h *hostNetwork) Unrouted(own netip.Addr, index int, targets []netip.Addr) bool {
	answer, known := h.noRoute[own]
	if !known {
		routed := func(target netip.Addr) bool {
			var from netlink.RouteGetOptions
			if target.Is4() == own.Is4() {
				from.SrcAddr = own.AsSlice()
			}
			routes, err := netlink.RouteGetWithOptions(target.AsSlice(), &from)
			return !errors.Is(err, unix.ENETUNREACH) && !isDetour(routes, index, target)
		}
		answer = !slices.ContainsFunc(targets, routed) && !mayBeInVRF(index)
		h.noRoute[own] = answer
	}
	return answer
}

// OnLink reports whether the target is in a subnet of the interface.
func (h *hostNetwork) OnLink(index int, target netip.Addr) bool {
	own, known := h.subnets[index]
	if !known {
		own, _ = netlink.AddrList(&netlink.Dummy{LinkAttrs: netlink.LinkAttrs{Index: index}}, netlink.FAMILY_ALL)
		h.subnets[index] = own
	}
	return slices.ContainsFunc(own, func(a netlink.Addr) bool { return a.Contains(target.AsSlice()) })
}

// isDetour reports whether a neighbour in the interface's own subnet is routed to a gateway on another interface. The
// default route does that when the subnet's route is lost, and gateways drop such replies.
func isDetour(routes []netlink.Route, index int, target netip.Addr) bool {
	if len(routes) == 0 || routes[0].Gw == nil || routes[0].LinkIndex == index {
		return false
	}
	own, _ := netlink.AddrList(&netlink.Dummy{LinkAttrs: netlink.LinkAttrs{Index: index}}, netlink.FAMILY_ALL)
	return slices.ContainsFunc(own, func(a netlink.Addr) bool { return a.Contains(target.AsSlice()) })
}

// mayBeInVRF reports whether the interface's routes may be in a table of their own, which an ordinary lookup does not search.
func mayBeInVRF(index int) bool {
	link, err := netlink.LinkByIndex(index)
	return err != nil || link.Attrs().MasterIndex != 0
}

// InterfacesByAddress maps each of the host's addresses to its interface.
func InterfacesByAddress() (map[netip.Addr]net.Interface, error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	byIndex := make(map[int]net.Interface, len(interfaces))
	for _, i := range interfaces {
		byIndex[i.Index] = i
	}
	// One list of them all: net.Interface asks for that once for each interface, and there may be a thousand addresses.
	addresses, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("listing the addresses of this host: %w", err)
	}
	out := make(map[netip.Addr]net.Interface, len(addresses))
	for _, a := range addresses {
		ip, valid := netip.AddrFromSlice(a.IP)
		if i, found := byIndex[a.LinkIndex]; found && valid {
			out[ip.Unmap()] = i
		}
	}
	return out, nil
}
