package validation

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// sharedWriters refuses what cannot be combined with a disk that several nodes write.
func sharedWriters(s *scope) []Finding {
	var found []Finding
	for _, disk := range s.Resources {
		if !snapshot.SharedWriters(disk) {
			continue
		}
		if field, why := sharedWritersProblem(disk.Spec.PhysicalDisk, s.groups[snapshot.GroupKeyOf(disk)]); why != "" {
			found = append(found, certain(aboutResource(disk, "spec.physicalDisk."+field, v1alpha1.ResourceReasonNotShareable, why)))
		}
		isTold := func(r *v1alpha1.Resource) bool {
			return r.Spec.ClusterAware != nil && slices.Contains(providerNames(r), disk.Name)
		}
		if group := s.resources[snapshot.GroupKeyOf(disk)]; len(group) > 1 && !slices.ContainsFunc(group, isTold) {
			found = append(found, warn(aboutResource(disk, "spec.physicalDisk.sharedWriters", v1alpha1.ReasonInvalid,
				"no application can learn of lost writers: give it clusterAware, and this disk in its dependsOn")))
		}
		// With an alternative, a resource would outlive its writer (O50).
		isAlternative := func(d v1alpha1.Dependency) bool { return len(d.AnyOf) > 1 && slices.Contains(d.AnyOf, disk.Name) }
		for _, r := range s.resources[snapshot.GroupKeyOf(disk)] {
			if leavesWhileRunning(r, disk.Name) {
				found = append(found, aboutResource(r, "spec.dependsOn", v1alpha1.ReasonInvalid,
					fmt.Sprintf("the resource may have %s open, which has sharedWriters: set its desiredState to Offline before you remove the dependency", disk.Name)))
			}
			if slices.ContainsFunc(r.Spec.DependsOn, isAlternative) {
				found = append(found, aboutResource(r, "spec.dependsOn", v1alpha1.ReasonInvalid,
					fmt.Sprintf("%s has sharedWriters, and cannot be in an anyOf: depend on it by name", disk.Name)))
			}
		}
	}
	return found
}

// leavesWhileRunning reports whether an edit removes the disk from the dependencies of a resource that may be running. That restarts
// nothing, so the resource would outlive its writer, and could write under the next one's key (O50).
func leavesWhileRunning(r *v1alpha1.Resource, disk string) bool {
	last := r.Status.Accepted
	if last == nil || slices.Contains(providerNames(r), disk) {
		return false
	}
	started := func(m v1alpha1.ResourceMember) bool { return m.State != v1alpha1.ResourceOffline }
	stopped := r.Spec.DesiredState == v1alpha1.DesiredOffline && !slices.ContainsFunc(r.Status.Members, started)
	return !stopped && slices.Contains(providerNames(withSpec(r, last)), disk)
}

func sharedWritersProblem(p *v1alpha1.PhysicalDisk, g *v1alpha1.ResourceGroup) (field, why string) {
	for _, f := range []struct {
		name  string
		isSet bool
	}{
		{"mountPath", p.MountPath != ""}, {"fsType", p.FSType != ""}, {"options", len(p.Options) > 0},
		{"fsck", p.Fsck != ""}, {"resize", p.Resize != ""}, {"mountHolders", p.MountHolders != ""},
	} {
		if f.isSet {
			return f.name, "a disk with sharedWriters cannot have a file system, because mounts on several nodes would destroy it: remove " +
				f.name + ", or serve the files through a FileShare in a group of mode Failover"
		}
	}
	switch {
	case p.LVM != nil:
		return "lvm", "sharedWriters needs a whole disk, not a logical volume: remove lvm"
	case wholeDisk(p.Device) != p.Device:
		return "device", "sharedWriters needs a whole disk, not a partition: use " + wholeDisk(p.Device)
	case g != nil && !snapshot.Balanced(g):
		return "sharedWriters", fmt.Sprintf("group %s runs on one node at a time: remove sharedWriters, or use a group of mode LoadBalanced", g.Name)
	}
	return "", ""
}
