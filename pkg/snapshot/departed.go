package snapshot

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// Departed says that the resource was moved to another group since the version of it that is seen here. A node learns of a group and of its
// resources on different ways, and may be given the group while it still sees the resource in it.
func Departed(r *v1alpha1.Resource, g *v1alpha1.ResourceGroup) bool {
	return slices.ContainsFunc(g.Status.Departed, func(d v1alpha1.DepartedResource) bool {
		return d.UID == r.Identity() && d.Generation > r.Generation
	})
}

// Told says that whoever knows the old group's list of departed resources knows that this one is among them.
func Told(r *v1alpha1.Resource, departed []v1alpha1.DepartedResource) bool {
	return slices.ContainsFunc(departed, func(d v1alpha1.DepartedResource) bool { return d.UID == r.Identity() && d.Generation >= r.Generation })
}

// NoteDeparted returns the group's list of departed resources: those on their way are added, those that are back are left out. The oldest
// of those that have arrived elsewhere make room: a node's view of them is not that old.
func NoteDeparted(before []v1alpha1.DepartedResource, leaving, present []*v1alpha1.Resource) []v1alpha1.DepartedResource {
	if len(before) == 0 && len(leaving) == 0 && !slices.ContainsFunc(present, returned) {
		return before
	}
	var list []v1alpha1.DepartedResource
	for _, d := range before {
		is := func(r *v1alpha1.Resource) bool { return r.Identity() == d.UID }
		if !slices.ContainsFunc(leaving, is) && !slices.ContainsFunc(present, is) {
			list = append(list, d)
		}
	}
	for _, r := range present {
		if returned(r) { // listed with the generation that the restore has erased
			list = append(list, v1alpha1.DepartedResource{UID: r.Identity(), Generation: r.Generation + 1})
		}
	}
	if len(leaving) > v1alpha1.MaxDeparted {
		leaving = leaving[:v1alpha1.MaxDeparted] // the others are let go of when these have arrived
	}
	list = list[max(0, len(list)+len(leaving)-v1alpha1.MaxDeparted):]
	for _, r := range leaving {
		list = append(list, v1alpha1.DepartedResource{UID: r.Identity(), Generation: r.Generation})
	}
	return list
}

// returned reports whether another group holds the resource although no edit explains that, as after a restore.
// An owner of its own group may have missed the holder's report (O47).
func returned(r *v1alpha1.Resource) bool {
	return HeldByOther(r) && r.Status.ObservedGeneration >= r.Generation
}

// Leaving has the resources that were moved and that no owner of their new group has had yet, by their old group.
func (o *Objects) Leaving() map[model.GroupKey][]*v1alpha1.Resource {
	var leaving map[model.GroupKey][]*v1alpha1.Resource
	for _, r := range o.Resources {
		if !Moving(r) {
			continue
		}
		if leaving == nil {
			leaving = map[model.GroupKey][]*v1alpha1.Resource{}
		}
		key := model.GroupKey{Namespace: r.Namespace, Name: r.Status.GroupName}
		leaving[key] = append(leaving[key], r)
	}
	return leaving
}

// newlyDeparted names a resource that has left an assigned failover group whose status does not list it yet, or returns "".
func newlyDeparted(g *v1alpha1.ResourceGroup, leaving []*v1alpha1.Resource) string {
	if a := g.Status.Assignment; a == nil || a.Node == "" {
		return ""
	}
	for _, r := range leaving[:min(len(leaving), v1alpha1.MaxDeparted)] {
		if !Told(r, g.Status.Departed) { // also after a change of its destination
			return r.Name
		}
	}
	return ""
}

// inheritedEpoch returns the highest epoch of the resources that were leaving a deleted group of the same name, if it
// is above the group's own. The owner needs a higher epoch before it may report them as released (O7).
func inheritedEpoch(g *v1alpha1.ResourceGroup, leaving []*v1alpha1.Resource) model.Epoch {
	var highest model.Epoch
	for _, r := range leaving {
		if HeldByOther(r) {
			highest = max(highest, epoch(r.Status.Epoch))
		}
	}
	if a := g.Status.Assignment; a == nil || highest <= epoch(a.Epoch) {
		return 0
	}
	return highest
}
