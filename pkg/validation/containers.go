package validation

import (
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

// containers wants a container's mounts to come from mounted disks of its group, which are there before it, and checks containers that
// are cluster nodes.
func containers(s *scope) []Finding {
	found := s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		c := r.Spec.Container
		if c == nil {
			return Finding{}, false
		}
		g := s.groups[snapshot.GroupKeyOf(r)]
		if field, why := containerFault(r, g); why != "" {
			return aboutResource(r, field, v1alpha1.ReasonInvalid, why), true
		}
		if g != nil && snapshot.Balanced(g) && c.Address != "" && !isPrivate(r) {
			return aboutResource(r, "spec.container.address", v1alpha1.ResourceReasonNotShareable,
				fmt.Sprintf("a Bridged container cannot be in group %s, which has mode LoadBalanced and runs on every eligible node: its address "+
					"can be on only one host at a time; use network Private to give it an address behind each host, or nodeAddresses", g.Name)), true
		}
		for i, m := range c.Mounts {
			if f, bad := s.mountOf(r, fmt.Sprintf("spec.container.mounts[%d].disk", i), m.Disk); bad && m.HostPath == "" {
				return f, true
			}
		}
		return Finding{}, false
	})
	return append(s.note(found), sharedDiskConflicts(s)...)
}

// containerFault returns the first field that contradicts the container's other fields or its group, and why.
func containerFault(r *v1alpha1.Resource, g *v1alpha1.ResourceGroup) (field, why string) {
	if field, why = serverFault(r.Spec.Container); why != "" {
		return field, why
	}
	if field, why = nodeAddressFault(r, g); why != "" {
		return field, why
	}
	return clusterNodeFault(r)
}

func (s *scope) mountOf(r *v1alpha1.Resource, field, name string) (Finding, bool) {
	disk := s.sibling(r, name)
	switch {
	case disk == nil:
		return aboutResource(r, field, s.lacking(r),
			fmt.Sprintf("group %s has no Resource %q: a container can mount only disks of its own group", r.Spec.GroupName, name)).
			missing("Resource", name), true
	case snapshot.MountPath(disk) == "":
		return aboutResource(r, field, v1alpha1.ReasonInvalid,
			fmt.Sprintf("Resource %q is not a disk with a mountPath", name)), true
	case !s.reaches(r, func(p *v1alpha1.Resource) bool { return p.Name == name }):
		return aboutResource(r, field, s.lacking(r),
			fmt.Sprintf("the container must depend on the disk: add {name: %s} to spec.dependsOn", name)), true
	}
	return Finding{}, false
}

// allows says whether an entry of the Cluster allows a path or device.
type allows func(path string, e v1alpha1.AllowedResourceTypes) bool

// refused is the first of the parts that an entry does not allow.
func refused(parts []typespec.Claim, e v1alpha1.AllowedResourceTypes, ok allows) (typespec.Claim, bool) {
	for _, p := range parts {
		if !ok(p.Path, e) {
			return p, true
		}
	}
	return typespec.Claim{}, false
}

// refusedByAll is what the last of the entries refuses, if every one refuses something.
func refusedByAll(entries []v1alpha1.AllowedResourceTypes, parts []typespec.Claim, ok allows) (part typespec.Claim, all bool) {
	for _, e := range entries {
		var bad bool
		if part, bad = refused(parts, e, ok); !bad {
			return typespec.Claim{}, false
		}
	}
	return part, true
}
