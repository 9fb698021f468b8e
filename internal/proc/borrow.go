package proc

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// Borrow duplicates a descriptor of another process.
func Borrow(pid, fd int) (*os.File, error) {
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return nil, fmt.Errorf("opening process %d: %w", pid, err)
	}
	defer func() { _ = unix.Close(process) }()
	own, err := unix.PidfdGetfd(process, fd, 0)
	if err != nil {
		return nil, fmt.Errorf("duplicating a descriptor of process %d: %w", pid, err)
	}
	return os.NewFile(uintptr(own), "borrowed"), nil
}
