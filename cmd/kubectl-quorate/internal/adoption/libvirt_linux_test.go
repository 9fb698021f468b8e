package adoption

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/typespec"
)

func TestCheckRoom(t *testing.T) {
	const size = 4 * mebibyte
	disk := typespec.RawDisk{Path: filepath.Join(t.TempDir(), "disk"), Reserved: mebibyte}
	for offset, hasData := range map[int]bool{510: true, 3*mebibyte - 1: true, size - 1: false} {
		content := make([]byte, size)
		content[offset] = 1
		if err := os.WriteFile(disk.Path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := (libvirt{}).checkRoom(disk, 3*mebibyte, true); errors.Is(err, errOtherData) != hasData {
			t.Errorf("a byte at %d: %v", offset, err)
		}
	}
	if err := (libvirt{}).checkRoom(disk, 3*mebibyte+1, false); err == nil {
		t.Error("an image may overlap the reserved end")
	}
}
