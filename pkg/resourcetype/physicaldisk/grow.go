package physicaldisk

import (
	"context"
	"errors"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/diskfault"
)

// Maintain implements resourcetype.Maintainer: the file system grows with its device, if the spec says so, and one that is full is told.
func (t *Type) Maintain(ctx context.Context, inst *resourcetype.Instance) error {
	p, r, err := load(inst)
	if err != nil || !r.Online || r.MountPath == "" {
		return err
	}
	place := t.place(p, r)
	if p.Resize == v1alpha1.ResizeGrow && !place.ReadOnly {
		fs, err := diskfault.FileSystem(inst, p.FSType)
		if err != nil {
			return errors.Join(place.Room(), problem.WithCode(problem.ResizeFailed, err))
		}
		grown, err := fs.Grow(ctx, place, func() error { return t.mayWrite(ctx, inst) }, inst.Report)
		if err != nil {
			return errors.Join(place.Room(), problem.WithCode(problem.ResizeFailed, err))
		}
		if grown.To > grown.From {
			inst.Log.Info("The file system has grown", "mountPath", place.Path, "fromBytes", grown.From, "toBytes", grown.To)
		}
	}
	return place.Room()
}
