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

func TestRunningApplicationKeepsItsSharedDisk(t *testing.T) {
	for _, tc := range []struct {
		desired      v1alpha1.DesiredState
		state        v1alpha1.ResourceState
		dependencies int
	}{
		{v1alpha1.DesiredOnline, v1alpha1.ResourceOnline, 1},
		{v1alpha1.DesiredOnline, v1alpha1.ResourceOffline, 1},
		{v1alpha1.DesiredOffline, v1alpha1.ResourceOfflinePending, 1},
		{v1alpha1.DesiredOffline, v1alpha1.ResourceOffline, 0},
	} {
		o := good()
		disk, app := o.Resources[0], o.Resources[2]
		o.Resources = []*v1alpha1.Resource{disk, app}
		o.Cluster.Status.FunctionalLevel = 3
		o.Cluster.Spec.AllowedResourceTypes = []v1alpha1.AllowedResourceTypes{{
			Namespaces: []string{"demo"}, Types: []string{"PhysicalDisk", string(app.Spec.Type)}, Devices: []string{"/dev/raw"},
		}}
		for _, g := range o.Groups {
			g.Spec.Mode = v1alpha1.GroupModeLoadBalanced
		}
		disk.Spec.Type = v1alpha1.TypePhysicalDisk
		disk.Spec.ResourceParameters = v1alpha1.ResourceParameters{PhysicalDisk: &v1alpha1.PhysicalDisk{Device: "/dev/raw", SharedWriters: true}}
		app.Spec.DependsOn = []v1alpha1.Dependency{{Name: disk.Name}}
		app.Status.Accepted = &v1alpha1.AcceptedResource{Spec: *app.Spec.DeepCopy()}
		app.Status.Members = []v1alpha1.ResourceMember{{Node: "a", State: tc.state}}
		app.Spec.DependsOn, app.Spec.DesiredState = nil, tc.desired
		if got := Resolve(o).Resource(app).Spec; len(got.DependsOn) != tc.dependencies || got.DesiredState != tc.desired {
			t.Errorf("%+v: in effect are %v and %s", tc, got.DependsOn, got.DesiredState)
		}
	}
}
