package loopbackdisk

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
)

// A disk without a mountPath is only a reserved file. It has no loop device, and its user opens the file itself.
func isRaw(p *v1alpha1.LoopbackDisk) bool { return p.MountPath == "" }

// servesRaw reports whether the disk is online without a mount.
func (r record) servesRaw() bool { return r.Online && r.MountPath == "" }

func (t *Type) onlineRaw(ctx context.Context, inst *resourcetype.Instance, p *v1alpha1.LoopbackDisk) error {
	r, err := load(inst)
	if err != nil {
		return err
	}
	file, err := openIdle(inst, p, false)
	if err != nil {
		return err
	}
	_ = file.Close()
	if err := t.mayWrite(ctx, inst); err != nil {
		return err
	}
	r.Online, r.MountPath, r.Loop = true, "", ""
	return inst.Save(r)
}

func offlineRaw(ctx context.Context, inst *resourcetype.Instance, p *v1alpha1.LoopbackDisk, r record) error {
	if err := blockio.Flush(ctx, p.File); err != nil {
		return fmt.Errorf("flushing %s: %w", p.File, err)
	}
	r.Online = false
	return inst.Save(r)
}

// terminateRaw records that the disk is no longer in use. A failed save must not fail the stop, which could reset the
// host.
func terminateRaw(inst *resourcetype.Instance, r record) {
	r.Online = false
	if err := inst.Save(r); err != nil {
		inst.Log.Error(err, "Failed to record that a raw disk is offline")
	}
}
