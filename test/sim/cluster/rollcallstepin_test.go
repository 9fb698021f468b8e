package cluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// A member without the API server never answers a new leader's roll call (O24), so the manager does not reassign the group of an
// owner that is lost. The hosts must do so (J12), twice, and hand back while that member is still cut off.
func TestStepsInDuringRollCall(t *testing.T) {
	for _, cut := range []int{0, 1} { // the coordinator, and another member
		t.Run(fmt.Sprint("node ", cut+1), func(t *testing.T) {
			scenario{layout: autonomous(5), script: func(s *stage) {
				apiCut(s.Cluster, Fault{Node: cut + 1, For: time.Hour})
				s.pass(2 * time.Second)
				for range 2 {
					owner := s.check.serving("g0")
					managersDie(s.Cluster, Fault{For: 100 * time.Millisecond})
					sessions := s.counts["autonomous"]
					powerOut(s.Cluster, Fault{Node: int(owner.id), For: time.Hour})
					s.must(s.awaitOwnerOtherThan(owner, failoverLimit))
					if s.counts["autonomous"] == sessions {
						s.must(fmt.Errorf("the manager reassigned the group of %s without the roll call", owner.name))
					}
					next := s.check.serving("g0")
					s.await("the journal is replayed", func() bool {
						return s.api.group("g0").Status.Assignment.Node == next.name && !slices.ContainsFunc(s.nodes, func(n *node) bool {
							return n.up && n.host.Status().Pending
						})
					})
					s.pass(3 * time.Second)
					if now := s.check.serving("g0"); now != next || !next.apiCut && s.api.group("g0").Status.State != v1alpha1.GroupOnline {
						s.must(fmt.Errorf("after the hand-back the group is not online on %s\n%s", next.name, s.describe()))
					}
				}
			}}.test(t)
		})
	}
}
