package netwatch

import (
	"bytes"
	"net"
	"net/netip"
	"slices"
	"time"
)

// neighbours are the machines that a host probes on one network.
type neighbours struct {
	ifi             net.Interface
	own             netip.Addr
	gateways, peers []netip.Addr
}

func (n *neighbours) equal(o *neighbours) bool {
	sameInterface := n.ifi.Index == o.ifi.Index && bytes.Equal(n.ifi.HardwareAddr, o.ifi.HardwareAddr)
	return sameInterface && n.own == o.own && slices.Equal(n.gateways, o.gateways) && slices.Equal(n.peers, o.peers)
}

// next returns whom to probe after these answers. One answer is enough, and a gateway's is worth more than a peer's.
func (n *neighbours) next(answers []netip.Addr) []netip.Addr {
	switch {
	case overlap(n.gateways, answers):
		return n.gateways
	case len(answers) > 0:
		return slices.Concat(n.gateways, answers[:1])
	}
	return slices.Concat(n.gateways, n.peers)
}

// missed returns the neighbours whose answer would be worth more than these. Only those on the link can answer.
func (n *neighbours) missed(answers []netip.Addr, onLink func(netip.Addr) bool) []netip.Addr {
	if overlap(n.gateways, answers) || len(n.ifi.HardwareAddr) != ethernetAddressLength {
		return nil
	}
	return slices.DeleteFunc(n.next(answers), func(ip netip.Addr) bool {
		return slices.Contains(answers, ip) || !onLink(ip)
	})
}

const ethernetAddressLength = 6

func overlap(a, b []netip.Addr) bool {
	return slices.ContainsFunc(a, func(ip netip.Addr) bool { return slices.Contains(b, ip) })
}

// probe sends requests at each check, and reads the answers at the next one.
type probe struct {
	neighbours
	prober  Prober
	asked   time.Duration
	answers []netip.Addr
}

// check returns the neighbours that answered the previous requests.
func (p *probe) check(host Network, n *neighbours, now time.Duration) ([]netip.Addr, error) {
	if p.prober == nil || !p.equal(n) {
		p.close()
		prober, err := host.NewProber(n.ifi, n.own, n.next(nil))
		if err != nil {
			return nil, err
		}
		*p = probe{neighbours: *n, prober: prober}
	} else if now-p.asked < reachInterval/2 {
		return p.answers, nil // a link has changed, and the answers are not due yet
	}
	p.answers, p.asked = p.prober.Answers(), now
	return p.answers, p.prober.Ask(n.next(p.answers))
}

func (p *probe) close() {
	if p.prober != nil {
		p.prober.Close()
		p.prober = nil
	}
}
