package keeper

import (
	"errors"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// endWithOwner kills the daemon when the process that QUORATE_LAB_OWNER names has ended. The test runner sets the
// variable, so that a test that is killed or times out leaves no lab. Without it, a lab runs until it is taken down.
func endWithOwner(daemon *os.Process) {
	owner, err := strconv.Atoi(os.Getenv("QUORATE_LAB_OWNER"))
	if err != nil {
		return
	}

	// The descriptor becomes readable when the process ends.
	fd, err := unix.PidfdOpen(owner, 0)
	for err == nil || errors.Is(err, unix.EINTR) {
		if _, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, -1); err == nil {
			break
		}
	}
	if err == nil || errors.Is(err, unix.ESRCH) {
		_ = daemon.Kill() // it may have ended by itself
	}
}
