package kept

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	// chunk is how much is copied between two looks at the context.
	chunk = 32 << 20
	// singleSyncs is the number of files that are synced one by one. For more, one sync of the file system is faster,
	// although it also waits for other programs' writes.
	singleSyncs = 64
	bufferSize  = 64 << 10 // also the kernel's limit for an extended attribute
)

// treeCopy copies a file or directory with owners, modes, times and extended attributes. It leaves out sockets, pipes
// and devices. The data may belong to a workload's user, so no symbolic link can lead it out of a directory.
type treeCopy struct {
	from, to string
	// earlier is a kept copy of the same data, or "". Equal files become hard links to it, so that repeated repairs
	// take only the space of what has changed. That is safe because nothing writes to kept files.
	earlier string
	// redirect, if set, changes the targets of symbolic links.
	redirect func(string) string

	roomChecked bool
	files       int
	buffers     [2][bufferSize]byte
}

// place is a name in an open directory.
type place struct {
	dir  *os.Root
	name string
}

func (t *treeCopy) run(ctx context.Context) error {
	from, err := os.OpenRoot(filepath.Dir(t.from))
	if err != nil {
		return err
	}
	defer func() { _ = from.Close() }()
	to, err := os.OpenRoot(filepath.Dir(t.to))
	if err != nil {
		return err
	}
	defer func() { _ = to.Close() }()
	parent, err := to.Open(".") // opened first, so that the sync reports every write error
	if err != nil {
		return err
	}
	defer parent.Close()
	if err := t.copy(ctx, place{from, filepath.Base(t.from)}, place{to, filepath.Base(t.to)}, ""); err != nil {
		return err
	}
	if t.files > singleSyncs {
		return unix.Syncfs(int(parent.Fd()))
	}
	return parent.Sync()
}

