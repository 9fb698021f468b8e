package nfs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/pidfd"
)

// Only Ganesha's reaper thread ends the grace period. It sleeps for 10 s between its checks, and no signal, D-Bus call or setting
// shortens that, except a shorter lease. With nfs.endGraceWithPtrace, the agent makes the sleep time out early, as a step of
// the clock would. Ganesha still decides by its own rules, and if any of this fails, it merely decides later.
const (
	graceEnded  = "NFS Server Now NOT IN GRACE"
	reaperSleep = 10 * time.Second
	// The reaper is woken every minWakeInterval at first. The interval grows with the time waited, because each check is logged.
	minWakeInterval, wakeBackoff = 50 * time.Millisecond, 20
	// timedWait is the futex operation of pthread_cond_timedwait: FUTEX_WAIT_BITSET, FUTEX_PRIVATE_FLAG and FUTEX_CLOCK_REALTIME.
	timedWait = 9 | 128 | 256
	// stackReach is the distance from the stack pointer within which an address is a local variable.
	stackReach = 64 << 10
)

// hastenGrace wakes the server's reaper until the log, from offset on, says that the grace period has ended.
func hastenGrace(log logr.Logger, pid int, logPath string, offset int64, grace time.Duration) {
	server, err := pidfd.Open(pid)
	if err != nil {
		return // the health checks report it
	}
	defer server.Close()
	for began := time.Now(); time.Since(began) < grace+reaperSleep; {
		time.Sleep(max(minWakeInterval, time.Since(began)/wakeBackoff))
		if server.Ended() || logged(logPath, offset, graceEnded) {
			return
		}
		if err := wakePeriodicThreads(pid); err != nil && !server.Ended() {
			log.Info("The NFS grace period may end up to 10 s late, because the server's reaper cannot be woken", "reason", err.Error())
			return
		}
	}
}

// wakePeriodicThreads wakes the reaper. The threads have no names, so it also wakes the one that polls blocked locks.
func wakePeriodicThreads(pid int) error {
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	if err != nil {
		return err
	}
	for _, thread := range threads {
		tid, _ := strconv.Atoi(thread.Name())
		deadline, err := periodicSleep(pid, tid)
		if deadline != 0 && tid != pid {
			err = expireWait(tid, deadline)
		}
		if err != nil && !errors.Is(err, os.ErrNotExist) && !errors.Is(err, unix.ESRCH) {
			return fmt.Errorf("thread %d: %w", tid, err)
		}
	}
	return nil
}

// periodicSleep returns the address of a thread's deadline if it sleeps between two runs of a frequent task, and otherwise 0.
// Such threads keep the deadline on the heap; a thread that waits for work or for a reply has it on its stack.
func periodicSleep(pid, tid int) (uint64, error) {
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/syscall", pid, tid))
	if err != nil {
		return 0, err
	}
	var call int
	var operation, deadline, stack, unused uint64
	fields, _ := fmt.Sscan(string(raw), &call, &unused, &operation, &unused, &deadline, &unused, &unused, &stack)
	if fields < 8 || !isTimedWait(uint64(call), operation) || deadline == 0 || deadline-stack < stackReach {
		return 0, nil
	}
	var seconds [8]byte
	local := unix.Iovec{Base: &seconds[0]}
	local.SetLen(len(seconds))
	if _, err := unix.ProcessVMReadv(pid, []unix.Iovec{local}, []unix.RemoteIovec{{Base: uintptr(deadline), Len: len(seconds)}}, 0); err != nil {
		return 0, err
	}
	if time.Until(time.Unix(int64(binary.NativeEndian.Uint64(seconds[:])), 0)) > reaperSleep {
		return 0, nil
	}
	return deadline, nil
}

// isTimedWait also accepts a wait that the kernel has resumed, as it does after a freeze.
func isTimedWait(call, operation uint64) bool {
	return (call == unix.SYS_FUTEX || call == unix.SYS_RESTART_SYSCALL) && uint32(operation) == timedWait
}
