package readiness

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/model"
)

// smallPacket is a size that every network carries.
const smallPacket = 128

// sizeProbes returns a probe for each of a group's networks on which both hosts report an MTU. It uses the smaller one,
// because TCP agrees on that too. While a report is outdated, the last result stands.
func (p *ownGroup) sizeProbes(r *round, standby *v1alpha1.Node) []servedPort {
	own := r.store.Peer(r.members.Self.ID, 0).Published
	other := r.store.Peer(model.NodeID(standby.Status.ID), 0).Agent

	var probes []servedPort
	for _, network := range p.networks {
		size := min(mtuOf(own, network), mtuOf(other, network))
		known := own != nil && other != nil
		if known && size <= smallPacket {
			continue
		}

		probes = append(probes, servedPort{
			object: "network " + network + " to " + standby.Name, owner: standby.Name,
			addresses: p.addressesOf(standby, network), packetSize: size, known: known,
		})
	}
	return probes
}

// mtuOf returns 0 if the MTU is not known.
func mtuOf(report *v1alpha1.AgentStatus, network string) int {
	if report == nil {
		return 0
	}

	interfaces := report.Interfaces
	i := slices.IndexFunc(interfaces, func(i v1alpha1.AgentInterface) bool { return i.Network == network })
	if i < 0 {
		return 0
	}
	return int(interfaces[i].MTU)
}

// probeSize reports a path that carries small packets, but not full ones. A host that answers no ping gives no result.
func (p *servedPort) probeSize(ctx context.Context) *v1alpha1.AgentProblem {
	for _, prefix := range p.addresses {
		address := prefix.Addr()
		if answersPing(ctx, address, p.packetSize) || !answersPing(ctx, address, smallPacket) {
			continue
		}

		return &v1alpha1.AgentProblem{
			Reason: problem.PortUnreachable, Cause: problem.LargePackets, Object: p.object,
			Message: fmt.Sprintf("%s answers small pings, but none with the MTU of %d bytes", address, p.packetSize),
		}
	}
	return nil
}

// answersPing sends one echo request whose IP packet has the given size.
func answersPing(ctx context.Context, address netip.Addr, size int) bool {
	const echoHeader, largestPacket = 8, 65535

	network, header := "ip4:icmp", ipv4.HeaderLen
	var request, reply icmp.Type = ipv4.ICMPTypeEcho, ipv4.ICMPTypeEchoReply
	if address.Is6() {
		network, header = "ip6:ipv6-icmp", ipv6.HeaderLen
		request, reply = ipv6.ICMPTypeEchoRequest, ipv6.ICMPTypeEchoReply
	}

	conn, err := new(net.Dialer).DialContext(ctx, network, address.String())
	if err != nil {
		return false
	}
	defer conn.Close()

	// The socket gets all ICMP messages from that host, so the random data identifies the reply.
	data := make([]byte, min(size, largestPacket)-header-echoHeader)
	_, _ = rand.Read(data) // it never fails
	packet, err := (&icmp.Message{Type: request, Body: &icmp.Echo{Data: data}}).Marshal(nil)
	if err != nil {
		return false
	}
	if _, err := conn.Write(packet); err != nil {
		return false
	}

	// Unlike Read, ReadFrom removes the IPv4 header.
	raw, _ := conn.(*net.IPConn)
	_ = raw.SetReadDeadline(time.Now().Add(probeTimeout)) // the socket is open
	buffer := make([]byte, size)
	for {
		n, _, err := raw.ReadFrom(buffer)
		if err != nil {
			return false
		}

		message, err := icmp.ParseMessage(reply.Protocol(), buffer[:n])
		if err == nil && message.Type == reply && bytes.HasSuffix(buffer[:n], data) {
			return true
		}
	}
}
