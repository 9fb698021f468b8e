package peerlink

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/mesh"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// blockedAfter is how long a connection with a live member must be down before it is reported.
const blockedAfter = 10 * time.Second

// downSince records since when each live member has lacked a connection in either direction.
type downSince map[model.NodeID]time.Time

// problems updates the record, and returns a problem for each member whose connection has been down for blockedAfter.
func (d downSince) problems(now time.Time, s *state.Snapshot, links []mesh.Link) []v1alpha1.AgentProblem {
	var list []v1alpha1.AgentProblem
	for _, link := range links {
		if link.Connected && link.Heard || s.Settings == nil || !s.Settings.Autonomy || s.View == nil || !state.IsLiveMember(s, link.Peer) {
			delete(d, link.Peer)
			continue
		}
		if _, known := d[link.Peer]; !known {
			d[link.Peer] = now
		}
		if now.Sub(d[link.Peer]) < blockedAfter {
			continue
		}
		direction := "to"
		if link.Connected {
			direction = "from"
		}
		// The dial error is left to the log: it varies between attempts, and each change would be a write to the API server.
		list = append(list, v1alpha1.AgentProblem{
			Reason: v1alpha1.ProblemMeshBlocked, Object: state.NodeName(s.Settings, link.Peer),
			Message: fmt.Sprintf("heartbeats arrive, but there is no TCP connection %s this peer, so failovers depend on the control plane; "+
				"allow TCP port %d between the hosts", direction, s.Settings.Port),
		})
	}
	return list
}
