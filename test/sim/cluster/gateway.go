package cluster

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/agentsim"
)

// With Layout.gateway, the agents run their real check of the client network. That network carries no heartbeats here,
// so a fault in it never changes the membership.

const clientNetwork = "lan"

var gatewayAddress = netip.MustParseAddr("10.0.0.254")

// uplink is a host's connection to the client network. The zero value works.
type uplink struct {
	// noGateway drops the traffic to the gateway, and dead that to all neighbours.
	noGateway, dead bool
	// worseAt is when the host last lacked the gateway while another host had it.
	worseAt time.Duration
}

func (u *uplink) works() bool { return !u.noGateway && !u.dead }

func (n *node) address() netip.Addr { return netip.MustParseAddr(fmt.Sprintf("10.0.0.%d", n.id)) }

func (c *Cluster) hasGateway() bool { return c.opts.Layout != nil && c.opts.Layout.gateway }

// startGatewayCheck runs the check, and asks about each address as package monitor does.
func (a *agent) startGatewayCheck() {
	if !a.node.c.hasGateway() {
		return
	}
	a.every(agentsim.ReachInterval, func() {
		a.node.noteUplink()
		a.Reach.Check(hostNetwork{a.node})
	})
	a.every(time.Second, func() {
		for _, g := range a.sorted() {
			g.checkNetwork()
		}
	})
}

func (n *node) noteUplink() {
	better := func(other *node) bool { return other.up && other.uplink.works() }
	if !n.uplink.works() && slices.ContainsFunc(n.c.nodes, better) {
		n.uplink.worseAt = n.c.Now()
	}
}

// checkNetwork fails the group's addresses if the agent finds its host isolated. It checks S14 for that stop.
func (g *group) checkNetwork() {
	a, n := g.agent, g.agent.node
	for _, inst := range g.instances(lifecycle.KindAddress) {
		watch := g.watches[inst.resource]
		if watch == nil {
			continue
		}
		err := a.Reach.Isolated(clientNetwork, g.report.Group)
		if err == nil || a.mayAct() != nil {
			continue
		}
		if !n.c.check.within(newsDelay, n.uplink.worseAt) {
			n.c.Fail("S14: %s gives up %s, although no other host is better connected: %v", n.name, inst.name, err)
		}
		g.unhealthy(watch, inst.resource, lifecycle.ReasonNetworkLost, err)
	}
}

// sendReach carries a message between the checks of two hosts. An older agent lacks the channel.
func (a *agent) sendReach(id model.NodeID, network string, data []byte) {
	from, to := a.node, a.node.c.nodes[id-1]
	if !from.linked(to) || from.older || to.older {
		return
	}
	receiver := to.agent
	delay := from.c.Between(200*time.Microsecond, 3*time.Millisecond)
	receiver.after(delay, func() { receiver.Reach.Receive(from.id, network, data) })
}

// hostNetwork implements netwatch.Network for a host with one interface.
type hostNetwork struct{ n *node }

func (hostNetwork) Gateways(int) []netip.Addr                   { return []netip.Addr{gatewayAddress} }
func (hostNetwork) Unrouted(netip.Addr, int, []netip.Addr) bool { return false }
func (hostNetwork) OnLink(int, netip.Addr) bool                 { return true }

func (h hostNetwork) Interface(address netip.Addr) (net.Interface, bool) {
	ethernet := net.Interface{Index: 1, Flags: net.FlagUp | net.FlagRunning, HardwareAddr: make(net.HardwareAddr, 6)}
	return ethernet, address == h.n.address()
}

func (h hostNetwork) NewProber(_ net.Interface, _ netip.Addr, targets []netip.Addr) (agentsim.Prober, error) {
	p := &prober{n: h.n}
	return p, p.Ask(targets)
}

// prober implements netwatch.Prober. Neighbours answer at once.
type prober struct {
	n       *node
	answers []netip.Addr
}

func (p *prober) Answers() []netip.Addr { return p.answers }
func (*prober) Close()                  {}

func (p *prober) Ask(targets []netip.Addr) error {
	p.answers = slices.DeleteFunc(slices.Clone(targets), func(target netip.Addr) bool {
		if target == gatewayAddress {
			return !p.n.uplink.works()
		}
		answers := func(other *node) bool { return other.address() == target && other.up && !other.uplink.dead }
		return p.n.uplink.dead || !slices.ContainsFunc(p.n.c.nodes, answers)
	})
	return nil
}
