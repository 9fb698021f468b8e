package cluster

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// No group is down here, so no decision is ever overdue (J12). Only the session of J1 notices the returning host.
func TestFailbackDuringAnOutage(t *testing.T) {
	scenario{layout: autonomous(3), script: func(s *stage) {
		change(s.api, ref{"ResourceGroup", "g0"}, func(g *v1alpha1.ResourceGroup) {
			g.Spec.Failback.Policy = v1alpha1.FailbackImmediate
			g.Generation++
		})
		availability(s.Cluster, Fault{Node: 3, For: 6 * time.Second}, v1alpha1.AvailabilityDrained)
		s.awaitOnline(s.n(2))
		s.pass(3 * time.Second) // node 3 stores a copy in which it owns nothing
		s.inject("powerout", s.n(3))
		s.pass(6 * time.Second)
		s.api.setDown(true)
		s.powerOn(s.n(3))
		s.awaitOnline(s.n(3))
	}}.test(t)
}
