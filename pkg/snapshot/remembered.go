package snapshot

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// Remembered adds to what an agent says of groups those of which it runs nothing and knows a higher epoch than their objects show. The API
// server was set back then; the epoch may have been that of a life that has ended, and nobody else may know that it was given (O7). floor is
// the highest epoch of a group that the node has on its disk, generation the life that tells. The result is in order of uid.
func Remembered(
	told []v1alpha1.AgentGroup, groups []*v1alpha1.ResourceGroup, generation model.Generation, floor func(uid string) model.Epoch,
) []v1alpha1.AgentGroup {
	said := len(told)
	for _, g := range groups {
		uid := g.Identity()
		known := floor(uid)
		if known == 0 || int64(known) <= max(g.Status.EpochFloor, highestGiven(g)) ||
			slices.ContainsFunc(told[:said], func(t v1alpha1.AgentGroup) bool { return t.UID == uid }) {
			continue
		}
		told = append(told, v1alpha1.AgentGroup{
			UID: uid, Namespace: g.Namespace, Name: g.Name, Generation: int64(generation), Floor: int64(known),
		})
	}
	slices.SortFunc(told, func(a, b v1alpha1.AgentGroup) int { return cmp.Compare(a.UID, b.UID) })
	return told
}

// highestGiven is the highest epoch that an object shows to have been given to a node.
func highestGiven(g *v1alpha1.ResourceGroup) int64 {
	var highest int64
	if a := g.Status.Assignment; a != nil {
		highest = a.Epoch
	}
	for i := range g.Status.Members {
		highest = max(highest, g.Status.Members[i].Epoch)
	}
	return highest
}
