package validation

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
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
