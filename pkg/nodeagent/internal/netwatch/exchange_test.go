package netwatch

import (
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/model"
)

func TestFrozenReach(t *testing.T) { frozen.JSON[reachMessage](t, "wire/"+ReachChannel+".json") }

const faultBegins, faultEnds = 10 * time.Second, 40 * time.Second

// A fault says whether a probe from a host is lost. The hosts are 0 to 2, and 3 is the gateway.
type fault func(from, to int, elapsed time.Duration) bool

// simulate runs three hosts without an API server, each in a random phase. Heartbeats always arrive. It returns when
// each host first gave up its addresses.
func simulate(seed uint64, gateway, mesh bool, lost fault) (gaveUp [3]time.Duration) {
	const step = 50 * time.Millisecond
	random := rand.New(rand.NewPCG(seed, 0))
	address := func(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}) }
	var now time.Duration
	var hosts [3]struct {
		*ReachWatcher
		neighbours
		phase   time.Duration
		answers []netip.Addr
	}
	for i := range hosts {
		h := &hosts[i]
		h.phase = time.Duration(random.IntN(int(reachInterval/step))) * step
		h.ifi.HardwareAddr = make(net.HardwareAddr, ethernetAddressLength)
		h.peers = []netip.Addr{address((i + 1) % 3), address((i + 2) % 3)}
		if gateway {
			h.gateways = []netip.Addr{address(3)}
		}
	}
	var inFlight []func()
	for i := range hosts {
		hosts[i].ReachWatcher = NewReachWatcher(ReachConfig{
			Now: func() time.Duration { return now }, OnChange: func() {},
			Send: func(to model.NodeID, network string, data []byte) {
				inFlight = append(inFlight, func() { hosts[to].Receive(model.NodeID(i), network, data) })
			},
		})
	}
	for now = step; now < time.Minute; now += step {
		for mesh && len(inFlight) > 0 && random.IntN(4) > 0 {
			inFlight[0]()
			inFlight = inFlight[1:]
		}
		for i := range hosts {
			h := &hosts[i]
			if now%reachInterval != h.phase {
				continue
			}
			missed := h.missed(h.answers, func(netip.Addr) bool { return true })
			r := h.take("lan", probeResult{carrier: true, asked: []string{""}, heard: true, answers: h.answers, missed: missed})
			h.answers = slices.DeleteFunc(slices.Clone(h.next(h.answers)), func(ip netip.Addr) bool {
				return now >= faultBegins && now < faultEnds && lost(i, int(ip.As4()[3]), now-faultBegins)
			})
			var others []otherReach
			for _, peer := range h.peers {
				id := model.NodeID(peer.As4()[3])
				if r.report.Question {
					h.send(id, "lan", r.report)
				}
				if report, recent := r.reportOf(id, now); recent {
					others = append(others, otherReach{mayTake: true, state: report.Reach})
				}
			}
			if gaveUp[i] == 0 && isolatedFrom("lan", &r, now, others) != nil {
				gaveUp[i] = now - faultBegins
			}
		}
	}
	return gaveUp
}

func TestOnlyWorseHostsGiveUp(t *testing.T) {
	type d = time.Duration
	ownerAlone := func(from, to int, _ d) bool { return from == 0 && to == 3 }
	cannotSend := func(from, to int, _ d) bool { return from == 0 || to == 0 }
	for name, tc := range map[string]struct {
		noGateway, noMesh bool
		lost              fault
		want              [3]bool
	}{
		"one loses the gateway": {lost: ownerAlone, want: [3]bool{true}},
		"without the exchange":  {lost: ownerAlone, noMesh: true},
		"one cannot send":       {lost: cannotSend, want: [3]bool{true}},
		"and has no gateway":    {lost: cannotSend, noGateway: true, want: [3]bool{true}},
		"two lose it":           {lost: func(from, to int, _ d) bool { return from < 2 && to == 3 }, want: [3]bool{true, true}},
		"the gateway reboots":   {lost: func(_, to int, _ d) bool { return to == 3 }},
		"the switch reboots":    {lost: func(int, int, d) bool { return true }},
		"ports fail in turn":    {lost: func(from, to int, at d) bool { return to == 3 && at > d(from)*time.Second }},
		"it limits its answers": {lost: func(from, to int, at d) bool { return to == 3 && int(at.Seconds())%3 != from }},
		"the ports are private": {lost: func(_, to int, _ d) bool { return to != 3 }},
	} {
		for seed := range uint64(100) {
			for host, after := range simulate(seed, !tc.noGateway, !tc.noMesh, tc.lost) {
				if (after != 0) != tc.want[host] || after > 8*time.Second {
					t.Fatalf("%s, seed %d: host %d gave up after %s", name, seed, host, after)
				}
			}
		}
	}
}
