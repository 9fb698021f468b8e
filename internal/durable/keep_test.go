//go:build unix

package durable

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestKeepLocked(t *testing.T) {
	for name, damage := range map[string]func(path string) error{
		"deleted":  os.Remove,
		"replaced": func(path string) error { return ReplaceVolatile(path, nil, 0o600) },
		"directory missing for a while": func(path string) error {
			err := os.RemoveAll(filepath.Dir(path))
			time.Sleep(3 * keepInterval)
			return errors.Join(err, os.Mkdir(filepath.Dir(path), 0o700))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				path := filepath.Join(t.TempDir(), "lock")
				file, err := os.Create(path)
				if err := errors.Join(err, LockOpen(t.Context(), file)); err != nil {
					t.Fatal(err)
				}
				kept := KeepLocked(file, syscall.LOCK_EX)
				if err := damage(path); err != nil {
					t.Error(err)
				}
				time.Sleep(2 * keepInterval)
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				if _, err := Lock(ctx, path); !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("a second holder was not excluded: %v", err)
				}
				kept.Close()
				unlock, err := Lock(ctx, path)
				if err != nil {
					t.Fatalf("after Close: %v", err)
				}
				unlock()
			})
		})
	}
}
