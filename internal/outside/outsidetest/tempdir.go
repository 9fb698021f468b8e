package outsidetest

import (
	"os"
	"testing"
)

// TempDir is t.TempDir in memory where the machine allows that, because an exploration makes thousands of durable writes.
func TempDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "outsidetest-") //nolint:usetesting // t.TempDir cannot choose the file system
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}
