package nodeagent

import (
	"context"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/pkg/resourcetype/ipaddress"
)

// relistInterval is when the host's network is looked at again although the kernel has told of nothing.
const relistInterval = 30 * time.Second

// hostNetwork knows the interfaces, addresses and gateways of this host. It lists them when the kernel tells that they have changed: a host
// with hundreds of addresses has thousands of routes, and to list them every second was most of the garbage that an idle agent made.
type hostNetwork struct {
	// links has a word when one has changed, stale is set when anything has.
	links  chan struct{}
	stale  atomic.Bool
	listed time.Time

	interfaces map[netip.Addr]net.Interface
	gateways   map[int][]netip.Addr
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
		log.V(1).Info("The kernel does not tell of changes of the network", "reason", err)
		select {
		case <-ctx.Done():
			return
		case <-time.After(reachInterval):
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
	interfaces, err := interfacesByAddress()
	if err != nil {
		h.stale.Store(true)
		return err
	}
	h.interfaces, h.gateways, h.listed = interfaces, map[int][]netip.Addr{}, now
	return nil
}

// gatewaysOf are the routers of the host's routes over an interface.
func (h *hostNetwork) gatewaysOf(index int) []netip.Addr {
	found, known := h.gateways[index]
	if !known {
		found = ipaddress.Gateways(index)
		h.gateways[index] = found
	}
	return found
}
