package datadir

import (
	"errors"
	"os"
	"sync"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newRoot(t *testing.T) Root {
	dir, err := os.Open(t.TempDir())
	must(t, err)
	t.Cleanup(func() { dir.Close() })
	return Root{Dir: dir}
}

func use(r Root, path string) error {
	dir, _, err := r.Use(path, 0o755)
	if err != nil {
		return err
	}
	return dir.Close()
}

func TestLostDirectoryIsNotCreatedByAnyPath(t *testing.T) {
	r := newRoot(t)
	must(t, errors.Join(os.MkdirAll(r.absolute("a/b"), 0o700), use(r, "a/b"), os.RemoveAll(r.absolute("a"))))
	var lost *LostError
	for _, path := range []string{"a", "a/b", "/a//b/", "a/b/new", "a/sibling"} {
		if err := use(r, path); !errors.As(err, &lost) || lost.Missing != r.absolute("a") {
			t.Fatalf("%s: %v", path, err)
		}
	}
	must(t, errors.Join(use(r, "other"), os.RemoveAll(lost.Record), use(r, "a/b")))
}

func TestConcurrentFirstUse(t *testing.T) {
	r := newRoot(t)
	var users sync.WaitGroup
	for range 8 {
		users.Go(func() {
			if err := use(r, "a/b/c"); err != nil {
				t.Error(err)
			}
		})
	}
	users.Wait()
}

func TestLinksAreNotFollowed(t *testing.T) {
	for _, link := range []string{"a", ".quorate-paths"} {
		r, outside := newRoot(t), t.TempDir()
		must(t, os.Symlink(outside, r.absolute(link)))
		err := use(r, "a/b")
		_ = r.Record("a/b")
		if entries, _ := os.ReadDir(outside); err == nil || len(entries) > 0 {
			t.Errorf("with the link %s: %v, and created %v", link, err, entries)
		}
	}
}
