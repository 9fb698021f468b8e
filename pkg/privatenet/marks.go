package privatenet

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/internal/durable"
)

// marks is the directory with an empty file for each interface that forwards for these networks alone, such as ipv4:eth0. It is gone with a
// reboot, as what it speaks of.
type marks string

// locked runs f while no other process of this host works on the networks. A process that has died holds no lock; one that hangs makes others
// wait for no longer than their context lets them.
func locked(ctx context.Context, runDir string, f func(marks) error) error {
	kept := marks(filepath.Join(runDir, "forwarding"))
	if err := os.MkdirAll(string(kept), 0o700); err != nil {
		return fmt.Errorf("recording the forwarding settings: %w", err)
	}
	unlock, err := durable.LockDir(ctx, string(kept))
	if err != nil {
		return fmt.Errorf("waiting for the lock on the private networks: %w", err)
	}
	defer unlock()
	return f(kept)
}

// of lists the interfaces that are marked for a family.
func (m marks) of(f *family) ([]string, error) {
	entries, err := os.ReadDir(string(m))
	if err != nil {
		return nil, fmt.Errorf("reading the recorded forwarding settings: %w", err)
	}
	var found []string
	for _, e := range entries {
		if name, ok := strings.CutPrefix(e.Name(), f.name+":"); ok {
			found = append(found, name)
		}
	}
	return found, nil
}

func (m marks) add(f *family, name string) error {
	if err := os.WriteFile(filepath.Join(string(m), f.name+":"+name), nil, 0o600); err != nil {
		return fmt.Errorf("recording the forwarding settings: %w", err)
	}
	return nil
}

func (m marks) clear(f *family) error {
	all, err := m.of(f)
	if err != nil {
		return err
	}
	for _, name := range all {
		if err := os.Remove(filepath.Join(string(m), f.name+":"+name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("removing a recorded forwarding setting: %w", err)
		}
	}
	return nil
}

// whole repeats a listing that was cut short because what it lists has changed meanwhile.
func whole[T any](list func() (T, error)) (all T, err error) {
	for range 10 {
		if all, err = list(); !errors.Is(err, netlink.ErrDumpInterrupted) {
			break
		}
	}
	return all, err
}
