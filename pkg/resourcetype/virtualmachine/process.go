package virtualmachine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/pidfd"
)

// errNoQEMU means that the process is known not to exist. Other errors leave that open.
var errNoQEMU = errors.New("QEMU has exited")

// findQEMU returns the process that libvirt has started for a domain. It does not need libvirt to answer.
func (t *Type) findQEMU(name, uuid string) (*pidfd.Process, error) {
	text, err := os.ReadFile(filepath.Join(t.runDirectory, "qemu", name+".pid"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errNoQEMU
	}
	if err != nil {
		return nil, fmt.Errorf("finding QEMU: %w", err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || pid <= 0 {
		return nil, errNoQEMU // libvirt creates the file before it writes the id
	}
	process, err := hold(pid)
	if err != nil {
		return nil, err
	}
	// The file can outlive its process, and another one may have the id by now.
	arguments, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if !bytes.Contains(arguments, []byte("\x00-uuid\x00"+uuid+"\x00")) {
		process.Close()
		return nil, errNoQEMU
	}
	return process, nil
}

// ownQEMU returns the process of a record. libvirt may have lost track of it.
func (t *Type) ownQEMU(r *record) (*pidfd.Process, error) {
	switch {
	case r.Phase == "":
		return nil, errNoQEMU
	case r.PID == 0:
		return t.findQEMU(r.Name, r.UUID)
	}
	process, err := hold(r.PID)
	if err == nil && process.StartTime != r.StartTime {
		process.Close()
		return nil, errNoQEMU
	}
	return process, err
}

func hold(pid int) (*pidfd.Process, error) {
	process, err := pidfd.Open(pid)
	if errors.Is(err, unix.ESRCH) || errors.Is(err, fs.ErrNotExist) {
		return nil, errNoQEMU
	}
	if err == nil && process.Ended() {
		process.Close()
		return nil, errNoQEMU
	}
	return process, err
}

// noteQEMU puts the process that libvirt has just started into the record.
func (t *Type) noteQEMU(r *record) error {
	process, err := t.findQEMU(r.Name, r.UUID)
	if err != nil {
		return fmt.Errorf("libvirt has started the domain %s: %w", r.Name, err)
	}
	defer process.Close()
	r.PID, r.StartTime = process.PID, process.StartTime
	return nil
}

// checkQEMU returns nil if the record's process exists.
func (t *Type) checkQEMU(r *record) error {
	process, err := t.ownQEMU(r)
	if err == nil {
		process.Close()
	}
	return err
}

// kill powers a guest off. Its disks have no cache on the host, so no completed write is lost.
func kill(ctx context.Context, process *pidfd.Process) error {
	if err := process.Signal(unix.SIGKILL); err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("killing QEMU (process %d): %w", process.PID, err)
	}
	if err := process.Wait(ctx); err != nil {
		return fmt.Errorf("QEMU (process %d) has not exited after SIGKILL: %w", process.PID, err)
	}
	return nil
}
