package validation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// providerNames are the names that a resource depends on, including all alternatives.
func providerNames(r *v1alpha1.Resource) []string {
	var names []string
	for _, d := range r.Spec.DependsOn {
		if d.Name != "" {
			names = append(names, d.Name)
		}
		names = append(names, d.AnyOf...)
	}
	return names
}

// dependencyField is the path of the first field that names a provider.
func dependencyField(r *v1alpha1.Resource, name string) string {
	for i, d := range r.Spec.DependsOn {
		if d.Name == name {
			return fmt.Sprintf("spec.dependsOn[%d].name", i)
		}
		if j := slices.Index(d.AnyOf, name); j >= 0 {
			return fmt.Sprintf("spec.dependsOn[%d].anyOf[%d]", i, j)
		}
	}
	return "spec.dependsOn"
}

func (s *scope) sibling(r *v1alpha1.Resource, name string) *v1alpha1.Resource {
	for _, other := range s.resources[snapshot.GroupKeyOf(r)] {
		if other.Name == name {
			return other
		}
	}
	return nil
}

// elsewhere tells of a resource of the name in another group: resources that depend on each other are moved together.
func (s *scope) elsewhere(r *v1alpha1.Resource, name string) string {
	if refusal := s.undone[model.GroupKey{Namespace: r.Namespace, Name: name}]; refusal != nil && refusal.LeftOut {
		return " that is valid: correct " + name + " first"
	}
	if s.byName == nil {
		s.byName = make(map[model.GroupKey]*v1alpha1.Resource, len(s.Resources))
		for _, other := range s.Resources {
			s.byName[model.GroupKey{Namespace: other.Namespace, Name: other.Name}] = other
		}
	}
	other := s.byName[model.GroupKey{Namespace: r.Namespace, Name: name}]
	if other == nil || other.Spec.GroupName == r.Spec.GroupName {
		return ""
	}
	return fmt.Sprintf(": it belongs to group %s, and dependencies must be in the same group; %s and its dependents stay offline until they are: %s",
		other.Spec.GroupName, r.Name, regroup(r, other))
}

// regroup is the command that ends the separation of a resource and what it depends on: the group of the half that was moved last is
// taken for the one that is meant for both.
func regroup(r, provider *v1alpha1.Resource) string {
	to := provider.Spec.GroupName
	if snapshot.Moving(r) {
		to = r.Spec.GroupName
	}
	return fmt.Sprintf(manual.Commands("\"kubectl quorate regroup res/%s -n %s --to %s\" moves them together"), r.Name, r.Namespace, to)
}

func missingDependencies(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		for _, name := range providerNames(r) {
			if s.sibling(r, name) == nil {
				return aboutResource(r, dependencyField(r, name), v1alpha1.ResourceReasonMissingDependency,
					fmt.Sprintf("group %s has no Resource %q", r.Spec.GroupName, name)+s.elsewhere(r, name)).
					missing("Resource", name), true
			}
		}
		return Finding{}, false
	})
}

func dependencyCycles(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		if len(r.Spec.DependsOn) == 0 {
			return Finding{}, false
		}
		circle := findCycle(r.Name, func(name string) []string {
			next := s.sibling(r, name)
			if next == nil {
				return nil
			}
			return providerNames(next)
		})
		return certain(aboutResource(r, "spec.dependsOn", v1alpha1.ResourceReasonDependencyCycle,
			"resources form a dependency cycle: "+strings.Join(circle, " -> "))), circle != nil
	})
}

// findCycle returns a way from start back to start, both ends included, or nil. The shortest one is found.
func findCycle[K comparable](start K, next func(K) []K) []K {
	cameFrom := map[K]K{}
	queue := []K{start}
	for len(queue) > 0 {
		at := queue[0]
		queue = queue[1:]
		for _, to := range next(at) {
			if to == start {
				way := []K{start}
				for ; at != start; at = cameFrom[at] {
					way = append(way, at)
				}
				way = append(way, start)
				slices.Reverse(way)
				return way
			}
			if _, seen := cameFrom[to]; !seen {
				cameFrom[to] = at
				queue = append(queue, to)
			}
		}
	}
	return nil
}

// missingProviders wants an address for a name, a name for a process that uses it, and a disk that holds the path for a share.
func missingProviders(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		switch {
		case r.Spec.NetworkName != nil && !s.reaches(r, func(p *v1alpha1.Resource) bool { return p.Spec.IPAddress != nil }):
			return aboutResource(r, "spec.dependsOn", s.lacking(r),
				"a NetworkName must depend on an IPAddress of its group"), true
		case s.describe(r).UsesNetworkName && !s.reaches(r, func(p *v1alpha1.Resource) bool { return p.Spec.NetworkName != nil }):
			return aboutResource(r, s.describe(r).Type.Field+".useNetworkName", s.lacking(r),
				"the resource can use its group's network name only if it depends on a NetworkName: add one to spec.dependsOn"), true
		case r.Spec.FileShare != nil && !s.reaches(r, func(p *v1alpha1.Resource) bool { return below(r.Spec.FileShare.Path, snapshot.MountPath(p)) }):
			return aboutResource(r, "spec.fileShare.path", s.lacking(r),
				fmt.Sprintf("the share must depend on the disk of its group that is mounted at or above %s", r.Spec.FileShare.Path)), true
		}
		return Finding{}, false
	})
}

// lacking is the reason of a finding that a resource does not depend on what it needs. Agents are given a resource with a MissingDependency,
// since they keep it offline by themselves. One whose dependencies can be met they would start: that one is Invalid.
func (s *scope) lacking(r *v1alpha1.Resource) string {
	if s.stranded(r, map[string]bool{}) {
		return v1alpha1.ResourceReasonMissingDependency
	}
	return v1alpha1.ReasonInvalid
}

// stranded reports whether absent resources keep this one from starting: in one entry of its dependsOn, every alternative is absent or
// stranded itself. known holds the answers so far.
func (s *scope) stranded(r *v1alpha1.Resource, known map[string]bool) bool {
	if answer, seen := known[r.Name]; seen {
		return answer
	}
	known[r.Name] = false // ends a cycle, which has a rule of its own
	canStart := func(name string) bool {
		provider := s.sibling(r, name)
		return provider != nil && !s.stranded(provider, known)
	}
	known[r.Name] = slices.ContainsFunc(r.Spec.DependsOn, func(d v1alpha1.Dependency) bool {
		return !canStart(d.Name) && !slices.ContainsFunc(d.AnyOf, canStart)
	})
	return known[r.Name]
}

// reaches says that the resource depends, directly or not, on one of its group that is as wanted.
func (s *scope) reaches(r *v1alpha1.Resource, wanted func(*v1alpha1.Resource) bool) bool {
	seen := map[string]bool{}
	queue := []*v1alpha1.Resource{r}
	for len(queue) > 0 {
		names := providerNames(queue[0])
		queue = queue[1:]
		for _, name := range names {
			provider := s.sibling(r, name)
			if provider == nil || seen[name] {
				continue
			}
			if wanted(provider) {
				return true
			}
			seen[name] = true
			queue = append(queue, provider)
		}
	}
	return false
}
