package runstate

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// A reader of the lease need not see each renewal: it can sleep until the end of the lease that it knows. A LeaseFile signals
// every other change by setting the file's times, which inotify tells from a write. The kernel signals the writer's exit, because
// that closes the file. Older agents signal nothing, so a writer that does holds a lock on the file.

// promiseSignals takes that lock. If that fails, readers poll.
func promiseSignals(f *os.File) {
	_ = unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})
}

// signalLease wakes the watchers of the lease at path.
func signalLease(path string) error {
	if err := unix.Utimes(path, nil); err != nil && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("waking the guardian through %s: %w", path, err)
	}
	return nil
}

// renews reports whether the lease differs from the one before only by ending later.
func (l Lease) renews(before Lease) bool {
	later := l.KeepingUntil >= before.KeepingUntil && l.StopAt >= before.StopAt
	l.KeepingUntil, l.StopAt = before.KeepingUntil, before.StopAt
	return later && l == before
}

// signalGrace is how long a reader polls after a signal, which can come before its cause: the kernel, for one, signals a close
// before it releases the lock.
const signalGrace = time.Second

// LeaseWatch lets one goroutine sleep until the lease needs its attention.
type LeaseWatch struct {
	path string
	// The descriptors are kept because File.Fd may make a file blocking.
	inotify, timer int
	files          []*os.File
	wake           chan struct{}
	// signalledAt is the boottime of the last signal.
	signalledAt atomic.Int64
}

// WatchLease returns a watch of the run directory's lease, which need not exist yet. The caller must close it.
func WatchLease(runDir string) (*LeaseWatch, error) {
	inotify, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("creating an inotify instance: %w", err)
	}
	// Go's timers stand still while the host is suspended; leases do not.
	timer, err := unix.TimerfdCreate(unix.CLOCK_BOOTTIME, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("creating a timer: %w", err), unix.Close(inotify))
	}
	w := &LeaseWatch{path: filepath.Join(runDir, leaseName), inotify: inotify, timer: timer, wake: make(chan struct{}, 1)}
	w.wakeOn(inotify, func() { w.signalledAt.Store(int64(BootTime())) })
	w.wakeOn(timer, func() {})
	return w, nil
}

func (w *LeaseWatch) wakeOn(fd int, onRead func()) {
	f := os.NewFile(uintptr(fd), "lease watch")
	w.files = append(w.files, f)
	go func() {
		for buffer := make([]byte, 1024); ; {
			if _, err := f.Read(buffer); err != nil {
				return // closed
			}
			onRead()
			select {
			case w.wake <- struct{}{}:
			default:
			}
		}
	}()
}

// Arm reports whether, from now on, the writer's exit and every change but a renewal will end a Sleep. Call it before each
// reading of the lease.
func (w *LeaseWatch) Arm() bool {
	if _, err := unix.InotifyAddWatch(w.inotify, w.path, unix.IN_ATTRIB|unix.IN_CLOSE_WRITE|unix.IN_MOVE_SELF); err != nil {
		return false
	}
	fd, err := unix.Open(w.path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }()
	lock := unix.Flock_t{Type: unix.F_RDLCK}
	locked := unix.FcntlFlock(uintptr(fd), unix.F_OFD_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
	return locked && BootTime()-time.Duration(w.signalledAt.Load()) > signalGrace
}

// Sleep waits for a signal, but no longer than d. It may return early. Its only error is that of ctx.
func (w *LeaseWatch) Sleep(ctx context.Context, d time.Duration) error {
	var fallback <-chan time.Time
	expiry := unix.ItimerSpec{Value: unix.NsecToTimespec(max(int64(d), 1))} // 0 would stop the timer
	if unix.TimerfdSettime(w.timer, 0, &expiry, nil) != nil {
		fallback = time.After(d)
	}
	select {
	case <-ctx.Done():
	case <-w.wake:
	case <-fallback:
	}
	return ctx.Err()
}

// Close ends the watch.
func (w *LeaseWatch) Close() {
	for _, f := range w.files {
		_ = f.Close() // nothing was written to it
	}
}
