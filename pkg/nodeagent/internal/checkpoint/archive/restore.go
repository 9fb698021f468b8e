package archive

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"

	"golang.org/x/sys/unix"
)

// tempPrefix begins the name under which an entry is written before it is renamed into place.
const tempPrefix = ".quorate-restore-"

// restorer makes the host's files equal to an archive.
type restorer struct {
	entries  map[string]*Entry
	children map[string][]string
	hasACLs  bool
}

// Restore makes the paths equal to the archive, durably. Each file is replaced atomically, and a restore that was interrupted
// can be repeated. It deletes what the archive lacks, except for sockets, pipes and devices in directories that remain.
func (a *Archive) Restore(roots []string) error {
	r := restorer{entries: map[string]*Entry{}, children: map[string][]string{}, hasACLs: a.HasACLs}
	for i := range a.Entries {
		p := a.Entries[i].Path
		r.entries[p], r.children[path.Dir(p)] = &a.Entries[i], append(r.children[path.Dir(p)], path.Base(p))
	}
	for _, root := range roots {
		wanted := r.entries[root] != nil
		parent, err := openParent(root, wanted)
		if errors.Is(err, fs.ErrNotExist) && !wanted {
			continue
		} else if err != nil {
			return err
		}
		if err := errors.Join(r.restore(parent, path.Base(root)), flush(parent.File), parent.Close()); err != nil {
			return err
		}
	}
	return nil
}

// Extract restores one root under another name.
func (a *Archive) Extract(root, to string) error {
	moved := Archive{HasACLs: a.HasACLs}
	for _, e := range a.Entries {
		if Within(e.Path, root) {
			e.Path = to + e.Path[len(root):]
			moved.Entries = append(moved.Entries, e)
		}
	}
	return moved.Restore([]string{to})
}

var errMounted = errors.New("another file system is mounted there")

// removeUnlessMounted leaves a nested mount in place, with the directories that lead to it.
func removeUnlessMounted(parent dir, name string) error {
	if err := remove(parent, name); !errors.Is(err, errMounted) {
		return err
	}
	return nil
}

func isMountPoint(parent dir, name string) bool {
	var st unix.Statx_t
	err := unix.Statx(parent.fd(), name, unix.AT_SYMLINK_NOFOLLOW, 0, &st)
	return err == nil && st.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}

func (r *restorer) restore(parent dir, name string) error {
	e := r.entries[parent.path(name)]
	st, err := parent.stat(name)
	exists, mode := err == nil, modeOf(&st)
	switch {
	case !exists && !errors.Is(err, fs.ErrNotExist):
		return err
	case e == nil && (!exists || !supported(mode)):
		return nil
	case e == nil:
		return removeUnlessMounted(parent, name)
	case exists && mode.IsDir() != e.Mode.IsDir():
		if err := remove(parent, name); err != nil {
			return err
		}
	}
	if e.Mode.IsDir() {
		return r.restoreDir(parent, name, e)
	}
	if exists && r.unchanged(parent, name, &st, e) {
		return nil
	}
	return r.replace(parent, name, e)
}

func (r *restorer) restoreDir(parent dir, name string, e *Entry) error {
	if err := unix.Mkdirat(parent.fd(), name, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return parent.failed("creating", name, err)
	}
	d, err := parent.sub(name)
	if err != nil {
		return err
	}
	defer d.Close()
	present, err := d.names()
	// The owner and mode come first, because they may be all that protects the files inside.
	if err := errors.Join(err, r.setOwnerAndMode(d.File, e)); err != nil {
		return err
	}
	names := r.children[e.Path]
	for _, child := range present {
		if r.entries[d.path(child)] == nil {
			names = append(names, child)
		}
	}
	for _, child := range names {
		if err := r.restore(d, child); err != nil {
			return err
		}
	}
	return flush(d.File)
}

func (r *restorer) unchanged(parent dir, name string, st *unix.Stat_t, e *Entry) bool {
	if !e.Mode.IsRegular() || modeOf(st) != e.Mode || int(st.Uid) != e.UID || int(st.Gid) != e.GID || st.Size != int64(len(e.Data)) {
		return false
	}
	if r.hasACLs {
		if acls, err := readACLs(parent, name, st); err != nil || !equalACLs(acls, e.ACLs) {
			return false
		}
	}
	data, err := readFile(parent, name, st, func(f *os.File, _ []byte) error { return flush(f) })
	return err == nil && bytes.Equal(data, e.Data)
}

// replace writes a file or link under a temporary name, and renames it.
func (r *restorer) replace(parent dir, name string, e *Entry) error {
	temp := tempPrefix + Digest([]byte(name))[:16]
	_ = unix.Unlinkat(parent.fd(), temp, 0) // left by a crash; if it stays, the creation fails
	var err error
	if e.Mode.IsRegular() {
		err = r.writeFile(parent, temp, e)
	} else if err = unix.Symlinkat(string(e.Data), parent.fd(), temp); err == nil {
		err = chownLink(parent, temp, e.Owner)
	}
	if err == nil {
		err = unix.Renameat(parent.fd(), temp, parent.fd(), name)
	}
	if err != nil {
		_ = unix.Unlinkat(parent.fd(), temp, 0)
	}
	return parent.failed("writing", name, err)
}

func (r *restorer) writeFile(parent dir, name string, e *Entry) error {
	f, err := parent.open(name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL)
	if err != nil {
		return err
	}
	_, err = f.Write(e.Data)
	if err == nil {
		err = r.setOwnerAndMode(f, e)
	}
	return errors.Join(err, flush(f), f.Close())
}

// setOwnerAndMode sets the mode last, because Chown clears the set-user-ID bit, and never on a file that has stayed root's.
func (r *restorer) setOwnerAndMode(f *os.File, e *Entry) error {
	if err := f.Chown(e.UID, e.GID); err != nil {
		return err
	}
	if r.hasACLs { // before the mode, whose group bits are the ACL's mask
		if err := writeACLs(f, e.ACLs); err != nil {
			return err
		}
	}
	return f.Chmod(e.Mode & modeBits)
}

// chownLink fails if the name is no longer a link: the directory's owner may have moved one of root's files there.
func chownLink(parent dir, name string, o Owner) error {
	f, err := parent.open(name, unix.O_PATH)
	if err != nil {
		return err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || info.Mode().Type() != fs.ModeSymlink {
		return errors.Join(ErrChanging, err)
	}
	return unix.Fchownat(int(f.Fd()), "", o.UID, o.GID, unix.AT_EMPTY_PATH)
}

// remove deletes an entry with everything below it.
func remove(parent dir, name string) error {
	if isMountPoint(parent, name) {
		return parent.failed("deleting", name, errMounted)
	}
	err := unix.Unlinkat(parent.fd(), name, 0)
	if !errors.Is(err, unix.EISDIR) {
		return parent.failed("deleting", name, err)
	}
	d, err := parent.sub(name)
	if err != nil {
		return err
	}
	defer d.Close()
	names, err := d.names()
	for i := 0; (err == nil || errors.Is(err, errMounted)) && i < len(names); i++ {
		err = cmp.Or(remove(d, names[i]), err)
	}
	if err != nil {
		return err
	}
	return parent.failed("deleting", name, unix.Unlinkat(parent.fd(), name, unix.AT_REMOVEDIR))
}
