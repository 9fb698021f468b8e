package netwatch

import (
	"net"
	"net/netip"
	"time"

	"github.com/quorate/quorate/pkg/resourcetype/ipaddress"
)

// ReachInterval is how often ReachWatcher.Run calls Check.
const ReachInterval = reachInterval

// Network is the host's network, as the kernel or a simulation shows it.
type Network interface {
	// Interface returns the interface that has the address.
	Interface(address netip.Addr) (net.Interface, bool)
	// Gateways returns the routers of the routes over the interface with this index.
	Gateways(index int) []netip.Addr
	// Unrouted reports whether the host has no route from its own address to any of the targets.
	Unrouted(own netip.Addr, index int, targets []netip.Addr) bool
	// OnLink reports whether the target is in a subnet of the interface.
	OnLink(index int, target netip.Addr) bool
	// NewProber returns a prober that already has the answers to a first request.
	NewProber(ifi net.Interface, own netip.Addr, targets []netip.Addr) (Prober, error)
}

// Prober sends ARP or neighbour discovery requests. See ipaddress.Prober.
type Prober interface {
	Ask(targets []netip.Addr) error
	// Answers returns the neighbours that have answered since the last call.
	Answers() []netip.Addr
	Close()
}

// firstAnswerWait spares a new probe a first check without answers.
const firstAnswerWait = 20 * time.Millisecond

// Interface implements Network.
func (h *hostNetwork) Interface(address netip.Addr) (net.Interface, bool) {
	i, found := h.interfaces[address]
	return i, found
}

// NewProber implements Network.
func (*hostNetwork) NewProber(ifi net.Interface, own netip.Addr, targets []netip.Addr) (Prober, error) {
	prober, err := ipaddress.NewProber(ifi, own, targets)
	if err != nil {
		return nil, err
	}
	_ = prober.Ask(targets) // the next request reports a failure
	time.Sleep(firstAnswerWait)
	return prober, nil
}
