package loopbackdisk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/diskfault"
)

var _ resourcetype.StrayFinder = (*Type)(nil)

// loopListAge is how long a list of the loop devices is reused. Every disk that is offline on this host is looked for in it.
const loopListAge = time.Second

// loopList caches attachedLoops.
type loopList struct {
	mu     sync.Mutex
	read   time.Time
	byFile map[string][]string
}

func (l *loopList) of(file string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.read) > loopListAge {
		l.byFile = attachedLoops()
		l.read = time.Now()
	}
	return l.byFile[file]
}

// stray is a loop device that is attached to the file of an offline disk.
type stray struct {
	place  filesystem.Place
	mounts []string
}

// strays returns the loop devices that are mounted, or that stay attached. The agent's own detach themselves.
func (t *Type) strays(ctx context.Context, inst *resourcetype.Instance, p *v1alpha1.LoopbackDisk) ([]stray, error) {
	return bounded.Do(ctx, "the loop devices of "+p.File, diskfault.StrayLookLimit, func() (found []stray, _ error) {
		file, err := filepath.EvalSymlinks(p.File)
		if errors.Is(err, os.ErrNotExist) {
			return nil, nil
		}
		for _, loop := range t.loops.of(file) {
			place := record{MountPath: p.MountPath, Loop: loop}.place(p, inst.RunDir)
			if !place.Ours() {
				continue
			}
			mounts := diskfault.StrayMounts(inst, place)
			if len(mounts) > 0 || len(place.Mountpoints()) == 0 && staysAttached(loop) {
				found = append(found, stray{place: place, mounts: mounts})
			}
		}
		return found, err
	})
}

func staysAttached(loop string) bool {
	autoclear, _ := os.ReadFile(filepath.Join("/sys/block", filepath.Base(loop), "loop/autoclear"))
	return string(autoclear) == "0\n"
}

// FindStray implements resourcetype.StrayFinder: it finds the file mounted or attached by hand.
func (t *Type) FindStray(ctx context.Context, inst *resourcetype.Instance) (string, error) {
	p, err := params(inst)
	if err != nil {
		return "", err
	}
	found, err := t.strays(ctx, inst, p)
	if len(found) == 0 {
		return "", err
	}
	attached := fmt.Sprintf("disk %s is attached to %s", p.File, found[0].place.Device)
	return cmp.Or(diskfault.DescribeMounts(p.File, found[0].mounts), attached), nil
}

// SpareStray implements resourcetype.StraySparer.
func (t *Type) SpareStray(ctx context.Context, inst *resourcetype.Instance) (why string, err error) {
	p, err := params(inst)
	if err != nil {
		return "", err
	}
	found, err := t.strays(ctx, inst, p)
	for _, s := range found {
		if why, err = s.spare(); why == "" {
			break
		}
	}
	return why, err
}

func (s stray) spare() (string, error) {
	readOnly, _ := os.ReadFile(filepath.Join("/sys/block", filepath.Base(s.place.Device), "ro"))
	if len(s.mounts) == 0 && string(readOnly) == "1\n" {
		return "the loop device is read-only", nil
	}
	return diskfault.SpareRescueMount(s.place, s.place.Path)
}

// StopStray implements resourcetype.StrayFinder. A loop device that is open, for example for a repair, is detached at its last close.
func (t *Type) StopStray(ctx context.Context, inst *resourcetype.Instance) error {
	p, err := params(inst)
	if err != nil {
		return err
	}
	found, err := t.strays(ctx, inst, p)
	for _, s := range found {
		if why, _ := s.spare(); why != "" {
			continue
		}
		if len(s.mounts) > 0 {
			if err := faults(inst).UnmountStray(ctx, inst, s.place); err != nil {
				return err
			}
		}
		if err := detach(s.place, inst.RunDir); err != nil {
			return err
		}
	}
	return err
}

func detach(place filesystem.Place, runDir string) error {
	dev, err := openLoop(loopNumber(place.Device), runDir)
	if errors.Is(err, unix.ENXIO) { // it is detaching itself
		return nil
	}
	if err != nil {
		return err
	}
	defer dev.Close()
	if !place.Ours() { // while it is open, its number cannot go to another disk
		return nil
	}
	if err := unix.IoctlSetInt(int(dev.Fd()), unix.LOOP_CLR_FD, 0); err != nil && !errors.Is(err, unix.ENXIO) {
		return fmt.Errorf("detaching %s: %w", place.Device, err)
	}
	return nil
}
