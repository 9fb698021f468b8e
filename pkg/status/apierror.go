package status

import (
	"fmt"

	"github.com/quorate/quorate/pkg/snapshot"
)

// disconnectedMessage is the message of AgentDisconnected=True. It includes the agent's last error if the reporter has relayed it.
func disconnectedMessage(f *NodeFacts) string {
	const message = "the agent cannot reach the API server: the node keeps its groups and accepts no new ones"
	o := snapshot.Objects{Nodes: f.Nodes}
	if f.Cluster != nil && f.Cluster.Status.Membership != nil {
		o.Reporter = f.Cluster.Status.Membership.Reporter
	}
	view, _ := o.Published()
	if view == nil {
		return message
	}
	for _, m := range view.Members {
		if m.ID == f.Node.Status.ID && m.APIError != "" {
			return fmt.Sprintf("%s; last error (%s): %s", message, m.APIErrorReason, m.APIError)
		}
	}
	return message
}
