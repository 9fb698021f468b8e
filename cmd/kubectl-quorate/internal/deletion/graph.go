package deletion

import (
	"cmp"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/validation"
)

// Kind is the kind of an object that can be deleted.
type Kind string

// The kinds that can be deleted.
const (
	Group    Kind = "ResourceGroup"
	Resource Kind = "Resource"
)

// Ref names an object in the namespace of a plan.
type Ref struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name"`
}

// String returns the name as kubectl takes it.
func (r Ref) String() string {
	if r.Kind == Group {
		return "rg/" + r.Name
	}
	return "res/" + r.Name
}

// vertex is a group or a resource in the dependency graph.
type vertex struct {
	Ref
	object client.Object
	// group is the object's own name, or the name of the resource's group.
	group string
	// dependents must be gone before the object is deleted.
	dependents []*vertex
	// via is the object through which this one depends on the target. It is nil for the target.
	via *vertex
}

// graph holds the groups and resources of one cluster in one namespace.
type graph struct {
	groups    []*v1alpha1.ResourceGroup
	resources map[string][]*v1alpha1.Resource // by group
}

func newGraph(o *snapshot.Objects, namespace string) *graph {
	g := &graph{resources: map[string][]*v1alpha1.Resource{}}
	for _, group := range o.Groups {
		if group.Namespace == namespace && group.Spec.ClusterName == o.Name {
			g.groups = append(g.groups, group)
		}
	}
	for _, r := range o.Resources {
		if r.Namespace == namespace {
			g.resources[r.Spec.GroupName] = append(g.resources[r.Spec.GroupName], r)
		}
	}
	return g
}

func groupVertex(g *v1alpha1.ResourceGroup) *vertex {
	return &vertex{Ref: Ref{Group, g.Name}, object: g, group: g.Name}
}

func resourceVertex(r *v1alpha1.Resource) *vertex {
	return &vertex{Ref: Ref{Resource, r.Name}, object: r, group: r.Spec.GroupName}
}

func (g *graph) group(name string) *v1alpha1.ResourceGroup {
	if i := slices.IndexFunc(g.groups, func(group *v1alpha1.ResourceGroup) bool { return group.Name == name }); i >= 0 {
		return g.groups[i]
	}
	return nil
}

// find returns nil if the object does not exist.
func (g *graph) find(ref Ref) *vertex {
	if ref.Kind == Group {
		if group := g.group(ref.Name); group != nil {
			return groupVertex(group)
		}
		return nil
	}
	for _, resources := range g.resources {
		if i := slices.IndexFunc(resources, func(r *v1alpha1.Resource) bool { return r.Name == ref.Name }); i >= 0 {
			return resourceVertex(resources[i])
		}
	}
	return nil
}

// dependentGroups returns the groups that name a group in spec.dependsOn.
func (g *graph) dependentGroups(name string) []*vertex {
	var found []*vertex
	for _, other := range g.groups {
		if other.Name != name && slices.Contains(other.Spec.DependsOn, v1alpha1.GroupReference{Name: name}) {
			found = append(found, groupVertex(other))
		}
	}
	return found
}

// dependents returns the direct dependents of v. If whole groups are deleted, a group's resources also wait for the groups that
// depend on it, so that those stop while their provider still serves them.
func (g *graph) dependents(v *vertex, wholeGroups bool) []*vertex {
	var found []*vertex
	provider, isResource := v.object.(*v1alpha1.Resource)
	for _, r := range g.resources[v.group] {
		if !isResource || needs(r, provider) {
			found = append(found, resourceVertex(r))
		}
	}
	if wholeGroups {
		found = append(found, g.dependentGroups(v.group)...)
	}
	slices.SortFunc(found, func(a, b *vertex) int { return cmp.Compare(a.String(), b.String()) })
	return found
}

// needs also considers the last accepted spec, which keeps running while an edit is refused.
func needs(r, provider *v1alpha1.Resource) bool {
	accepted := snapshot.LastAccepted(r)
	return validation.Needs(r, provider) || accepted != nil && validation.Needs(&v1alpha1.Resource{ObjectMeta: r.ObjectMeta, Spec: accepted.Spec}, provider)
}

// closure returns the target and all its direct and indirect dependents, nearest first. It is empty if the target does not exist.
func (g *graph) closure(target Ref) []*vertex {
	first := g.find(target)
	if first == nil {
		return nil
	}
	all, seen := []*vertex{first}, map[Ref]*vertex{target: first}
	for i := 0; i < len(all); i++ {
		for _, d := range g.dependents(all[i], target.Kind == Group) {
			if seen[d.Ref] == nil {
				d.via, seen[d.Ref] = all[i], d
				all = append(all, d)
			}
			all[i].dependents = append(all[i].dependents, seen[d.Ref])
		}
	}
	return all
}

// deletable returns those vertices of a closure whose dependents are all gone. In a dependency cycle there may be none. It then
// returns the vertex farthest from the target, whose deletion cannot disconnect another one from the target.
func deletable(left []*vertex, gone map[Ref]bool) []*vertex {
	free := slices.DeleteFunc(slices.Clone(left), func(v *vertex) bool {
		return slices.ContainsFunc(v.dependents, func(d *vertex) bool { return !gone[d.Ref] })
	})
	if len(free) == 0 && len(left) > 0 {
		return []*vertex{left[len(left)-1]}
	}
	return free
}

// inDeletionOrder sorts a closure so that dependents come first and the target comes last.
func inDeletionOrder(closure []*vertex) []*vertex {
	var ordered []*vertex
	left, gone := slices.Clone(closure), map[Ref]bool{}
	for len(left) > 0 {
		for _, v := range deletable(left, gone) {
			ordered, gone[v.Ref] = append(ordered, v), true
		}
		left = slices.DeleteFunc(left, func(v *vertex) bool { return gone[v.Ref] })
	}
	return ordered
}
