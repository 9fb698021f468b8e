package archive

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t testing.TB, file, content string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must(t, os.WriteFile(file, []byte(content), 0o644))
}

func encoded(t testing.TB, roots ...string) []byte {
	t.Helper()
	a, err := new(Reader).Read(roots)
	must(t, err)
	raw, err := a.Encode()
	must(t, err)
	return raw
}

func restore(t *testing.T, saved []byte, paths ...string) {
	t.Helper()
	a, err := Decode(saved)
	must(t, err)
	must(t, a.Restore(a.Covered(paths)))
}

func TestRestoreUndoesEveryKindOfChange(t *testing.T) {
	top, outside := t.TempDir(), t.TempDir()
	root, absent := top+"/etc/app", top+"/gone"
	for _, name := range []string{"file", "dir/inner", "é \"%\n\xff", "linked/x", "same"} {
		write(t, root+"/"+name, name)
	}
	must(t, os.Symlink("../nowhere", root+"/link"))
	if os.Geteuid() == 0 {
		must(t, errors.Join(os.Chown(root+"/file", 4711, 4712), os.Lchown(root+"/link", 4711, 4712)))
	}
	must(t, errors.Join(os.Chmod(root+"/file", 0o750|fs.ModeSetuid), os.Chmod(root+"/dir", 0o770|fs.ModeSetgid)))
	saved := encoded(t, root, absent)

	must(t, errors.Join(os.RemoveAll(root+"/dir"), os.RemoveAll(root+"/linked"), os.Remove(root+"/file"), os.Remove(root+"/link")))
	for _, name := range []string{root + "/dir", root + "/file/now a directory", root + "/extra/deep", root + "/" + tempPrefix + "1", absent} {
		write(t, name, "other")
	}
	write(t, outside+"/x", "not ours")
	must(t, errors.Join(os.Symlink(outside, root+"/linked"), unix.Mkfifo(root+"/pipe", 0o600)))
	before := encoded(t, outside)

	restore(t, saved, root, absent)
	if !bytes.Equal(encoded(t, root, absent), saved) {
		t.Error("the restored files differ from the save")
	}
	if !bytes.Equal(encoded(t, outside), before) {
		t.Error("the restore followed a link")
	}
	if _, err := os.Lstat(root + "/pipe"); err != nil {
		t.Errorf("the pipe is gone: %v", err)
	}
	must(t, os.RemoveAll(top+"/etc"))
	if restore(t, saved, root, absent); !bytes.Equal(encoded(t, root, absent), saved) {
		t.Error("the files differ from the save on a host that lacked their parent")
	}
}

func TestLinksInThePathAreRefused(t *testing.T) {
	top := t.TempDir()
	write(t, top+"/real/file", "x")
	must(t, os.Symlink("real", top+"/link"))
	for _, root := range []string{top + "/link", top + "/link/file"} {
		_, readErr := new(Reader).Read([]string{root})
		for _, err := range []error{readErr, (&Archive{}).Restore([]string{root})} {
			if err == nil || !strings.Contains(err.Error(), "is a symbolic link") {
				t.Errorf("%s: %v", root, err)
			}
		}
	}
}

func TestLimits(t *testing.T) {
	large, many := t.TempDir(), t.TempDir()
	write(t, large+"/a", strings.Repeat("x", MaxBytes))
	_, err := Decode(encoded(t, large))
	must(t, err)
	write(t, large+"/b", "x")
	for i := range MaxEntries {
		must(t, os.Link(large+"/b", many+"/"+strconv.Itoa(i)))
	}
	for _, root := range []string{large, many} {
		if _, err := Signature([]string{root}); !errors.Is(err, ErrTooLarge) {
			t.Errorf("%s: %v", root, err)
		}
	}
}

