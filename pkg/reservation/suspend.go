//go:build linux

package reservation

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/devmapper"
)

// suspendedMaps has an empty file for each map that Quorate has suspended. It lets the next agent resume such a map, and leave alone
// those that an operator has suspended.
const suspendedMaps = "/run/quorate-suspended-maps"

var _ ioGate = (*mapper)(nil)

func (m *mapper) marker() string { return filepath.Join(suspendedMaps, m.device.Name) }

// Suspend implements ioGate. It neither freezes the file system nor fails queued I/O.
func (m *mapper) Suspend(ctx context.Context) error {
	if err := os.MkdirAll(suspendedMaps, 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(m.marker(), nil, 0o600); err != nil {
		return err
	}
	return m.dmsetup(ctx, "suspend", "--noflush", "--nolockfs")
}

// Resume implements ioGate.
func (m *mapper) Resume(ctx context.Context) error {
	if err := m.dmsetup(ctx, "resume", "--noflush", "--nolockfs", "--noudevsync"); err != nil {
		return err
	}
	if err := os.Remove(m.marker()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Suspended implements ioGate.
func (m *mapper) Suspended() bool {
	_, err := os.Stat(m.marker())
	return err == nil
}

// dmsetup runs a command on the map and waits for its exit, so that a suspend can never follow its resume. The kernel's wait for I/O
// in flight is interruptible: killing the command cancels the suspension.
func (m *mapper) dmsetup(ctx context.Context, verb string, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, messageTimeout)
	defer cancel()
	if _, err := devmapper.Setup(ctx, m.device, verb, args...); err != nil {
		return fmt.Errorf("%s: %w", m.device.Path, err)
	}
	return nil
}
