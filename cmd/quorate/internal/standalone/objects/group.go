package objects

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/pkg/snapshot"
)

// The resources of the control plane's group.
const (
	AddressResource = snapshot.ControlPlaneGroup + "-ip"
	ServerResource  = snapshot.ControlPlaneGroup + "-server"
	DiskResource    = snapshot.ControlPlaneGroup + "-disk"
)

const (
	// Program is the installed quorate command.
	Program = "/usr/bin/quorate"
	// drbdMinor and drbdPort are far from the numbers that operators usually choose.
	drbdMinor = 999
	drbdPort  = 7787

	fsType = "ext4"
)

// Key returns the key of the control plane's group, or of one of its resources.
func Key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: v1alpha1.SystemNamespace, Name: name}
}

func (p Plan) metadata(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: v1alpha1.SystemNamespace, Name: name, Labels: map[string]string{snapshot.ControlPlaneLabel: p.Cluster}}
}

func (p Plan) groupSpec() v1alpha1.ResourceGroupSpec {
	return v1alpha1.ResourceGroupSpec{
		Description: "The cluster's API server and manager",
		ClusterName: p.Cluster,
		Priority:    new(int32(3000)),
		// No group can fail this often, so it is never given up.
		Failover: v1alpha1.Failover{Threshold: new(int32(1000)), Period: &metav1.Duration{Duration: time.Minute}},
	}
}

func (p Plan) allowance() v1alpha1.AllowedResourceTypes {
	a := v1alpha1.AllowedResourceTypes{
		Name:       snapshot.ControlPlaneGroup,
		Namespaces: []string{v1alpha1.SystemNamespace},
		Types:      []string{string(v1alpha1.TypeIPAddress), string(v1alpha1.TypeGenericApplication)},
	}
	if p.Disk.Usable() {
		a.Types = append(a.Types, string(p.Disk.Type))
		a.Devices = []string{p.Disk.Device}
		a.MountOptions = []string{"noatime"}
		a.ExclusivePaths = true
		a.MountRoots = []string{string(datadir.Default)}
	}
	return a
}

func (p Plan) addressSpec() v1alpha1.ResourceSpec {
	spec := v1alpha1.ResourceSpec{Type: v1alpha1.TypeIPAddress}
	spec.IPAddress = &v1alpha1.IPAddress{Network: ClientNetwork, Address: p.Address.String()}
	return spec
}

// serverSpec does not depend on the address, so that the hosts keep the API when the client network fails.
func (p Plan) serverSpec(useDisk bool) v1alpha1.ResourceSpec {
	spec := v1alpha1.ResourceSpec{Type: v1alpha1.TypeGenericApplication}
	spec.GenericApplication = &v1alpha1.GenericApplication{
		Command: []string{Program, "control-plane", "serve"},
		Health: &v1alpha1.Health{
			LooksAlive: &v1alpha1.Probe{HTTP: &v1alpha1.HTTPProbe{Port: APIPort, Path: "/readyz", Scheme: v1alpha1.SchemeHTTPS}},
			// This probe waits, so that the restart in a handover or an upgrade is not a failure.
			IsAlive: &v1alpha1.Probe{
				Exec:    &v1alpha1.ExecProbe{Command: []string{Program, "control-plane", "wait"}},
				Timeout: &metav1.Duration{Duration: 45 * time.Second},
			},
		},
	}
	if useDisk {
		spec.DependsOn = []v1alpha1.Dependency{{Name: DiskResource}}
		spec.GenericApplication.Command = append(spec.GenericApplication.Command, "--on-disk")
	}
	if p.Pinned != "" {
		spec.PossibleOwners = []string{p.Pinned}
	}
	return spec
}

func (p Plan) sharedDiskSpec() v1alpha1.ResourceSpec {
	device, mount := p.Disk.Device, datadir.Default.Mount()
	spec := v1alpha1.ResourceSpec{Type: p.Disk.Type}
	if p.Disk.Type == v1alpha1.TypeLoopbackDisk {
		spec.LoopbackDisk = &v1alpha1.LoopbackDisk{File: device, FSType: fsType, MountPath: mount}
	} else {
		spec.PhysicalDisk = &v1alpha1.PhysicalDisk{Device: device, FSType: fsType, MountPath: mount, Resize: v1alpha1.ResizeGrow}
	}
	return spec
}

func (p Plan) replicatedDiskSpec(replicas []string) v1alpha1.ResourceSpec {
	spec := v1alpha1.ResourceSpec{Type: p.Disk.Type, PossibleOwners: replicas}
	spec.ReplicatedDisk = &v1alpha1.ReplicatedDisk{
		Device: p.Disk.Device, Minor: drbdMinor, Port: drbdPort, FSType: fsType, MountPath: datadir.Default.Mount(),
	}
	return spec
}
