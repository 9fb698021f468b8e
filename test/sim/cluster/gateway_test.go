package cluster

import (
	"testing"
	"time"
)

// behindGateway is a cluster whose last node serves an address.
func behindGateway(autonomy bool) Layout {
	return Layout{nodes: 3, autonomy: autonomy, gateway: true, groups: []groupShape{{address: true, uses: true}}}
}

// keepsProcess requires the owner's process to run without a restart.
func (s *stage) keepsProcess(d time.Duration) {
	before := s.n(3).runs("g0-app")
	s.keepsServing(d, "g0")
	s.require(s.n(3).runs("g0-app") == before, "S14", "the group has restarted or moved")
}

func (s *stage) setUplinks(to uplink) {
	for _, n := range s.nodes {
		n.uplink = to
	}
}

func TestOwnerWithoutGatewayHandsOver(t *testing.T) {
	for name, withoutAPI := range map[string]bool{"with the API": false, "without the API": true} {
		playOnce(t, name, behindGateway(withoutAPI), func(s *stage) {
			s.api.setDown(withoutAPI)
			s.pass(3 * time.Second)
			s.n(3).uplink.noGateway = true
			s.awaitOnline(s.n(2))
		})
	}
}

// The switch fails for all hosts, and takes the API server along. When the server returns, every status still says
// Reached, because the peers need a few seconds to publish.
func switchFailsForAll(s *stage) {
	s.setUplinks(uplink{dead: true})
	s.api.setDown(true)
	s.inject("tcp", s.nodes...)
	s.keepsProcess(10 * time.Second)

	for _, n := range s.nodes[:2] {
		n.writesRefused = true
	}
	s.api.setDown(false)
	s.keepsProcess(5 * time.Second)
	for _, n := range s.nodes {
		n.writesRefused = false
	}
	s.keepsProcess(10 * time.Second)
}

func gatewayFailsForAll(s *stage) {
	s.setUplinks(uplink{noGateway: true})
	s.keepsProcess(12 * time.Second)
}

func TestFaultOfAllUplinksStopsNothing(t *testing.T) {
	for peers, change := range map[string]func(*Layout){
		"equal peers":         func(*Layout) {},
		"older peers":         func(l *Layout) { l.mixed = true },
		"clocks a day ahead":  func(l *Layout) { l.clockError = 24 * time.Hour },
		"clocks a day behind": func(l *Layout) { l.clockError = -24 * time.Hour },
	} {
		layout := behindGateway(false)
		change(&layout)
		playOnce(t, "switch, "+peers, layout, switchFailsForAll)
		playOnce(t, "gateway, "+peers, layout, gatewayFailsForAll)
	}
}
