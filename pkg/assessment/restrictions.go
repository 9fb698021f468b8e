package assessment

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
)

// restrictions recommends the options that an entry of allowedResourceTypes leaves unset. They are off by default because they can
// refuse manifests that work.
func restrictions(s *scene) []Finding {
	if s.Cluster == nil {
		return nil
	}
	var found []Finding
	for i := range s.Cluster.Spec.AllowedResourceTypes {
		e := &s.Cluster.Spec.AllowedResourceTypes[i]
		if missing := missingRestrictions(e); len(missing) > 0 {
			found = append(found, warning(s.clusterRef(), "entry %q of spec.allowedResourceTypes lets its namespaces harm hosts or other groups: set %s",
				e.Name, strings.Join(missing, "; ")))
		}
	}
	return found
}

// allowsAny reports whether the entry allows a type that matches.
func allowsAny(e *v1alpha1.AllowedResourceTypes, matches func(*typespec.Type) bool) bool {
	return slices.ContainsFunc(typespec.Types, func(t *typespec.Type) bool {
		return matches(t) && (slices.Contains(e.Types, "*") || slices.Contains(e.Types, string(t.Name)))
	})
}

func missingRestrictions(e *v1alpha1.AllowedResourceTypes) []string {
	var missing []string
	recommend := func(applies, set bool, option string) {
		if applies && !set {
			missing = append(missing, option)
		}
	}
	mounts := len(e.MountRoots) > 0 && allowsAny(e, (*typespec.Type).IsDisk)
	containers := allowsAny(e, func(t *typespec.Type) bool { return t.Name == v1alpha1.TypeContainer })
	recommend(mounts, len(e.MountOptions) > 0, "mountOptions (such as [noatime])")
	recommend(len(e.MountRoots) > 0 && allowsAny(e, func(t *typespec.Type) bool { return t.UsesPaths }), e.ExclusivePaths, "exclusivePaths: true")
	if e.ContainerClusterSupport || allowsAny(e, func(t *typespec.Type) bool { return t.RunsAsRoot }) {
		return missing // these types run as root on the hosts, which the remaining options cannot confine
	}
	recommend(mounts, slices.Contains(e.RequiredMountOptions, "nosuid") && slices.Contains(e.RequiredMountOptions, "nodev"),
		"requiredMountOptions: [nosuid, nodev]")
	recommend(allowsAny(e, func(t *typespec.Type) bool { return t.UsesAddresses }), len(e.AddressRanges) > 0, "addressRanges")
	recommend(containers, len(e.ContainerNetworks) > 0, "containerNetworks (without Host, if possible)")
	recommend(containers, slices.Contains(e.RequiredDropCapabilities, v1alpha1.CapabilityNetRaw), "requiredDropCapabilities: [NET_RAW]")
	return missing
}
