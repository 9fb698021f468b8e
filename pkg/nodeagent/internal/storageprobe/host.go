package storageprobe

import (
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/storagetest/probe"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// LocalHost is the real Host.
type LocalHost struct {
	NodeName, Cluster string
	// Objects returns the API cache, or nil before it was first filled.
	Objects  func() *apicache.Reader
	Settings func() *state.Settings
}

// Node implements Host.
func (h LocalHost) Node() *v1alpha1.Node {
	objects := h.Objects()
	if objects == nil {
		return nil
	}
	node, _ := objects.Node(h.NodeName) // the next change of the cache repeats the lookup
	return node
}

// Open implements Host.
func (LocalHost) Open(device string, id int32, node model.NodeID) (*probe.Disk, error) {
	return probe.Open(device, id, node)
}

// CheckUnused implements Host. It covers the Resources of all clusters, whether they are online or not.
func (h LocalHost) CheckUnused(device string) error {
	objects := h.Objects()
	if objects == nil {
		return errors.New("the agent has not read the API yet")
	}
	resources, err := objects.AllResources()
	if err != nil {
		return err
	}
	overlaps := func(other string) bool { return other != "" && probe.Overlaps(device, other) }
	for _, r := range resources {
		if slices.ContainsFunc(devicesOf(r), overlaps) {
			return probe.Unfit("%s is used by Resource %s/%s: name a free disk", device, r.Namespace, r.Name)
		}
	}
	quorum, err := objects.QuorumConfig(h.Cluster)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(witnessDisks(quorum, h.Settings()), overlaps) {
		return probe.Unfit("%s is the cluster's witness: name a free disk", device)
	}
	return nil
}

// devicesOf returns the disk of a disk resource, or the devices that the parameters of an OCF agent or a driver name.
func devicesOf(r *v1alpha1.Resource) []string {
	devices := []string{snapshot.Disk(r)}
	for _, parameter := range typespec.Describe(&r.Spec).Parameters {
		if strings.HasPrefix(parameter.Value, "/dev/") {
			devices = append(devices, parameter.Value)
		}
	}
	return devices
}

// witnessDisks returns the configured witness disk, and those that this agent still uses. Both arguments may be nil.
func witnessDisks(quorum *v1alpha1.QuorumConfig, settings *state.Settings) []string {
	var devices []string
	if quorum != nil && quorum.Spec.Witness != nil && quorum.Spec.Witness.Disk != nil {
		devices = append(devices, quorum.Spec.Witness.Disk.Device)
	}
	if settings == nil {
		return devices
	}
	if settings.Witness != nil {
		devices = append(devices, settings.Witness.Device)
	}
	for _, earlier := range settings.EarlierWitnesses {
		devices = append(devices, earlier.Device)
	}
	return devices
}
