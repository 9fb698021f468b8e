package keeper

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/pidfd"
)

// endWithOwner kills the daemon when the process that QUORATE_LAB_OWNER names has ended. The test runner sets the
// variable, so that a test that is killed or times out leaves no lab. Without it, a lab runs until it is taken down.
func endWithOwner(daemon *os.Process) {
	pid, err := strconv.Atoi(os.Getenv("QUORATE_LAB_OWNER"))
	if err != nil {
		return
	}

	owner, err := pidfd.Open(pid)
	if err == nil {
		defer owner.Close()
		err = owner.Wait(context.Background())
	}

	if err == nil || errors.Is(err, unix.ESRCH) || errors.Is(err, fs.ErrNotExist) {
		_ = daemon.Kill() // it may have ended by itself
	}
}
