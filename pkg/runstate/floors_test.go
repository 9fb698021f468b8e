package runstate

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/testsupport/smallfs"
)

func TestFloorsRecoverFromFailedWrite(t *testing.T) {
	disk := smallfs.Mount(t, 1<<20)
	disk.ReadOnly()
	f, err := openFloors(filepath.Join(disk.Dir, groupsDir))
	if err != nil {
		t.Fatalf("an agent cannot start on a read-only disk: %v", err)
	}
	if err := f.raise("running", 1); err != nil || f.sync() == nil {
		t.Fatalf("raise: %v, sync: %v", err, f.sync())
	}
	for range 2 {
		if f.raise("new", 2) == nil || f.raise("running", 1) != nil {
			t.Fatal("want the new epoch refused, and the running one accepted")
		}
	}
	disk.Repair()
	for begun := time.Now(); f.failure() != nil; time.Sleep(20 * time.Millisecond) {
		if time.Since(begun) > 30*time.Second {
			t.Fatalf("the write was not retried: %v", f.failure())
		}
	}
	if err := errors.Join(f.raise("new", 2), f.close()); err != nil {
		t.Fatal(err)
	}
	if raw, err := os.ReadFile(f.path); string(raw) != "#format=1\n"+floorLine("new", 2)+floorLine("running", 1) {
		t.Errorf("the file has %q (%v)", raw, err)
	}
}

func TestFloorsOfNewerFormatAreRefused(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "epochs"), []byte("#format=2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := openFloors(dir); !errors.Is(err, fileformat.ErrNewer) {
		t.Errorf("got %v", err)
	}
}
