package container

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"
	"time"

	"github.com/distribution/reference"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// maxID is how long containerd lets a container's id be.
const maxID = 76

// id of an instance's container: the resource's name for people, and its UID, which no other resource of any cluster has.
func id(inst *resourcetype.Instance) string {
	uid := filepath.Base(inst.Resource.UID)
	room := maxID - len(uid) - 1
	name := inst.Resource.Name
	if room <= 0 {
		return uid[:min(len(uid), maxID)]
	}
	return strings.TrimRight(name[:min(len(name), room)], "-.") + "-" + uid
}

func params(spec json.RawMessage) (*v1alpha1.Container, error) {
	var s v1alpha1.ResourceSpec
	if err := json.Unmarshal(spec, &s); err != nil {
		return nil, fmt.Errorf("reading the spec: %w", err)
	}
	p := s.Container
	switch {
	case p == nil || p.Image == "" && p.RootMount() == nil:
		return nil, errors.New("the spec has no container.image")
	case p.ClusterSupport && !hasAddress(p):
		return nil, errors.New("container.clusterSupport needs network Bridged or Private")
	}
	if p.Stop != nil && p.Stop.Signal != "" && unix.SignalNum(p.Stop.Signal) == 0 {
		return nil, fmt.Errorf("container.stop.signal: unknown signal %s", p.Stop.Signal)
	}
	if h := s.Health; h != nil && p.LooksAlive == nil && p.IsAlive == nil {
		p.LooksAlive, p.IsAlive = h.LooksAlive, h.IsAlive
	}
	return p, nil
}

// hasAddress says that a container has a network of its own, with an address.
func hasAddress(p *v1alpha1.Container) bool {
	return p.Network == v1alpha1.ContainerNetworkBridged || p.Network == v1alpha1.ContainerNetworkPrivate
}

// imageName is the full name of an image, as containerd knows it: postgres:17 is docker.io/library/postgres:17.
func imageName(image string) (string, error) {
	named, err := reference.ParseDockerRef(image)
	if err != nil {
		return "", fmt.Errorf("container.image %q is not a valid image reference, such as docker.io/library/postgres:17: %w", image, err)
	}
	return named.String(), nil
}

// record is what the run state keeps of an instance. It is saved before anything is made.
type record struct {
	ID     string `json:"id"`
	Cgroup string `json:"cgroup"`
	// PID and StartTime (clock ticks since boot) are the first process; 0 before there is one.
	PID       int    `json:"pid,omitempty"`
	StartTime uint64 `json:"startTime,omitempty"`
	// Started says that the command was let run.
	Started bool `json:"started,omitempty"`
	// StopSignal is the image's own.
	StopSignal unix.Signal `json:"stopSignal,omitempty"`
	// SignalledAt is resourcetype.GracefulStop's.
	SignalledAt time.Duration `json:"signalledAt,omitempty"`
	// Link is the host's end of the cable of a container with an address of its own.
	Link string `json:"link,omitempty"`
	// Private is the host's address in the network of a Private container.
	Private netip.Prefix `json:"private,omitzero"`
	// HostMAC is the MAC address through which a container with nodeAddresses answers a balancer's clients.
	HostMAC string `json:"hostMAC,omitempty"`
}

// recorded returns the instance's record, with the id and the control group that it has or would be given.
func recorded(inst *resourcetype.Instance) (record, *cgroup.Cgroup, error) {
	var r record
	if _, err := inst.LoadData(&r); err != nil {
		return r, nil, err
	}
	if r.ID == "" {
		if inst.Resource.UID == "" {
			return r, nil, errors.New("the resource has no UID")
		}
		r.ID = id(inst)
	}
	if r.Cgroup == "" {
		if inst.CgroupRoot == "" {
			return r, nil, fmt.Errorf("cannot determine the cgroup of %s: no cgroup root is configured", inst.Resource)
		}
		r.Cgroup = filepath.Join(inst.CgroupRoot, "container-"+filepath.Base(inst.Resource.UID))
	}
	return r, cgroup.At(r.Cgroup), nil
}

// labelsOf say in containerd whose container it is.
func labelsOf(inst *resourcetype.Instance) map[string]string {
	return map[string]string{
		labelUID: inst.Resource.UID, labelCluster: inst.ClusterID, labelNamespace: inst.Resource.Namespace,
		labelGroup: inst.Group.Name, labelResource: inst.Resource.Name,
	}
}
