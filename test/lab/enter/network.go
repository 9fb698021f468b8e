package enter

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// InNetwork calls do on a thread in the network namespace of a process. Sockets and tap devices that do opens stay in that namespace.
func InNetwork(pid int, do func() error) error {
	target, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return fmt.Errorf("open process %d: %w", pid, err)
	}
	defer unix.Close(target)
	done := make(chan error, 1)
	go onThreadToLose(func() {
		if err := unix.Setns(target, unix.CLONE_NEWNET); err != nil {
			done <- fmt.Errorf("enter the network of process %d: %w", pid, err)
			return
		}
		done <- do()
	})
	return <-done
}
