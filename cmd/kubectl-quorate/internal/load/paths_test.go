package load

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/pkg/manifest"
)

func TestReadPathsFollowsLinksOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	err := os.CopyFS(".", fstest.MapFS{
		"real/a.yaml": {}, "real/notes.txt": {}, "real/.git/b.yaml": {}, "outside/c.yml": {}, "real/patch.yaml": {},
		"real/overlay/Kustomization": {Data: []byte("resources: [../a.yaml]\npatchesStrategicMerge: [../patch.yaml]\n")},
	})
	if err = errors.Join(err, os.Symlink("real", "link"), os.Symlink(".", "real/loop"), os.Symlink("../outside", "real/more"),
		os.Symlink("nothing", "real/broken")); err != nil {
		t.Fatal(err)
	}
	files, err := ReadPaths([]string{"link", "real", "real/a.yaml", "-", "-"}, strings.NewReader("text"))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, s := range files.Sources {
		got = append(got, s.Name+map[bool]string{true: "?"}[s.Discovered]+string(s.Content))
	}
	if got := strings.Join(got, " "); got != "link/a.yaml link/more/c.yml? -text" || files.Skipped != 2 || len(files.Notes) != 1 {
		t.Errorf("read %s, skipped %d, notes %q", got, files.Skipped, files.Notes)
	}
}

func TestReadPathsLimitsSizes(t *testing.T) {
	sparse := func(sizes ...int64) string {
		dir := t.TempDir()
		for i, size := range sizes {
			path := filepath.Join(dir, string(rune('a'+i))+".yaml")
			if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, size)); err != nil {
				t.Fatal(err)
			}
		}
		return dir
	}
	for path, want := range map[string]string{
		sparse(4 << 30): "a.yaml: the input exceeds the limit of 128 MiB",
		sparse(manifest.MaxFileSize, manifest.MaxFileSize, 1): "c.yaml: the files together exceed the limit of 256 MiB",
		"/dev/zero": "reading /dev/zero: the input exceeds the limit of 128 MiB",
	} {
		if _, err := ReadPaths([]string{path}, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	full := sparse(manifest.MaxFileSize, manifest.MaxFileSize)
	if _, err := ReadPaths([]string{full, "-"}, strings.NewReader("x")); err == nil || !strings.Contains(err.Error(), "reading standard input: the files together") {
		t.Errorf("got %v", err)
	}
}
