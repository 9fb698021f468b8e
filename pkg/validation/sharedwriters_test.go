package validation

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestSharedWriters(t *testing.T) {
	type disk = v1alpha1.PhysicalDisk
	for field, change := range map[string]func(*snapshot.Objects, *disk){
		"":                                func(*snapshot.Objects, *disk) {},
		"spec.type":                       func(_ *snapshot.Objects, p *disk) { p.SharedWriters = false },
		"spec.physicalDisk.fsType":        func(_ *snapshot.Objects, p *disk) { p.FSType = "xfs" },
		"spec.physicalDisk.mountPath":     func(_ *snapshot.Objects, p *disk) { p.FSType, p.MountPath = "xfs", "/srv/quorate/x" },
		"spec.physicalDisk.lvm":           func(_ *snapshot.Objects, p *disk) { p.LVM = &v1alpha1.LVM{} },
		"spec.physicalDisk.device":        func(_ *snapshot.Objects, p *disk) { p.Device += "-part1" },
		"spec.physicalDisk.sharedWriters": func(o *snapshot.Objects, _ *disk) { o.Groups[0].Spec.Mode = v1alpha1.GroupModeFailover },
		"spec.dependsOn": func(o *snapshot.Objects, _ *disk) {
			o.Resources[0].Spec.DependsOn = []v1alpha1.Dependency{{AnyOf: []string{"raw", "other"}}}
		},
	} {
		o, p := good(), &disk{Device: "/dev/disk/by-id/wwn-1", SharedWriters: true}
		o.Cluster.Status.FunctionalLevel = 3
		o.Groups[0].Spec.Mode = v1alpha1.GroupModeLoadBalanced
		o.Resources = []*v1alpha1.Resource{{ObjectMeta: meta("raw"), Spec: v1alpha1.ResourceSpec{
			GroupName: "shop", Type: v1alpha1.TypePhysicalDisk, ResourceParameters: v1alpha1.ResourceParameters{PhysicalDisk: p},
		}}}
		o.Cluster.Spec.AllowedResourceTypes = []v1alpha1.AllowedResourceTypes{{
			Namespaces: []string{"demo"}, Types: []string{"PhysicalDisk"}, Devices: []string{"/dev/disk/by-id/*"},
		}}
		change(o, p)
		if found := append(Check(o).OfResource("demo", "raw"), Finding{}); found[0].Field != field {
			t.Errorf("got %+v, want a finding about %q", found[0], field)
		}
	}
}
