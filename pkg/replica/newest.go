package replica

import (
	"cmp"
	"slices"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Newest merges copies. The objects of each kind come from the copy that has seen most of that kind, the first of equals. Each group has
// the status of the latest assignment that any copy knows, and what was asked for last on a host.
func Newest(copies ...*Copy) *Copy {
	copies = slices.DeleteFunc(slices.Clone(copies), func(c *Copy) bool { return c == nil })
	if len(copies) == 0 {
		return nil
	}
	out := *slices.MaxFunc(copies, func(a, b *Copy) int { return cmp.Or(a.compareHistory(b), cmp.Compare(a.seen(), b.seen())) })
	// Each kind has its own watch, so the copy with the newest Node may lack a resource that another host has started (S8).
	for _, c := range copies {
		if out.sharesHistory(c) {
			out.Nodes = fresher(out.Nodes, c.Nodes)
			out.Groups = fresher(out.Groups, c.Groups)
			out.Resources = fresher(out.Resources, c.Resources)
		}
	}
	out.Groups = slices.Clone(out.Groups)
	out.Nodes = slices.Clone(out.Nodes)
	at := make(map[string]int, len(out.Groups))
	for i, g := range out.Groups {
		at[g.Identity()] = i
	}
	for _, c := range copies {
		out.wishesOf(c)
		out.assignmentsOf(c, at)
	}
	for _, c := range copies {
		out.KeepEpochs(c)
	}
	return &out
}

// assignmentsOf takes the status of each group for which the other copy has a later assignment. at indexes c.Groups by identity.
func (c *Copy) assignmentsOf(other *Copy, at map[string]int) {
	for _, g := range other.Groups {
		i, found := at[g.Identity()]
		if !found || !newer(g.Status.Assignment, c.Groups[i].Status.Assignment) {
			continue
		}
		merged := *c.Groups[i]
		merged.Status = g.Status
		merged.Status.OriginalUID = c.Groups[i].Status.OriginalUID
		c.Groups[i] = &merged
	}
}

// compareHistory orders copies without resource versions, which start again in a new etcd and fall in a restored one. The hosts' view
// numbers never fall (R3), and a recovery creates a new Cluster.
func (c *Copy) compareHistory(o *Copy) int {
	if c.Cluster == nil || o.Cluster == nil {
		return 0
	}
	return cmp.Or(cmp.Compare(c.lastView(), o.lastView()), c.Cluster.CreationTimestamp.Compare(o.Cluster.CreationTimestamp.Time))
}

// sharesHistory reports whether the resource versions of two copies can be compared. A manager replaces its roll call after a restore (O24).
func (c *Copy) sharesHistory(o *Copy) bool {
	if c.Cluster == nil || o.Cluster == nil || c.Cluster.UID != o.Cluster.UID {
		return false
	}
	sameTerm := c.Cluster.Status.RollCall != "" && c.Cluster.Status.RollCall == o.Cluster.Status.RollCall
	return sameTerm || c.compareHistory(o) == 0
}

// lastView is the number of the view that the copy's Cluster shows.
func (c *Copy) lastView() int64 {
	if m := c.Cluster.Status.Membership; m != nil {
		return m.ViewID.Number
	}
	return 0
}

// seen is the highest resource version of an object in the copy.
func (c *Copy) seen() uint64 {
	highest := max(highestVersion(c.Nodes...), highestVersion(c.Groups...), highestVersion(c.Resources...))
	if c.Cluster != nil {
		highest = max(highest, highestVersion(c.Cluster))
	}
	if c.Quorum != nil {
		highest = max(highest, highestVersion(c.Quorum))
	}
	return highest
}

func fresher[T metav1.Object](ours, theirs []T) []T {
	if highestVersion(theirs...) > highestVersion(ours...) {
		return theirs
	}
	return ours
}

func highestVersion[T metav1.Object](objects ...T) (highest uint64) {
	for _, o := range objects {
		if n, err := strconv.ParseUint(o.GetResourceVersion(), 10, 64); err == nil {
			highest = max(highest, n)
		}
	}
	return highest
}
