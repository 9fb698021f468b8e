package pacemaker

import (
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
)

// Bounds of allowedResourceTypes.
const (
	maxEntries   = 64
	disksInEntry = 32
)

type allowedDisk struct{ device, mountPath string }

// allow writes into the Cluster what the imported resources need: nothing else may run on the hosts.
func (im *importer) allow(spec *v1alpha1.ClusterSpec) {
	used := map[string]bool{}
	var disks []allowedDisk
	for _, r := range im.result.Resources {
		used[string(r.Spec.Type)] = true
		if d := r.Spec.PhysicalDisk; d != nil {
			disks = append(disks, allowedDisk{d.Device, d.MountPath})
		} else if d := r.Spec.ReplicatedDisk; d != nil {
			disks = append(disks, allowedDisk{d.Device, d.MountPath})
		}
	}
	types := slices.Sorted(maps.Keys(used))
	for i := 0; len(types) > 0 && (i == 0 || i*disksInEntry < len(disks)) && i < maxEntries; i++ {
		entry := v1alpha1.AllowedResourceTypes{Name: "imported", Namespaces: []string{im.opts.Namespace}, Types: types}
		if i > 0 {
			entry.Name = "imported-" + strconv.Itoa(i+1)
		}
		for _, d := range disks[min(len(disks), i*disksInEntry):min(len(disks), (i+1)*disksInEntry)] {
			if pattern := escape(d.device); !slices.Contains(entry.Devices, pattern) && len(pattern) <= maxPath {
				entry.Devices = append(entry.Devices, pattern)
			}
			if root := path.Dir(d.mountPath); d.mountPath != "" && !slices.Contains(entry.MountRoots, root) {
				entry.MountRoots = append(entry.MountRoots, root)
			}
		}
		entry.CheckpointRoots = im.checkpointRoots()
		typespec.ShareMountRoots(im.result.Cluster, entry.MountRoots...)
		spec.AllowedResourceTypes = append(spec.AllowedResourceTypes, entry)
	}
}

// checkpointRoots are the directories with the firmware state of the virtual machines.
func (im *importer) checkpointRoots() []string {
	roots := map[string]bool{}
	for _, r := range im.result.Resources {
		for _, checkpoint := range r.Spec.Checkpoints {
			roots[path.Dir(checkpoint.Path)] = true
		}
	}
	return slices.Sorted(maps.Keys(roots))
}

// writeNetworks writes the networks as they have become by now: addresses of groups have had their say in them.
func (im *importer) writeNetworks(spec *v1alpha1.ClusterSpec) {
	if !slices.ContainsFunc(im.networks, func(n *network) bool { return n.role.CarriesHeartbeats() }) { // a Cluster has one at least
		if len(im.networks) == maxNetworks {
			im.networks[0].role = v1alpha1.NetworkInternalAndClient
		} else {
			im.onNetwork("lan", placeholders, true)
		}
	}
	for _, n := range im.networks {
		network := v1alpha1.ClusterNetwork{Name: n.name, Role: n.role, Gateways: n.gateways}
		for _, p := range n.cidrs {
			network.CIDRs = append(network.CIDRs, p.String())
		}
		spec.Networks = append(spec.Networks, network)
	}
}

// escape makes a pattern of path.Match that matches the text alone.
func escape(s string) string {
	return strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace(s)
}
