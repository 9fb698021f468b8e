package reservedfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/smallfs"
)

func TestFullFileSystem(t *testing.T) {
	disk := smallfs.Mount(t, 1<<20)
	path := filepath.Join(disk.Dir, "state")
	holds := func(want string) {
		t.Helper()
		if got, err := os.ReadFile(path); err != nil || strings.TrimRight(string(got), " ") != want {
			t.Fatalf("the file has %.20q (%v), want %.20q", got, err, want)
		}
	}
	if err := WriteSync(path, []byte("first")); err != nil {
		t.Fatal(err)
	}
	disk.FillBlocks()
	disk.FillInodes()
	for _, content := range []string{strings.Repeat("a", minReserve), strings.Repeat("b", minReserve), "short", "tiny"} {
		if err := WriteSync(path, []byte(content)); err != nil {
			t.Fatal(err)
		}
		holds(content)
		if Write(path, make([]byte, 4*minReserve)) == nil {
			t.Fatal("a write beyond the reserve succeeded")
		}
		holds(content)
	}
	err := Remove(path)
	if left, _ := filepath.Glob(path + "*"); err != nil || len(left) > 0 {
		t.Errorf("Remove: %v, left %v", err, left)
	}
}
