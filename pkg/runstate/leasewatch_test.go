package runstate

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func watchedLease(t *testing.T) (*LeaseFile, *LeaseWatch) {
	t.Helper()
	dir := t.TempDir()
	f, err := OpenLease(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	if err := f.Write(Lease{KeepingUntil: 10}); err != nil {
		t.Fatal(err)
	}
	w, err := WatchLease(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	return f, w
}

func TestLeaseWatchWakes(t *testing.T) {
	for name, change := range map[string]func(*LeaseFile) error{
		"a shorter lease":   func(f *LeaseFile) error { return f.Write(Lease{KeepingUntil: 9}) },
		"a first resource":  func(f *LeaseFile) error { return f.Write(Lease{KeepingUntil: 11, Active: true}) },
		"another timeout":   func(f *LeaseFile) error { return f.Write(Lease{KeepingUntil: 11, SelfFence: 1}) },
		"a deleted file":    func(f *LeaseFile) error { return os.Remove(f.file.Name()) },
		"a watchdog":        func(f *LeaseFile) error { return WriteGuardConfig(filepath.Dir(f.file.Name()), GuardConfig{}) },
		"the writer's exit": (*LeaseFile).Close,
	} {
		t.Run(name, func(t *testing.T) {
			f, w := watchedLease(t)
			if !w.Arm() {
				t.Fatal("the writer promises no signals")
			}
			if err := change(f); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			if w.Sleep(ctx, time.Hour) != nil {
				t.Error("the reader was not woken")
			}
		})
	}
}

func TestLeaseWatchIgnoresRenewals(t *testing.T) {
	f, w := watchedLease(t)
	w.Arm()
	if err := f.Write(Lease{KeepingUntil: 11}); err != nil {
		t.Fatal(err)
	}
	if err := w.Sleep(t.Context(), 50*time.Millisecond); err != nil || w.signalledAt.Load() != 0 {
		t.Errorf("a renewal was signalled, or the sleep failed: %v", err)
	}
}

func TestLeaseWatchNeedsThePromise(t *testing.T) {
	f, w := watchedLease(t)
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if w.Arm() {
		t.Error("the watch relies on signals that an older agent does not send")
	}
}
