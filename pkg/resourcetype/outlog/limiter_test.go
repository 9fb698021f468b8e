package outlog

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/internal/testsupport/smallfs"
	"github.com/quorate/quorate/pkg/resourcetype"
)

func instance(runDir, name string) *resourcetype.Instance {
	return &resourcetype.Instance{RunDir: runDir, Resource: resourcetype.Identity{Namespace: "demo", Name: name}}
}

func printed(t *testing.T, runDir, name string, size int) *os.File {
	t.Helper()
	f, err := Open(Path(instance(runDir, name)))
	must(t, err)
	t.Cleanup(func() { _ = f.Close() })
	_, err = f.WriteString(strings.Repeat("x", size) + "last words")
	must(t, err)
	return f
}

func noneDeleted(string, string) bool { return false }

func TestBoundOnFullFileSystem(t *testing.T) {
	disk := smallfs.Mount(t, 2*Max)
	f := printed(t, disk.Dir, "web", Max)
	disk.FillBlocks()
	disk.FillInodes()
	must(t, Bound(f.Name()))
	if size := sizeOf(f.Name()); size != 0 {
		t.Errorf("the log has %d bytes", size)
	}
}

func TestFloodIsCutAndReported(t *testing.T) {
	dir := t.TempDir()
	l := NewLimiter(dir, noneDeleted, logr.Discard())
	writes := &writeWatch{dir: l.dir}
	must(t, writes.renew())
	defer writes.close()
	printed(t, dir, "chatty", Max)
	for range floodBytes / Max {
		f := printed(t, dir, "web.v2", Max)
		for _, file := range writes.next(time.Now().Add(time.Minute)) {
			l.limit(file)
		}
		if size := sizeOf(f.Name()); size != 0 {
			t.Fatalf("the log has %d bytes", size)
		}
	}
	if got := l.Flooding(); !slices.Equal(got, []string{"demo/web.v2"}) {
		t.Errorf("flooding: %v", got)
	}
	if got := Last(instance(dir, "web.v2")); !strings.HasSuffix(got, "last words") {
		t.Errorf("the end of the output is %q", got)
	}
}

func TestLogsShareABudget(t *testing.T) {
	disk := smallfs.Mount(t, 2*Max)
	logs := []*os.File{printed(t, disk.Dir, "a", Max/3), printed(t, disk.Dir, "b", Max/3)}
	NewLimiter(disk.Dir, noneDeleted, logr.Discard()).sweep()
	for _, f := range logs {
		if size := sizeOf(f.Name()) + sizeOf(f.Name()+olderSuffix); size != shortTail {
			t.Errorf("%s takes %d bytes", f.Name(), size)
		}
	}
}

func TestLogsOfDeletedResourcesAreRemoved(t *testing.T) {
	dir := t.TempDir()
	kept, stopping, gone := printed(t, dir, "kept", 1), printed(t, dir, "stopping", 1), printed(t, dir, "gone", Max)
	must(t, Bound(gone.Name()))
	must(t, kept.Close())
	must(t, gone.Close())
	NewLimiter(dir, func(_, name string) bool { return name != "kept" }, logr.Discard()).sweep()
	if left, _ := filepath.Glob(filepath.Join(dir, logsDir, "*")); !slices.Equal(left, []string{kept.Name(), stopping.Name()}) {
		t.Errorf("left: %v", left)
	}
}
