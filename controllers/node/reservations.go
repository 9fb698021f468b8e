package node

import (
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// reservations holds the ids that this manager reserved last, by cluster name. Writing an id to a new Node often conflicts
// with its agent's first report. The next attempt uses the same id, so that the numbering has no gap.
type reservations map[string]reservation

type reservation struct {
	cluster    types.UID
	lastNodeID int32
	ids        map[types.UID]int32
}

// remember records ids after the Cluster's lastNodeID has been raised to cover them.
func (r reservations) remember(o *snapshot.Objects, ids map[string]int32) {
	latest := reservation{cluster: o.Cluster.UID, lastNodeID: o.Cluster.Status.LastNodeID, ids: map[types.UID]int32{}}
	for _, n := range o.Nodes {
		latest.ids[n.UID] = ids[n.Name]
	}
	r[o.Name] = latest
}

// idFor returns the id that is reserved for a Node, or 0.
//
// No manager gives out a new id at or below lastNodeID, so a reserved id belongs to its Node alone. A restore of the API
// server can undo that, so the reservation counts only while lastNodeID is unchanged and no other node has the id.
func (r reservations) idFor(o *snapshot.Objects, n *v1alpha1.Node) int32 {
	latest := r[o.Name]
	id := latest.ids[n.UID]
	unchanged := latest.cluster == o.Cluster.UID && latest.lastNodeID == o.Cluster.Status.LastNodeID
	if !unchanged || heldByAnother(o, n, id) {
		return 0
	}
	return id
}
