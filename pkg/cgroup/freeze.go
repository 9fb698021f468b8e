package cgroup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Freeze asks the kernel to freeze all processes in the control group and below. Frozen tells when that is complete. A control group
// that does not exist has nothing to freeze. Kill works without a thaw, because this is always the version 2 freezer.
func (c *Cgroup) Freeze() error { return c.setFreeze("1") }

// Thaw lets the processes run again.
func (c *Cgroup) Thaw() error { return c.setFreeze("0") }

func (c *Cgroup) setFreeze(value string) error {
	err := c.set("cgroup.freeze", value)
	if _, statErr := os.Stat(c.path); err == nil || gone(statErr) {
		return nil
	}
	return fmt.Errorf("setting the cgroup's freezer: %w", err)
}

// FreezeRequested reports whether Freeze is in force, complete or not.
func (c *Cgroup) FreezeRequested() bool {
	raw, err := os.ReadFile(filepath.Join(c.path, "cgroup.freeze"))
	return err == nil && strings.TrimSpace(string(raw)) == "1"
}

// Frozen reports whether no process of the control group can run. A process that waits for I/O is frozen only when that ends.
func (c *Cgroup) Frozen() (bool, error) {
	raw, err := os.ReadFile(filepath.Join(c.path, "cgroup.events"))
	if gone(err) {
		return true, nil
	}
	if err != nil {
		return false, fmt.Errorf("reading the cgroup's events: %w", err)
	}
	return strings.Contains("\n"+string(raw), "\nfrozen 1\n"), nil
}
