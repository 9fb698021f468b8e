package backup

import (
	"cmp"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
)

// IdentifyNode gives a re-created Node its host's id, and what was saved about that host.
func (f *File) IdentifyNode(n *v1alpha1.Node, id int32) {
	n.Status.ID = id
	for _, saved := range f.Nodes {
		if saved.Name == n.Name && saved.Status.ID == id {
			n.Status.Generation = max(n.Status.Generation, saved.Status.Generation)
			n.Status.Fencing = cmp.Or(n.Status.Fencing, saved.Status.Fencing)
		}
	}
}

// IdentifyResource gives a re-created resource its saved identity and status, unless it has them.
func IdentifyResource(r, saved *v1alpha1.Resource) {
	if r.Identity() != saved.Identity() {
		Inherit(r, saved)
	}
}

// IdentifyGroup gives a re-created group its saved identity and status, unless it has them. The manager's verdict stays.
func IdentifyGroup(g, saved *v1alpha1.ResourceGroup) {
	if g.Identity() == string(saved.UID) {
		return
	}
	status := saved.Status.DeepCopy()
	status.OriginalUID = string(saved.UID)
	status.ObservedGeneration = g.Status.ObservedGeneration
	status.Conditions = g.Status.Conditions
	status.Accepted = g.Status.Accepted
	g.Status = *status
}

// IdentifyCluster gives a re-created Cluster its id. That must be the last step of a recovery (O31).
func (f *File) IdentifyCluster(c *v1alpha1.Cluster, lastNodeID int32) {
	saved := &f.Cluster.Status
	c.Status.ClusterID = saved.ClusterID
	c.Status.Formation = &v1alpha1.Formation{Completed: true}
	c.Status.LastNodeID = max(c.Status.LastNodeID, saved.LastNodeID, lastNodeID)
	c.Status.FunctionalLevel = max(c.Status.FunctionalLevel, saved.FunctionalLevel, version.Level2)
}