// copy copies what is at the path below, relative to t.from.
func (t *treeCopy) copy(ctx context.Context, from, to place, below string) error {
	info, err := from.dir.Lstat(from.name)
	switch {
	case err != nil || ctx.Err() != nil:
		return errors.Join(err, ctx.Err())
	case info.Mode().Type() == fs.ModeSymlink:
		return t.copyLink(from, to, info)
	case !info.IsDir() && !info.Mode().IsRegular():
		return nil
	}
	source, err := from.dir.OpenFile(from.name, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer source.Close()
	if info, err = source.Stat(); err != nil { // the copy gets the owner of the file that was really opened
		return err
	}
	if info.IsDir() {
		return t.copyDir(ctx, source, info, from, to, below)
	}
	if t.linkEarlier(source, info, below) {
		return nil
	}
	target, err := to.dir.OpenFile(to.name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer target.Close()
	if err := t.copyContent(ctx, source, target, info.Size()); err != nil {
		return err
	}
	return t.finish(source, target, info, to)
}

func (t *treeCopy) copyLink(from, to place, info fs.FileInfo) error {
	target, err := from.dir.Readlink(from.name)
	if err != nil {
		return err
	}
	if t.redirect != nil {
		target = t.redirect(target)
	}
	if err := to.dir.Symlink(target, to.name); err != nil {
		return err
	}
	uid, gid := ownerOf(info)
	return to.dir.Lchown(to.name, uid, gid)
}

func (t *treeCopy) copyDir(ctx context.Context, source *os.File, info fs.FileInfo, from, to place, below string) error {
	names, err := source.Readdirnames(0)
	if err := errors.Join(err, to.dir.Mkdir(to.name, 0o700)); err != nil {
		return err
	}
	fromDir, err := from.dir.OpenRoot(from.name)
	if err != nil {
		return err
	}
	defer func() { _ = fromDir.Close() }()
	toDir, err := to.dir.OpenRoot(to.name)
	if err != nil {
		return err
	}
	defer func() { _ = toDir.Close() }()
	for _, name := range names {
		if err := t.copy(ctx, place{fromDir, name}, place{toDir, name}, filepath.Join(below, name)); err != nil {
			return err
		}
	}
	target, err := toDir.Open(".")
	if err != nil {
		return err
	}
	defer target.Close()
	return t.finish(source, target, info, to)
}

func (t *treeCopy) copyContent(ctx context.Context, source, target *os.File, size int64) error {
	if size == 0 || unix.IoctlFileClone(int(target.Fd()), int(source.Fd())) == nil {
		return nil
	}
	if !t.roomChecked { // without reflinks, refuse before the first write
		size = max(size, changedBytes(t.from, t.earlier))
		t.roomChecked = true
	}
	if err := CheckRoom(filepath.Dir(t.to), size); err != nil {
		return err
	}
	for ctx.Err() == nil {
		_, err := io.CopyN(target, source, chunk)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		_ = unix.SyncFileRange(int(target.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE) // only starts the writing early
	}
	return ctx.Err()
}

// finish copies the metadata. The owner comes first, because a change of owner clears modes and capabilities.
func (t *treeCopy) finish(source, target *os.File, info fs.FileInfo, to place) error {
	err := errors.Join(
		target.Chown(ownerOf(info)),
		target.Chmod(info.Mode()),
		to.dir.Chtimes(to.name, info.ModTime(), info.ModTime()),
	)
	for _, a := range t.attributes(source) {
		if failure := unix.Fsetxattr(int(target.Fd()), a.name, []byte(a.value), 0); !errors.Is(failure, unix.ENOTSUP) {
			err = errors.Join(err, failure)
		}
	}
	t.files++
	if err != nil || t.files > singleSyncs {
		return err
	}
	return target.Sync()
}

type attribute struct{ name, value string }

func (t *treeCopy) attributes(file *os.File) []attribute {
	buffer := t.buffers[0][:]
	size, err := unix.Flistxattr(int(file.Fd()), buffer)
	if err != nil || size == 0 {
		return nil
	}
	var all []attribute
	for name := range strings.SplitSeq(string(buffer[:size-1]), "\x00") {
		if size, err := unix.Fgetxattr(int(file.Fd()), name, buffer); err == nil {
			all = append(all, attribute{name, string(buffer[:size])})
		}
	}
	return all
}

// linkEarlier links the earlier copy of a file if it is equal. It compares every byte, because that copy may be the
// damaged one.
func (t *treeCopy) linkEarlier(source *os.File, info fs.FileInfo, below string) bool {
	path := filepath.Join(t.earlier, below)
	if t.earlier == "" || !looksEqual(info, path) {
		return false
	}
	earlier, err := os.OpenInRoot(filepath.Dir(t.earlier), filepath.Join(filepath.Base(t.earlier), below))
	if err != nil {
		return false
	}
	defer earlier.Close()
	for at := int64(0); at < info.Size(); at += bufferSize {
		size := min(bufferSize, info.Size()-at)
		ours, theirs := t.buffers[0][:size], t.buffers[1][:size]
		_, errOurs := source.ReadAt(ours, at)
		_, errTheirs := earlier.ReadAt(theirs, at)
		if errOurs != nil || errTheirs != nil || !bytes.Equal(ours, theirs) {
			return false
		}
	}
	return slices.Equal(t.attributes(source), t.attributes(earlier)) && os.Link(path, filepath.Join(t.to, below)) == nil
}

// looksEqual compares only metadata. A hard link to the live file is no copy of it.
func looksEqual(info fs.FileInfo, path string) bool {
	other, err := os.Lstat(path)
	if err != nil || os.SameFile(info, other) {
		return false
	}
	uid, gid := ownerOf(info)
	otherUID, otherGID := ownerOf(other)
	sameAccess := info.Mode() == other.Mode() && uid == otherUID && gid == otherGID
	return sameAccess && info.Size() == other.Size() && info.ModTime().Equal(other.ModTime())
}

// Size returns the size of the files at a path.
func Size(path string) int64 { return changedBytes(path, "") }

// changedBytes returns the size of the files at root that look different in earlier, which may be "".
func changedBytes(root, earlier string) (total int64) {
	_ = filepath.Walk(root, func(path string, info fs.FileInfo, _ error) error {
		regular := info != nil && info.Mode().IsRegular()
		if regular && (earlier == "" || !looksEqual(info, earlier+strings.TrimPrefix(path, root))) {
			total += info.Size()
		}
		return nil
	})
	return total
}