func TestChangedPathList(t *testing.T) {
	a := &Archive{Roots: Roots([]string{"/a/b/c", "/a/b", "/a/b-2", "/d/e", "/dropped"})}
	if got, want := a.Covered([]string{"/a/b/c", "/d", "/new"}), []string{"/a/b/c", "/d/e"}; !slices.Equal(got, want) {
		t.Errorf("covered %q, want %q", got, want)
	}
}

func TestOwnersFollowTheirNames(t *testing.T) {
	a := &Archive{Entries: []Entry{{}, {Owner: Owner{UID: 4711, GID: 4712, User: "no such user"}}}}
	a.NameOwners()
	a.Entries[0].UID, a.Entries[0].GID = 5, 6 // the ids of root on another host
	a.ResolveOwners()
	if known, unknown := a.Entries[0].Owner, a.Entries[1].Owner; known.UID+known.GID != 0 || unknown.UID != 4711 || unknown.GID != 4712 {
		t.Errorf("owners %+v and %+v", known, unknown)
	}
}

func FuzzDecode(f *testing.F) {
	seed, err := (&Archive{Roots: []string{"/a"}, Entries: []Entry{{Path: "/a", Mode: fs.ModeDir}, {Path: "/a/b", Data: []byte("x")}}}).Encode()
	must(f, err)
	f.Add(seed)
	f.Fuzz(func(t *testing.T, raw []byte) {
		a, err := Decode(raw)
		if err != nil {
			return
		}
		for _, e := range a.Entries {
			if filepath.Clean(e.Path) != e.Path || len(a.Covered([]string{e.Path})) == 0 {
				t.Errorf("entry %q is outside %q", e.Path, a.Roots)
			}
		}
	})
}

func TestSaveCannotNameAPathOutside(t *testing.T) {
	for _, root := range []string{"/etc/app/../other", "/etc/app/.", "etc", "/", ""} {
		raw, err := (&Archive{Roots: []string{root}}).Encode()
		must(t, err)
		if a, err := Decode(raw); err == nil {
			t.Errorf("%q is accepted, and would restore %q", root, a.Covered([]string{"/etc/app"}))
		}
	}
}

func TestReplacedEntryIsNoticed(t *testing.T) {
	top := t.TempDir()
	write(t, top+"/dir/file", "x")
	parent, err := openParent(top+"/dir/file", false)
	must(t, err)
	defer parent.Close()
	st, err := parent.stat("file")
	must(t, errors.Join(err, os.Chmod(top+"/dir/file", 0o600)))
	if _, err := readFile(parent, "file", &st, func(*os.File, []byte) error { return nil }); !errors.Is(err, ErrChanging) {
		t.Errorf("a file is read under its former mode: %v", err)
	}
	if err := chownLink(parent, "file", Owner{UID: os.Getuid(), GID: os.Getgid()}); !errors.Is(err, ErrChanging) {
		t.Errorf("a file gets the owner of a link: %v", err)
	}
	w := walker{visit: func(_ dir, name string, _ *unix.Stat_t) error {
		if name != "dir" {
			return nil
		}
		return errors.Join(os.Rename(top+"/dir", top+"/old"), os.Mkdir(top+"/dir", 0o755))
	}}
	if err := w.walkRoots([]string{top + "/dir"}); !errors.Is(err, ErrChanging) {
		t.Errorf("a directory is read in place of another: %v", err)
	}
}

func TestUnknownOwnersGetNoPrivileges(t *testing.T) {
	const both = fs.ModeSetuid | fs.ModeSetgid
	unknown := Owner{UID: 4711, GID: 4712, User: "no such user", Group: "no such group"}
	a := &Archive{Entries: []Entry{{Mode: both, Owner: unknown}, {Mode: both, Owner: Owner{User: "root"}}, {Mode: both | fs.ModeDir, Owner: unknown}}}
	a.ResolveOwners()
	for i, want := range []fs.FileMode{0, both, both | fs.ModeDir} {
		if got := a.Entries[i].Mode; got != want {
			t.Errorf("entry %d has mode %v, want %v", i, got, want)
		}
	}
}
