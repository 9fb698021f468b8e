//go:build linux

package reservation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
)

// sidecarSuffix names the file beside a shared file that keeps its advisory reservation.
const sidecarSuffix = ".quorate-pr"

// sidecarFormat is the format version of that file.
const sidecarFormat = 1

// sidecar is an advisory reservation: hosts that look at it agree on who may write, but nothing stops one that does not look.
type sidecar struct {
	commands
	file  string
	path  string
	nexus string
}

func openSidecar(file, nexus string) Device {
	d := &sidecar{file: file, path: file + sidecarSuffix, nexus: nexus}
	d.commands = d.do
	return d
}

func (d *sidecar) Name() string { return d.file }

// Advisory marks the device as not enforced, for callers that must know before a read creates the sidecar.
func (d *sidecar) Advisory() {}

func (d *sidecar) ReadStatus(ctx context.Context) (st Status, err error) {
	err = d.locked(ctx, func(a *Array) (bool, error) {
		st = a.Status()
		return false, nil
	})
	// The sidecar is written with fsync, so it does survive a power loss.
	st.PTPL = true
	return st, err
}

func (d *sidecar) do(ctx context.Context, c Command) error {
	return d.locked(ctx, func(a *Array) (bool, error) {
		_, err := a.Do(d.nexus, c)
		return err == nil, err
	})
}

// locked runs f on the array under the lock, and writes the array back if f says so. It is replaced as a whole, so a reader never
// sees half of it; a waiter for the lock that got the replaced file begins again.
func (d *sidecar) locked(ctx context.Context, f func(*Array) (bool, error)) error {
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		again, err := d.tryLocked(f)
		if !again {
			return err
		}
	}
}

func (d *sidecar) tryLocked(f func(*Array) (bool, error)) (again bool, err error) {
	lock, err := os.OpenFile(d.path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return false, fmt.Errorf("opening the advisory reservation: %w", err)
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
		return false, fmt.Errorf("locking %s: %w", d.path, err)
	}
	current, err := d.isCurrent(lock)
	if err != nil || !current {
		return !current && err == nil, err
	}
	var array Array
	raw, err := io.ReadAll(lock)
	if err != nil {
		return false, fmt.Errorf("reading %s: %w", d.path, err)
	}
	if len(raw) > 0 {
		if err := fileformat.Unmarshal(raw, sidecarFormat, &array); errors.Is(err, fileformat.ErrNewer) {
			return false, fmt.Errorf("reading %s: %w", d.path, err)
		} else if err != nil {
			return false, fmt.Errorf("%s is corrupt (%w): make sure that no host uses %s, then remove it", d.path, err, d.file)
		}
	}
	changed, err := f(&array)
	if err != nil || !changed {
		return false, err
	}
	return false, d.replace(&array)
}

func (d *sidecar) isCurrent(lock *os.File) (bool, error) {
	mine, err := lock.Stat()
	if err != nil {
		return false, fmt.Errorf("inspecting %s: %w", d.path, err)
	}
	now, err := os.Stat(d.path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("inspecting %s: %w", d.path, err)
	}
	return os.SameFile(mine, now), nil
}

func (d *sidecar) replace(a *Array) error {
	raw, err := fileformat.Marshal(sidecarFormat, a)
	if err != nil {
		return fmt.Errorf("encoding %s: %w", d.path, err)
	}
	if err := durable.Replace(d.path, raw, 0o600); err != nil {
		return fmt.Errorf("writing %s: %w", d.path, err)
	}
	return nil
}
