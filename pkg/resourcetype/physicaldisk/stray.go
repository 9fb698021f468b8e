package physicaldisk

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/diskfault"
)

var _ resourcetype.StrayFinder = (*Type)(nil)

// strayMounts returns the disk's device and where it is mounted.
func (t *Type) strayMounts(ctx context.Context, inst *resourcetype.Instance, p *v1alpha1.PhysicalDisk) (filesystem.Place, []string, error) {
	place, _ := t.locate(p)
	if place.Major == 0 { // the device is absent, or the volume is not active
		return place, nil, nil
	}
	paths, err := bounded.Do(ctx, "the mounts of "+p.Device, diskfault.StrayLookLimit, func() ([]string, error) {
		return diskfault.StrayMounts(inst, place), nil
	})
	return place, paths, err
}

// FindStray implements resourcetype.StrayFinder: it finds the disk mounted by hand, or by fstab.
func (t *Type) FindStray(ctx context.Context, inst *resourcetype.Instance) (string, error) {
	p, err := params(inst)
	if err != nil {
		return "", err
	}
	place, paths, err := t.strayMounts(ctx, inst, p)
	return diskfault.DescribeMounts(place.Device, paths), err
}

// SpareStray implements resourcetype.StraySparer.
func (t *Type) SpareStray(_ context.Context, inst *resourcetype.Instance) (string, error) {
	p, err := params(inst)
	if err != nil {
		return "", err
	}
	place, _ := t.locate(p)
	return diskfault.SpareRescueMount(place, p.MountPath)
}

// StopStray implements resourcetype.StrayFinder. A name such as /dev/sdb, or that of a volume group, may mean one of the host's own
// disks here. Such a device is unmounted only if it is on the resource's mountPath.
func (t *Type) StopStray(ctx context.Context, inst *resourcetype.Instance) error {
	p, err := params(inst)
	if err != nil {
		return err
	}
	place, paths, err := t.strayMounts(ctx, inst, p)
	if err != nil || len(paths) == 0 {
		return err
	}
	uniqueName := p.LVM == nil && blockdev.ParseID(p.Device).WWID != ""
	if !uniqueName && !slices.Contains(paths, p.MountPath) {
		return fmt.Errorf("%s may be another disk on this host, so Quorate does not unmount it; if it is, correct the resource's device", place.Device)
	}
	return t.faults(inst).UnmountStray(ctx, inst, place)
}
