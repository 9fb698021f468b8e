package kept

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sys/unix"
)

// ErrNoRoom says that a repair has to wait for the operator.
var ErrNoRoom = errors.New("no room to keep the data that would be replaced")

const (
	// A copy leaves a tenth of the file system free. A small one need only leave a multiple of its own size, so that
	// a few kilobytes do not block a repair on a large, nearly full disk.
	reservedShare    = 10
	reservedMultiple = 16

	roomAdvice = "free some space, or run quorate-agent kept list on this host and discard what you no longer need"
)

// CheckRoom returns ErrNoRoom unless the file system of dir can take this much more and keep its reserve.
func CheckRoom(dir string, bytes int64) error {
	free, total, err := space(dir)
	if err != nil {
		return err
	}
	// The message leaves out the free space, which would change a status at each attempt.
	if needed := bytes + min(total/reservedShare, reservedMultiple*bytes); free < needed {
		return fmt.Errorf("%w: %s needs %d MiB free; %s", ErrNoRoom, MountOf(dir), needed>>20+1, roomAdvice)
	}
	return nil
}

// Needs has the bytes that a copy takes on each file system, by mount point.
type Needs map[string]int64

// Add counts bytes that will be written below a directory.
func (n Needs) Add(dir string, bytes int64) { n[MountOf(dir)] += bytes }

// Check is CheckRoom for each file system.
func (n Needs) Check() error {
	for _, mount := range slices.Sorted(maps.Keys(n)) {
		if err := CheckRoom(mount, n[mount]); err != nil {
			return err
		}
	}
	return nil
}

func shortOfSpace(path string) bool {
	free, total, err := space(path)
	return err == nil && free < total/reservedShare
}

func space(path string) (free, total int64, err error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(path, &stat); err != nil {
		return 0, 0, fmt.Errorf("reading the free space of %s: %w", path, err)
	}
	block := uint64(stat.Bsize)
	return int64(stat.Bavail * block), int64(stat.Blocks * block), nil
}

// asNoRoom marks the errors of a full file system.
func asNoRoom(err error) error {
	full := errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT)
	if full && !errors.Is(err, ErrNoRoom) {
		return fmt.Errorf("%w: %w; %s", ErrNoRoom, err, roomAdvice)
	}
	return err
}
