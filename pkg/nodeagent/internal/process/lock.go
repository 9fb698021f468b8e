package process

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// handoverGrace is how long an agent that is relieved has to end by itself. It is killed then, which stops nothing either: the next one must be
// heard before the lease ends.
const handoverGrace = 300 * time.Millisecond

// handoverLimit is when an agent that cannot even be killed is only waited for: it is at a disk that does not answer.
const handoverLimit = 10 * handoverGrace

// Lock takes the host's agent lock. It waits for a running agent to exit or, with relieve, terminates it. The kernel
// releases the lock however the holder exits.
func Lock(f *state.Files, relieve bool) (io.Closer, error) {
	file, err := os.OpenFile(filepath.Join(f.RunDir, state.LockFile), os.O_RDWR|os.O_CREATE|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening the agent's lock: %w", err)
	}
	if relieve {
		if err := relieveHolder(file); err != nil {
			return nil, errors.Join(err, file.Close())
		}
	}
	for {
		err = unix.Flock(int(file.Fd()), unix.LOCK_EX)
		if !errors.Is(err, unix.EINTR) {
			break
		}
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("waiting for another agent on this host to exit: %w", err), file.Close())
	}
	return durable.KeepLocked(file, unix.LOCK_EX), nil
}

// relieveHolder ends the agent that holds the lock, and takes that unless it takes too long.
func relieveHolder(file *os.File) error {
	begun := time.Now()
	for told := 0; time.Since(begun) < handoverLimit; {
		err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err == nil {
			return nil
		}
		if !errors.Is(err, unix.EWOULDBLOCK) && !errors.Is(err, unix.EINTR) {
			return fmt.Errorf("checking for another agent on this host: %w", err)
		}
		holder, err := processHolding(file)
		if err != nil {
			return err
		}
		signal := unix.SIGTERM
		if time.Since(begun) > handoverGrace {
			signal = unix.SIGKILL
		}
		if holder != 0 && (holder != told || signal == unix.SIGKILL) {
			if err := unix.Kill(holder, signal); err != nil && !errors.Is(err, unix.ESRCH) {
				return fmt.Errorf("terminating the running agent (process %d): %w", holder, err)
			}
			told = holder
		}
		time.Sleep(2 * time.Millisecond)
	}
	return nil
}

// processHolding is the process that holds the lock on a file; 0 when none does, or one of another container.
func processHolding(file *os.File) (int, error) {
	var st unix.Stat_t
	if err := unix.Fstat(int(file.Fd()), &st); err != nil {
		return 0, fmt.Errorf("inspecting the agent's lock: %w", err)
	}
	locks, err := os.Open("/proc/locks")
	if err != nil {
		return 0, fmt.Errorf("finding the holder of the agent's lock: %w", err)
	}
	defer locks.Close()
	return findHolder(locks, fmt.Sprintf("%02x:%02x:%d", unix.Major(st.Dev), unix.Minor(st.Dev), st.Ino))
}

// findHolder reads the kernel's list of locks, in which a line is "1: FLOCK ADVISORY WRITE 1234 00:17:55 0 EOF", and one with an arrow after the
// number is of a process that waits.
func findHolder(locks io.Reader, file string) (int, error) {
	lines := bufio.NewScanner(locks)
	for lines.Scan() {
		fields := strings.Fields(lines.Text())
		if len(fields) >= 6 && fields[1] == "FLOCK" && fields[5] == file {
			return strconv.Atoi(fields[4])
		}
	}
	return 0, lines.Err()
}
