package validation

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
)

// clusterNodeFault returns the field that keeps a container from being a cluster node, and why.
func clusterNodeFault(r *v1alpha1.Resource) (field, why string) {
	c := r.Spec.Container
	switch {
	case !c.ClusterSupport && len(c.SharedDisks) > 0:
		return "spec.container.sharedDisks", "only a cluster node can have shared disks: set clusterSupport, or use devices or mounts"
	case !c.ClusterSupport:
		return "", ""
	case c.Network != v1alpha1.ContainerNetworkBridged && c.Network != v1alpha1.ContainerNetworkPrivate:
		return "spec.container.network", "a container with clusterSupport needs its own network: use Bridged or Private"
	case c.User != "":
		return "spec.container.user", "a container with clusterSupport runs as root: remove the field"
	case slices.ContainsFunc(c.Devices, func(d string) bool { return strings.HasPrefix(path.Base(d), "watchdog") }):
		return "spec.container.devices", "the container's agent would reset the host through a watchdog: remove the device"
	case slices.Contains(c.DropCapabilities, v1alpha1.CapabilityNetRaw) || slices.Contains(c.DropCapabilities, "MKNOD"):
		return "spec.container.dropCapabilities", "the container's agent needs NET_RAW for virtual IPs and MKNOD for loop devices: do not drop them"
	}
	return nodeStorageFault(r)
}

// nodeStorageFault is clusterNodeFault for the agent's state and the shared disks.
func nodeStorageFault(r *v1alpha1.Resource) (field, why string) {
	c := r.Spec.Container
	switch state := stateMount(c); {
	case state == nil || state.ReadOnly:
		return "spec.container.mounts", "a container with clusterSupport needs a writable mount at " + typespec.AgentStateDir + " for its agent's state"
	case len(r.Spec.PossibleOwners) != 1 && len(c.SharedDisks) > 0:
		return "spec.possibleOwners", "a container with sharedDisks is tied to its host's storage: list exactly one node"
	case len(r.Spec.PossibleOwners) != 1 && state.HostPath != "":
		return "spec.possibleOwners", "the agent's state is on a hostPath, which does not follow the container: list exactly one node, or use a disk"
	}
	for i, d := range c.SharedDisks {
		if p := cmp.Or(d.Device, d.Directory); !path.IsAbs(p) || p != path.Clean(p) {
			return sharedDiskField(i, d), "must be an absolute path without . or .. in it"
		}
	}
	return "", ""
}

func stateMount(c *v1alpha1.Container) *v1alpha1.ContainerMount {
	if i := slices.IndexFunc(c.Mounts, func(m v1alpha1.ContainerMount) bool { return m.Path == typespec.AgentStateDir }); i >= 0 {
		return &c.Mounts[i]
	}
	return nil
}

func sharedDiskField(i int, d v1alpha1.ContainerSharedDisk) string {
	if d.Directory != "" {
		return fmt.Sprintf("spec.container.sharedDisks[%d].directory", i)
	}
	return fmt.Sprintf("spec.container.sharedDisks[%d].device", i)
}

// sharedDiskConflicts refuses uses of a container's shared disks that its cluster could not fence (rule O38).
func sharedDiskConflicts(s *scope) []Finding {
	var found []Finding
	for _, r := range s.Resources {
		if r.Spec.Container == nil || len(r.Spec.PossibleOwners) != 1 {
			continue
		}
		for i, d := range r.Spec.Container.SharedDisks {
			if s.isWitness(d) {
				found = append(found, aboutResource(r, sharedDiskField(i, d), v1alpha1.ResourceReasonDiskInUse, fmt.Sprintf(
					"QuorumConfig %s has its witness on %s: the containers need storage of their own", s.Quorum.Name, cmp.Or(d.Device, d.Directory))))
			}
			found = append(found, s.sharedDiskRivals(r, i)...)
		}
	}
	return found
}

func (s *scope) isWitness(d v1alpha1.ContainerSharedDisk) bool {
	if s.Quorum == nil || s.Quorum.Spec.Witness == nil {
		return false
	}
	w := s.Quorum.Spec.Witness
	return w.Disk != nil && onSharedDisk(w.Disk.Device, d) || w.FileShare != nil && onSharedDisk(w.FileShare.Path, d)
}

func onSharedDisk(device string, d v1alpha1.ContainerSharedDisk) bool {
	return d.Device != "" && wholeDisk(device) == wholeDisk(d.Device) || below(device, d.Directory)
}

// sharedDiskRivals refuses the weaker claim of each pair of resources that conflict over a shared disk of r.
func (s *scope) sharedDiskRivals(r *v1alpha1.Resource, index int) []Finding {
	d := r.Spec.Container.SharedDisks[index]
	var found []Finding
	for _, other := range s.Resources {
		if other == r {
			continue
		}
		field, why := s.sharedDiskConflict(r, d, other)
		if why == "" {
			continue
		}
		loser, keeper := other, r
		if cmp.Or(cmp.Compare(s.claimOf(r, s.storageUse), s.claimOf(other, s.storageUse)), olderFirst(r, other)) > 0 {
			loser, keeper, field = r, other, sharedDiskField(index, d)
		}
		if !s.refused[nameOf(loser)] {
			found = append(found, s.note([]Finding{aboutResource(loser, field, v1alpha1.ResourceReasonDiskInUse,
				fmt.Sprintf("Resource %s/%s also uses %s: %s", keeper.Namespace, keeper.Name, cmp.Or(d.Device, d.Directory), why))})...)
		}
	}
	return found
}

// sharedDiskConflict returns the field of other that conflicts with the shared disk d of r, and why.
func (s *scope) sharedDiskConflict(r *v1alpha1.Resource, d v1alpha1.ContainerSharedDisk, other *v1alpha1.Resource) (field, why string) {
	if other.Spec.Container == nil || len(other.Spec.Container.SharedDisks) == 0 {
		for _, part := range s.describe(other).Devices {
			if onSharedDisk(part.Path, d) {
				return part.Field, "storage that containers share as cluster nodes must have no other use"
			}
		}
		return "", ""
	}
	sameHost := slices.Equal(r.Spec.PossibleOwners, other.Spec.PossibleOwners)
	for i, theirs := range other.Spec.Container.SharedDisks {
		switch {
		case sameHost && d.Device != "" && theirs.Device == d.Device:
			return sharedDiskField(i, theirs), "reservations belong to the host, so containers that share a device need different possibleOwners"
		case !sameHost && below(theirs.Directory, d.Directory):
			return sharedDiskField(i, theirs), "the directory is local to a host, so containers that share it need the same possibleOwners"
		}
	}
	return "", ""
}

// storageUse is the storage that a resource uses and, for a container with shared disks, the host on which it does.
func (s *scope) storageUse(r *v1alpha1.Resource) string {
	if c := r.Spec.Container; c != nil && len(c.SharedDisks) > 0 {
		return fmt.Sprint(c.SharedDisks, r.Spec.PossibleOwners)
	}
	var devices []string
	for _, part := range s.describe(r).Devices {
		devices = append(devices, part.Path)
	}
	return strings.Join(devices, " ")
}
