//go:build unix

package durable

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/fileformat"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestReplace(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o077))
	for name, write := range map[string]func(string, []byte, fs.FileMode) error{"durable": Replace, "volatile": ReplaceVolatile} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, strings.Repeat("n", 255))
			other := filepath.Join(t.TempDir(), "other")
			must(t, os.Symlink(other, path))
			must(t, write(path, []byte("new"), 0o644))
			info, err := os.Lstat(path)
			must(t, err)
			if raw, _ := os.ReadFile(path); string(raw) != "new" || info.Mode() != 0o644 {
				t.Errorf("the file has content %q and mode %s", raw, info.Mode())
			}
			must(t, os.Mkdir(filepath.Join(dir, "directory"), 0o700))
			if err := write(filepath.Join(dir, "directory"), nil, 0o600); err == nil {
				t.Error("a directory was replaced")
			}
			if entries, _ := os.ReadDir(dir); len(entries) != 2 {
				t.Errorf("a temporary file was left: %v", entries)
			}
		})
	}
}

func TestJSON(t *testing.T) {
	type record struct{ Name string }
	path := filepath.Join(t.TempDir(), "record")
	file := JSON[record]{Format: 2}
	if _, err := file.Read(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("reading a missing file: %v", err)
	}
	must(t, file.Write(path, record{"a"}))
	if raw, _ := os.ReadFile(path); string(raw) != `{"format":2,"Name":"a"}` {
		t.Errorf("stored %s", raw)
	}
	if got, err := file.Read(path); err != nil || got.Name != "a" {
		t.Errorf("read %v, %v", got, err)
	}
	if _, err := (JSON[record]{Format: 1}).Read(path); !errors.Is(err, fileformat.ErrNewer) {
		t.Errorf("reading a newer format: %v", err)
	}
}

func TestLockExcludesUntilUnlocked(t *testing.T) {
	dir := t.TempDir()
	for path, lock := range map[string]func(context.Context, string) (func(), error){dir: LockDir, filepath.Join(dir, "lock"): Lock} {
		unlock, err := lock(t.Context(), path)
		must(t, err)
		short, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		if _, err := lock(short, path); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("locking %s twice: %v", path, err)
		}
		cancel()
		time.AfterFunc(20*time.Millisecond, unlock)
		unlock, err = lock(t.Context(), path)
		must(t, err)
		unlock()
		unlock, err = lock(short, path) // a free lock is taken even after the deadline
		must(t, err)
		unlock()
	}
}
