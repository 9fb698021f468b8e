package proc

import (
	"fmt"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// InNamespace calls f in a mount or network namespace. Processes that f starts inherit the namespace, and goroutines do not.
func InNamespace(ns *os.File, f func() error) error {
	return OnOwnThread(func() error {
		if err := unix.Setns(int(ns.Fd()), 0); err != nil {
			return fmt.Errorf("entering the namespace %s: %w", ns.Name(), err)
		}
		return f()
	})
}

// InNamespaceOf is InNamespace for a namespace of a process. kind is its name in /proc/PID/ns: "mnt" or "net".
func InNamespaceOf(pid int, kind string, f func() error) error {
	ns, err := os.Open(fmt.Sprintf("/proc/%d/ns/%s", pid, kind))
	if err != nil {
		return fmt.Errorf("opening the namespace: %w", err)
	}
	defer ns.Close()
	return InNamespace(ns, f)
}

// WithoutNetwork calls f in a new network namespace, in which no address can be reached.
func WithoutNetwork(f func() error) error {
	return OnOwnThread(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("creating a network namespace: %w", err)
		}
		return f()
	})
}

// OnOwnThread calls f on a thread that may change its namespaces, and that ends afterwards.
func OnOwnThread(f func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		if unix.Gettid() == unix.Getpid() {
			// The main thread never ends, and /proc/self describes it. Holding it forces the next attempt onto another thread.
			defer runtime.UnlockOSThread()
			done <- OnOwnThread(f)
			return
		}
		if err := unix.Unshare(unix.CLONE_FS); err != nil {
			done <- fmt.Errorf("detaching the thread from the working directory: %w", err)
			return
		}
		done <- f()
	}()
	return <-done
}
