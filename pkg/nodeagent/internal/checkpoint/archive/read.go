package archive

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"io"
	"io/fs"
	"os"
	"path"

	"golang.org/x/sys/unix"
)

// ErrChanging means that a file changed while it was read.
var ErrChanging = errors.New("the file changed while it was read")

// ErrTooLarge means that the files exceed MaxBytes or MaxEntries.
var ErrTooLarge = fmt.Errorf("a resource's checkpoints may hold at most %d MiB in %d entries", MaxBytes>>20, MaxEntries)

// walker visits the supported entries below some paths, within the limits.
type walker struct {
	visit func(parent dir, name string, st *unix.Stat_t) error
	// flush is called for each directory, if it is set.
	flush   func(*os.File) error
	entries int
	bytes   int64
}

func (w *walker) walkRoots(roots []string) error {
	for _, root := range roots {
		parent, err := openParent(root, false)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		if err = w.walk(parent, path.Base(root)); err == nil && w.flush != nil {
			err = w.flush(parent.File)
		}
		parent.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *walker) walk(parent dir, name string) error {
	st, err := parent.stat(name)
	mode := modeOf(&st)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil || !supported(mode):
		return err
	case len(parent.Name())+len(name) >= maxPath:
		return parent.failed("saving", name, unix.ENAMETOOLONG)
	case mode.IsRegular():
		w.bytes += st.Size
	}
	if w.entries++; w.entries > MaxEntries || w.bytes > MaxBytes {
		return parent.failed("over the limit at", name, ErrTooLarge)
	}
	if err = w.visit(parent, name, &st); err == nil && mode.IsDir() {
		err = w.walkDir(parent, name, &st)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return parent.failed("reading", name, ErrChanging)
	}
	return err
}

func (w *walker) walkDir(parent dir, name string, st *unix.Stat_t) error {
	d, err := parent.sub(name)
	if err != nil {
		return err
	}
	defer d.Close()
	var now unix.Stat_t
	if err := unix.Fstat(d.fd(), &now); err != nil || !sameFile(st, &now) {
		return parent.failed("reading", name, cmp.Or(err, ErrChanging))
	}
	names, err := d.names()
	for i := 0; err == nil && i < len(names); i++ {
		err = w.walk(d, names[i])
	}
	if err == nil && w.flush != nil {
		err = w.flush(d.File)
	}
	return err
}

// sameFile reports whether an opened file is the examined one, so that no content is saved with another file's owner or mode. The
// inode number alone cannot tell, because it is reused.
func sameFile(a, b *unix.Stat_t) bool {
	return a.Dev == b.Dev && a.Ino == b.Ino && a.Mode == b.Mode && a.Uid == b.Uid && a.Gid == b.Gid
}

// Signature returns a value that changes when the files do. It reads only their metadata.
func Signature(roots []string) (uint64, error) {
	sum := fnv.New64a()
	w := walker{visit: func(_ dir, name string, st *unix.Stat_t) error {
		_, err := fmt.Fprintln(sum, name, st.Ino, st.Mode, st.Uid, st.Gid, st.Size, st.Mtim.Nano(), st.Ctim.Nano())
		return err
	}}
	err := w.walkRoots(roots)
	return sum.Sum64(), err
}

// Reader reads the same paths repeatedly. The zero value is ready to use.
type Reader struct {
	// ACLs makes Read include the ACLs.
	ACLs bool
	// flushed are the files that the last read has left durable. Flushing a clean file can still cost a flush of the disk's cache.
	flushed map[fileState]bool
}

// fileState changes when a file or directory does. The checksum covers writes that leave the times alone.
type fileState struct {
	path     string
	inode    uint64
	changed  unix.Timespec
	checksum uint32
}

// Read returns the current state of the paths, which must come from Roots. It also flushes the files, so that a power cut cannot
// leave them older than a save of them.
func (r *Reader) Read(roots []string) (*Archive, error) {
	a, flushed := &Archive{Roots: roots, HasACLs: r.ACLs}, map[fileState]bool{}
	flushChanged := func(f *os.File, data []byte) error {
		var st unix.Stat_t
		err := unix.Fstat(int(f.Fd()), &st)
		state := fileState{f.Name(), st.Ino, st.Ctim, crc32.ChecksumIEEE(data)}
		if flushed[state] = true; err != nil || r.flushed[state] {
			return err
		}
		return flush(f)
	}
	w := walker{flush: func(dir *os.File) error { return flushChanged(dir, nil) }}
	w.visit = func(parent dir, name string, st *unix.Stat_t) (err error) {
		e := Entry{Path: parent.path(name), Mode: modeOf(st), Owner: Owner{UID: int(st.Uid), GID: int(st.Gid)}}
		if e.Mode.IsRegular() {
			e.Data, err = readFile(parent, name, st, flushChanged)
		} else if !e.Mode.IsDir() {
			e.Data, err = parent.readlink(name)
		}
		if err == nil && r.ACLs && e.Mode.Type() != fs.ModeSymlink {
			e.ACLs, err = readACLs(parent, name, st)
			w.bytes += aclEntryBytes * int64(len(e.ACLs[0])+len(e.ACLs[1]))
		}
		a.Entries = append(a.Entries, e)
		return err
	}
	if err := w.walkRoots(roots); err != nil {
		return nil, err
	}
	r.flushed = flushed
	return a, nil
}

// readFile reads the file that st describes, and fails if it has changed since. It calls flush before it closes the file.
func readFile(parent dir, name string, st *unix.Stat_t, flush func(*os.File, []byte) error) ([]byte, error) {
	f, err := parent.open(name, unix.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data := make([]byte, st.Size)
	_, readErr := io.ReadFull(f, data)
	var now unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &now); err != nil {
		return nil, parent.failed("examining", name, err)
	}
	if !sameFile(st, &now) || now.Size != st.Size || now.Mtim != st.Mtim {
		return nil, parent.failed("reading", name, ErrChanging)
	}
	return data, parent.failed("reading", name, errors.Join(readErr, flush(f, data)))
}
