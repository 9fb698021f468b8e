package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/agentsim"
)

// announceReset reports a failed stop on the node, as its monitor would.
func (s *stage) announceReset(n *node, canReset, lasts bool) {
	// This watcher subscribes after the agent's own, so its problems prevail.
	stuck := agentsim.NewStuckWatcher(agentsim.StuckConfig{Problems: n.agent.Problems, CanReset: canReset})
	n.agent.State.Subscribe(stuck.Inputs())

	var report monitor.GroupReport
	report.Stuck = []string{"other: a forced stop has failed"}
	report.FenceAt = forGood
	report.FenceLikely = lasts
	stuck.Observe(&report)
}

func TestHostDueForResetIsDrained(t *testing.T) {
	for _, withoutAPI := range []bool{false, true} {
		layout := Layout{nodes: 3, autonomy: withoutAPI, groups: []groupShape{{}, {}}}
		playOnce(t, fmt.Sprint("withoutAPI=", withoutAPI), layout, func(s *stage) {
			change(s.api, ref{"Resource", "g1-app"}, func(r *v1alpha1.Resource) {
				r.Spec.PossibleOwners = []string{"n3"}
				r.Generation++
			})
			pinned := s.n(3).runs("g1-app")
			s.announceReset(s.n(3), false, true)
			s.pass(3 * time.Second)
			s.require(s.n(3).runs("g0-app") != nil, "O67", "a host that cannot reset itself was drained")
			s.announceReset(s.n(3), true, false)
			s.pass(3 * time.Second)
			s.require(s.n(3).runs("g0-app") != nil, "O67", "one failed attempt to stop has drained the host")
			if withoutAPI {
				apiDown(s.Cluster, Fault{For: forGood})
				s.pass(3 * time.Second)
			}
			s.announceReset(s.n(3), true, true)
			s.await("g0 on n2", func() bool { return s.n(2).runs("g0-app") != nil })
			s.pass(3 * time.Second)
			s.require(s.n(3).runs("g1-app") == pinned, "O67", "a group without another node was stopped")
		})
	}
}
