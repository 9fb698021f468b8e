package snapshot

import (
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// RollCallToken makes the token of a manager that runs on host (O24). If that host is a node, the token ends in its id, so that the
// agents do not wait for a manager that they have just lost (J12).
func (o *Objects) RollCallToken(random, host string) string {
	for _, n := range o.Nodes {
		if host != "" && (n.Name == host || n.Spec.HostName == host) {
			return random + "@" + strconv.Itoa(int(n.Status.ID))
		}
	}
	return random
}

// ManagerNode returns the node that runs the leading manager, or 0 if that is unknown.
func ManagerNode(c *v1alpha1.Cluster) model.NodeID {
	_, suffix, _ := strings.Cut(c.Status.RollCall, "@")
	id, err := strconv.ParseUint(suffix, 10, 16)
	if err != nil {
		return 0
	}
	return model.NodeID(id)
}
