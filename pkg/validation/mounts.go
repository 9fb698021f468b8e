package validation

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

// allowingOptions returns the entries that allow the resource's mount options, and the finding to report if there are none.
func (s *scope) allowingOptions(r *v1alpha1.Resource, entries []v1alpha1.AllowedResourceTypes) ([]v1alpha1.AllowedResourceTypes, Finding) {
	disk := typespec.DiskOf(&r.Spec)
	if disk.MountPath == "" {
		return entries, Finding{}
	}
	var refusal Finding
	entries = slices.DeleteFunc(entries, func(e v1alpha1.AllowedResourceTypes) bool {
		why := optionsRefused(disk.Options, &e)
		if why != "" {
			refusal = aboutResource(r, s.describe(r).Type.Field+".options", v1alpha1.ResourceReasonNotAllowed,
				fmt.Sprintf("entry %q of spec.allowedResourceTypes of Cluster %s %s", e.Name, s.Name, why))
		}
		return why != ""
	})
	return entries, refusal
}

func optionsRefused(options []string, e *v1alpha1.AllowedResourceTypes) string {
	// The kernel splits options at commas, so one list item can carry several.
	single := strings.FieldsFunc(strings.Join(options, ","), func(c rune) bool { return c == ',' })
	for _, required := range e.RequiredMountOptions {
		if opposite := strings.TrimPrefix(required, "no"); !slices.Contains(options, required) || slices.Contains(single, opposite) {
			return fmt.Sprintf("requires the mount option %s: add it, and do not set %s", required, opposite)
		}
	}
	for _, option := range single {
		matches := func(pattern string) bool {
			ok, err := path.Match(pattern, option)
			return ok && err == nil
		}
		if len(e.MountOptions) > 0 && !slices.Contains(e.RequiredMountOptions, option) && !slices.ContainsFunc(e.MountOptions, matches) {
			return fmt.Sprintf("does not allow the mount option %q; it allows %v", option, e.MountOptions)
		}
	}
	return ""
}

// pathUse is a directory of the hosts that a resource uses.
type pathUse struct {
	typespec.Claim
	by *v1alpha1.Resource
}

// pathsTwice finds paths that are, contain or lie below the mount path of another group's disk. Such groups collide when they meet
// on one host. Containers may share a hostPath among themselves.
func pathsTwice(s *scope) []Finding {
	var uses []pathUse
	mounts, shared := map[string][]pathUse{}, map[string][]pathUse{}
	for _, r := range s.Resources {
		for _, part := range s.hostPaths(r) {
			use, index := pathUse{part, r}, mounts
			if r.Spec.Container != nil {
				index = shared
			}
			if !s.refused[nameOf(r)] || s.pathClaim(use) == claimRunning {
				uses, index[part.Path] = append(uses, use), append(index[part.Path], use)
			}
		}
	}
	var found []Finding
	reported := map[pathUse]bool{}
	for _, use := range uses {
		for dir := use.Path; len(dir) > 1; dir = path.Dir(dir) {
			others := mounts[dir]
			if use.by.Spec.Container == nil {
				others = slices.Concat(others, shared[dir])
			}
			found = append(found, s.pathConflicts(use, others, reported)...)
		}
	}
	return found
}

func (s *scope) pathClaim(use pathUse) claim {
	return s.claimOf(use.by, func(r *v1alpha1.Resource) string {
		return strconv.FormatBool(slices.ContainsFunc(s.hostPaths(r), func(p typespec.Claim) bool { return p.Path == use.Path })) + r.Spec.GroupName
	})
}

// pathConflicts reports the weaker claim of each pair, with at most one warning and one error for each use. reported is true
// for a use with an error.
func (s *scope) pathConflicts(use pathUse, others []pathUse, reported map[pathUse]bool) []Finding {
	var found []Finding
	for _, other := range others {
		if snapshot.GroupKeyOf(use.by) == snapshot.GroupKeyOf(other.by) || reported[use] && reported[other] {
			continue
		}
		keeper, loser := use, other
		// Between two accepted paths age decides: a group must not lose its path because it is offline during a move.
		a, b := max(s.pathClaim(use), claimAccepted), max(s.pathClaim(other), claimAccepted)
		if a > b || a == b && olderFirst(use.by, other.by) > 0 {
			keeper, loser = other, use
		}
		refuse := s.exclusivePaths(loser.by) || max(a, b) >= claimNew && s.exclusivePaths(keeper.by)
		if refused, seen := reported[loser]; refused || seen && !refuse {
			continue
		}
		reported[loser] = refuse
		f := aboutResource(loser.by, loser.Field, v1alpha1.ResourceReasonPathInUse,
			fmt.Sprintf("%s overlaps with %s of Resource %s/%s of group %s, and collides with it when both groups are on one host: choose another path",
				loser.Path, keeper.Path, keeper.by.Namespace, keeper.by.Name, keeper.by.Spec.GroupName))
		f.Warning = !refuse
		found = append(found, f)
	}
	return found
}

// exclusivePaths reports whether an entry for the resource's namespace and type sets exclusivePaths.
func (s *scope) exclusivePaths(r *v1alpha1.Resource) bool {
	return s.anyEntry(r, func(e v1alpha1.AllowedResourceTypes) bool { return e.ExclusivePaths })
}

// anyEntry reports whether an entry of allowedResourceTypes for the resource's namespace and type matches.
func (s *scope) anyEntry(r *v1alpha1.Resource, matches func(v1alpha1.AllowedResourceTypes) bool) bool {
	return s.Cluster != nil && slices.ContainsFunc(s.Cluster.Spec.AllowedResourceTypes, func(e v1alpha1.AllowedResourceTypes) bool {
		return matches(e) && listed(e.Namespaces, r.Namespace) && listed(e.Types, string(r.Spec.Type))
	})
}
