//go:build linux

package reservation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/devmapper"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/pkg/blockdev"
)

// suspendedMaps has an empty file for each map that Quorate has suspended. It lets the next agent resume such a map, and leave alone
// those that an operator has suspended.
const suspendedMaps = "/run/quorate-suspended-maps"

var _ ioGate = (*mapper)(nil)

func (m *mapper) marker() string { return filepath.Join(suspendedMaps, m.device.Name) }

func (m *mapper) admissionFile() string { return m.marker() + ".json" }

// lock keeps FinishAdmission from resuming the map while a registration is still to come.
func (m *mapper) lock(ctx context.Context) (unlock func(), err error) {
	if err := os.MkdirAll(suspendedMaps, 0o700); err != nil {
		return nil, err
	}
	return durable.Lock(ctx, m.marker()+".lock")
}

// Begin implements ioGate.
func (m *mapper) Begin(ctx context.Context, a admission) (end func(), err error) {
	raw, err := json.Marshal(a)
	if err != nil {
		return nil, err
	}
	unlock, err := m.lock(ctx)
	if err != nil {
		return nil, err
	}
	// Without the file, as on a full /run, the next agent still finishes the admission.
	_ = durable.ReplaceVolatile(m.admissionFile(), raw, 0o600)
	return unlock, nil
}

// FinishAdmission resumes a multipath map that an agent has left suspended while it registered a path (O18). If the
// host has lost the disk meanwhile, it first removes the host's key. It needs no lease, because it registers nothing.
func FinishAdmission(ctx context.Context, device blockdev.Device) error {
	m := &mapper{host: blockdev.Host(), device: device}
	if !m.Suspended() {
		return nil
	}
	unlock, err := m.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	var a admission
	raw, err := os.ReadFile(m.admissionFile())
	if err == nil {
		err = json.Unmarshal(raw, &a)
	}
	if err == nil {
		d := &multipath{name: device.Path, m: m, gate: m, wait: straggler}
		d.writer.Store(uint64(a.SharedKey))
		err = d.resumeAdmission(ctx, a.Key)
	}
	if !m.Suspended() {
		return nil // also if the disk is lost
	}
	return err
}

// Suspend implements ioGate. It neither freezes the file system nor fails queued I/O.
func (m *mapper) Suspend(ctx context.Context) error {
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
	_ = os.Remove(m.admissionFile()) // an older agent writes none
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
