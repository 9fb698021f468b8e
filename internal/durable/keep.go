//go:build unix

package durable

import (
	"context"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/tick"
)

const keepInterval = time.Second

// KeepLocked takes over a file that was locked with the flock operation how. A lock on a deleted file excludes no other
// process, so KeepLocked locks the path again whenever the file has been deleted or replaced. Close releases the lock.
func KeepLocked(file *os.File, how int) io.Closer {
	ctx, stop := context.WithCancel(context.Background())
	k := &keptLock{file: file, stop: stop, stopped: make(chan struct{})}
	go func() {
		defer close(k.stopped)
		for tick.Sleep(ctx, tick.Until(keepInterval)) == nil {
			k.renew(how)
		}
	}()
	return k
}

type keptLock struct {
	file    *os.File
	stop    context.CancelFunc
	stopped chan struct{}
}

// renew leaves a failure to the next attempt: the directory may be missing or full for the moment.
func (k *keptLock) renew(how int) {
	held, heldErr := k.file.Stat()
	current, currentErr := os.Stat(k.file.Name())
	if heldErr == nil && currentErr == nil && os.SameFile(held, current) {
		return
	}
	next, err := os.OpenFile(k.file.Name(), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return
	}
	if syscall.Flock(int(next.Fd()), how|syscall.LOCK_NB) != nil {
		next.Close()
		return
	}
	k.file.Close()
	k.file = next
}

func (k *keptLock) Close() error {
	k.stop()
	<-k.stopped
	return k.file.Close()
}
