package virtualmachine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/virtualmachine/internal/libvirtd"
)

// stateTimeout is how long libvirt may take to tell a guest's state before it is reported as hung.
const stateTimeout = 10 * time.Second

// Watch implements resourcetype.Watcher.
func (t *Type) Watch(ctx context.Context, inst *resourcetype.Instance) (<-chan error, error) {
	r, err := recordOf(inst)
	if err != nil {
		return nil, err
	}
	process, err := t.ownQEMU(r)
	if err != nil {
		return nil, err
	}
	failures := make(chan error, 1)
	return failures, process.Follow(ctx, func(ended bool) {
		defer close(failures)
		if ended {
			failures <- fmt.Errorf("%w: the guest has shut down or crashed, or was destroyed", errNoQEMU)
		}
	})
}

// LooksAlive implements resourcetype.Type. It also fails while there is a warning to raise or to clear, because the
// monitor then calls IsAlive, which decides, and Maintain.
func (t *Type) LooksAlive(ctx context.Context, inst *resourcetype.Instance) error {
	if err := t.IsAlive(ctx, inst); err != nil {
		return err
	}
	if _, warned := t.warned.Load(inst.Resource.UID); warned {
		return errors.New("the guest has a warning")
	}
	_, warning := t.observe(ctx, inst)
	return warning
}

// IsAlive implements resourcetype.Type. It does not ask libvirt, whose faults must stop no guest. A paused guest passes
// too: a restart would discard its memory, which an administrator or a returning disk can still put to use.
func (t *Type) IsAlive(_ context.Context, inst *resourcetype.Instance) error {
	r, err := recordOf(inst)
	if err != nil {
		return err
	}
	return t.checkConnected(r)
}

func (t *Type) checkConnected(r *record) error {
	if err := t.checkQEMU(r); err != nil {
		return err
	}
	for _, d := range r.Disks {
		if open, err := d.Gate.IsOpen(); err == nil && !open {
			return fmt.Errorf("the disk %s has been taken from the guest: its gate %s is closed", d.Target, d.Gate.Path())
		}
	}
	return nil
}

// Maintain implements resourcetype.Maintainer. It reports a guest that does not run, and retries failed I/O.
func (t *Type) Maintain(ctx context.Context, inst *resourcetype.Instance) error {
	state, warning := t.observe(ctx, inst)
	if warning == nil {
		t.warned.Delete(inst.Resource.UID)
		return nil
	}
	t.warned.Store(inst.Resource.UID, true)
	if r, err := recordOf(inst); err == nil && state == libvirtd.PausedByIOError && inst.MayStart() == nil {
		ctx, cancel := context.WithTimeout(ctx, stateTimeout)
		defer cancel()
		_ = t.libvirt.Resume(ctx, r.UUID) // the guest pauses again if the error lasts, and the warning stays
	}
	return warning
}

// observe returns the guest's state, and a warning unless it is known to run with all its interfaces.
func (t *Type) observe(ctx context.Context, inst *resourcetype.Instance) (libvirtd.State, error) {
	r, err := recordOf(inst)
	if err != nil {
		return libvirtd.Stopped, err
	}
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	state, err := t.libvirt.State(ctx, r.UUID)
	if err != nil {
		return state, fmt.Errorf("QEMU is running, but the state of the guest is unknown: %w", err)
	}
	var paused error
	switch state {
	case libvirtd.Running, libvirtd.PausedByMigration:
		return state, errors.Join(reconnectPorts(inst, r), t.checkPorts(r))
	case libvirtd.Stopped:
		return state, errors.New("QEMU is running, but libvirt has lost track of it: " +
			"the guest cannot migrate, and must be shut down from inside")
	case libvirtd.PausedByUser:
		paused = fmt.Errorf("an administrator has paused the guest: run virsh resume %s on %s", r.Name, inst.NodeName)
	case libvirtd.PausedByIOError:
		paused = errors.New("the guest is paused after an I/O error: it continues when its disk works again")
	case libvirtd.Halted:
		paused = fmt.Errorf("the guest is not running: see virsh domstate --reason %s on %s", r.Name, inst.NodeName)
	}
	return state, problem.WithCode(problem.GuestPaused, paused)
}
