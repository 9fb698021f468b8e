package adopt

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/internal/testsupport/smallfs"
)

func TestFlushReportsAnErrorThatAnotherProcessHasSeen(t *testing.T) {
	need.Test(t, need.LoopDevices, need.Programs("mkfs.ext4"))
	ctx := t.Context()
	backing := smallfs.Mount(t, 16<<20)
	mountPoint := t.TempDir()
	const mountThinDisk = `mkfs.ext4 -q -O ^has_journal "$0/image" 64M && mount -o loop "$0/image" "$1"`
	if err := runTool(ctx, "sh", "-c", mountThinDisk, backing.Dir, mountPoint); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Unmount(mountPoint, unix.MNT_DETACH) }()
	disk, err := pinDisk(mountPoint)
	if err != nil {
		t.Fatal(err)
	}
	defer disk.release()
	write := func(size int) error { return os.WriteFile(filepath.Join(disk.path, "file"), make([]byte, size), 0o600) }
	if err := errors.Join(write(1), disk.flush(ctx)); err != nil {
		t.Fatal(err)
	}

	backing.FillBlocks()
	if err := write(8 << 20); err != nil {
		t.Fatal(err)
	}
	if runTool(ctx, "sync", "--file-system", mountPoint) == nil {
		t.Fatal("the write has not failed")
	}
	backing.Repair()
	if err := runTool(ctx, "sync", "--file-system", mountPoint); err != nil {
		t.Fatalf("a new descriptor still sees the error: %v", err)
	}
	if disk.flush(ctx) == nil {
		t.Error("flush hides a lost write")
	}
}
