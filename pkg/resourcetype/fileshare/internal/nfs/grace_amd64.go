package nfs

import (
	"errors"
	"runtime"

	"golang.org/x/sys/unix"
)

// interrupted is -ERESTART_RESTARTBLOCK, the result of a timed wait that the kernel is about to resume.
const interrupted = -516

// expireWait makes a thread's futex call return ETIMEDOUT, if it still waits for the deadline at the given address. It stops only
// that thread, for a moment. If the agent dies meanwhile, the kernel lets the thread go on.
func expireWait(tid int, deadline uint64) error {
	runtime.LockOSThread() // the tracer is a thread
	defer runtime.UnlockOSThread()
	if err := unix.PtraceSeize(tid); err != nil {
		return err
	}
	_ = unix.PtraceInterrupt(tid) // it fails only if the thread has ended, which the wait collects
	status, err := awaitStop(tid)
	if err != nil || !status.Stopped() {
		return err
	}
	var signal uintptr
	var r unix.PtraceRegs
	if status>>16 != unix.PTRACE_EVENT_STOP {
		signal = uintptr(status.StopSignal()) // it was on its way to the thread
	} else if err = unix.PtraceGetRegs(tid, &r); err == nil && isTimedWait(r.Orig_rax, r.Rsi) && r.R10 == deadline && int64(r.Rax) == interrupted {
		result := -int64(unix.ETIMEDOUT)
		r.Rax = uint64(result)
		err = unix.PtraceSetRegs(tid, &r)
	}
	if _, _, errno := unix.Syscall6(unix.SYS_PTRACE, unix.PTRACE_DETACH, uintptr(tid), 0, signal, 0, 0); errno != 0 {
		_, err = awaitStop(tid) // it was killed, and its process cannot end until the tracer has collected it
	}
	return err
}

func awaitStop(tid int) (status unix.WaitStatus, err error) {
	for {
		if _, err = unix.Wait4(tid, &status, unix.WALL, nil); !errors.Is(err, unix.EINTR) {
			return status, err
		}
	}
}
