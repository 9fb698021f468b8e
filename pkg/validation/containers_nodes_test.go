package validation

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// nested has two cluster nodes on different hosts that share a device. The second is the younger one.
type nested struct {
	*snapshot.Objects
	first, second *v1alpha1.Resource
}

func newNested() nested {
	o := good()
	o.Cluster.Spec.AllowedResourceTypes[0].ContainerClusterSupport = true
	node := func(name, group, host, address string, age time.Duration) *v1alpha1.Resource {
		r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: "demo", CreationTimestamp: metav1.NewTime(made.Add(age))}}
		r.Spec.GroupName, r.Spec.Type, r.Spec.PossibleOwners = group, v1alpha1.TypeContainer, []string{host}
		r.Spec.Container = &v1alpha1.Container{
			Image: "box", Network: v1alpha1.ContainerNetworkBridged, Address: address, ClusterSupport: true,
			Mounts:      []v1alpha1.ContainerMount{{HostPath: "/srv/quorate/nodes", SubPath: name, Path: "/var/lib/quorate"}},
			SharedDisks: []v1alpha1.ContainerSharedDisk{{Device: "/array/inner.img"}},
		}
		o.Resources = append(o.Resources, r)
		return r
	}
	first := node("first", "shop", o.Nodes[0].Name, "10.77.2.171/24", time.Hour)
	return nested{o, first, node("second", "news", o.Nodes[1].Name, "10.77.2.172/24", 2*time.Hour)}
}

func (n nested) shareDirectory() {
	for _, r := range []*v1alpha1.Resource{n.first, n.second} {
		r.Spec.Container.SharedDisks[0] = v1alpha1.ContainerSharedDisk{Directory: "/srv/quorate/shared"}
	}
}

func (n nested) oneHost() { n.second.Spec.PossibleOwners = n.first.Spec.PossibleOwners }

func TestClusterNodeFields(t *testing.T) {
	for want, spoil := range map[string]func(*v1alpha1.ResourceSpec, *v1alpha1.Container){
		"sharedDisks: only a cluster node": func(_ *v1alpha1.ResourceSpec, c *v1alpha1.Container) { c.ClusterSupport = false },
		"network: ":                        func(_ *v1alpha1.ResourceSpec, c *v1alpha1.Container) { c.Network, c.Address = "", "" },
		"user: ":                           func(_ *v1alpha1.ResourceSpec, c *v1alpha1.Container) { c.User = "1000" },
		"devices: ":                        func(_ *v1alpha1.ResourceSpec, c *v1alpha1.Container) { c.Devices = []string{"/array/watchdog0"} },
		"mounts: ":                         func(_ *v1alpha1.ResourceSpec, c *v1alpha1.Container) { c.Mounts = nil },
		"needs a writable mount":           func(_ *v1alpha1.ResourceSpec, c *v1alpha1.Container) { c.Mounts[0].ReadOnly = true },
		"tied to its host's storage":       func(s *v1alpha1.ResourceSpec, _ *v1alpha1.Container) { s.PossibleOwners = nil },
		"state is on a hostPath":           func(s *v1alpha1.ResourceSpec, c *v1alpha1.Container) { s.PossibleOwners, c.SharedDisks = nil, nil },
		"without . or ..":                  func(_ *v1alpha1.ResourceSpec, c *v1alpha1.Container) { c.SharedDisks[0].Device = "/array/x/../y" },
		"is not among the devices":         func(_ *v1alpha1.ResourceSpec, c *v1alpha1.Container) { c.SharedDisks[0].Device = "/dev/sda" },
		"dropCapabilities: ": func(_ *v1alpha1.ResourceSpec, c *v1alpha1.Container) {
			c.DropCapabilities = []v1alpha1.Capability{"NET_RAW"}
		},
		"is not under any of the mountRoots": func(_ *v1alpha1.ResourceSpec, c *v1alpha1.Container) {
			c.SharedDisks[0] = v1alpha1.ContainerSharedDisk{Directory: "/etc"}
		},
	} {
		n := newNested()
		spoil(&n.second.Spec, n.second.Spec.Container)
		n.wantRefused(t, "second", want)
	}
}

func TestSharedDiskConflicts(t *testing.T) {
	for name, tc := range map[string]struct {
		change        func(nested)
		refused, want string
	}{
		"a device on two hosts":    {change: func(nested) {}},
		"a directory on one host":  {change: func(n nested) { n.shareDirectory(); n.oneHost() }},
		"a device on one host":     {nested.oneHost, "second", "need different possibleOwners"},
		"a directory on two hosts": {nested.shareDirectory, "second", "need the same possibleOwners"},
		"the accepted container keeps the device": {func(n nested) {
			n.oneHost()
			n.second.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionAccepted, Status: metav1.ConditionTrue}}
		}, "first", "need different possibleOwners"},
		"a disk of another group": {func(n nested) {
			n.second.Spec.Container.SharedDisks[0].Device = "/array/disk-1.img"
		}, "second", "is the disk of Resource demo/shop-disk"},
		"a disk of its own group": {func(n nested) {
			n.second.Spec.Container.SharedDisks[0].Device = "/array/disk-2.img"
		}, "second", "must have no other use"},
		"the witness": {func(n nested) {
			n.second.Spec.Container.SharedDisks[0].Device = "/array/witness.img"
			n.Quorum = &v1alpha1.QuorumConfig{Spec: v1alpha1.QuorumConfigSpec{Witness: &v1alpha1.Witness{Disk: &v1alpha1.DiskWitness{Device: "/array/witness.img"}}}}
		}, "second", "has its witness on /array/witness.img"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNested()
			tc.change(n)
			if tc.refused != "" {
				n.wantRefused(t, tc.refused, tc.want)
			} else if found := Check(n.Objects).All(); len(found) > 0 {
				t.Errorf("found %v", found)
			}
		})
	}
}

func (n nested) wantRefused(t *testing.T, name, want string) {
	t.Helper()
	found := Check(n.Objects).All()
	if len(found) != 1 || found[0].Name != name || found[0].Warning || !strings.Contains(found[0].Text(), want) {
		t.Errorf("found %v, want only %s refused with %q", found, name, want)
	}
}
