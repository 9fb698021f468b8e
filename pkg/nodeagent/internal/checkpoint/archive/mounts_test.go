package archive

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

func TestRestoreLeavesANestedMountAlone(t *testing.T) {
	roots := []string{t.TempDir()}
	empty, err := new(Reader).Read(roots)
	must(t, err)
	nested := roots[0] + "/a/volume"
	must(t, os.MkdirAll(nested, 0o755))
	if err := unix.Mount("tmpfs", nested, "tmpfs", 0, ""); err != nil {
		t.Skipf("needs root: %v", err)
	}
	defer unix.Unmount(nested, unix.MNT_DETACH)
	must(t, os.WriteFile(nested+"/data", nil, 0o600))
	must(t, empty.Restore(roots))
	_, err = os.Stat(nested + "/data")
	must(t, err)
}
