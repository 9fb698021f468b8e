package archive

import (
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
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
	// durable flushes each directory.
	durable bool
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
		if err = w.walk(parent, path.Base(root)); err == nil && w.durable {
			err = flush(parent.File)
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
		err = w.walkDir(parent, name)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return parent.failed("reading", name, ErrChanging)
	}
	return err
}

func (w *walker) walkDir(parent dir, name string) error {
	d, err := parent.sub(name)
	if err != nil {
		return err
	}
	defer d.Close()
	names, err := d.names()
	for i := 0; err == nil && i < len(names); i++ {
		err = w.walk(d, names[i])
	}
	if err == nil && w.durable {
		err = flush(d.File)
	}
	return err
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

// Read returns the current state of the paths, which must come from Roots. It also flushes the files, so that a power cut cannot
// leave them older than a save of them.
func Read(roots []string) (*Archive, error) {
	a := &Archive{Roots: roots}
	w := walker{durable: true, visit: func(parent dir, name string, st *unix.Stat_t) (err error) {
		e := Entry{Path: parent.path(name), Mode: modeOf(st), Owner: Owner{UID: int(st.Uid), GID: int(st.Gid)}}
		if e.Mode.IsRegular() {
			e.Data, err = readFile(parent, name, st)
		} else if !e.Mode.IsDir() {
			e.Data, err = parent.readlink(name)
		}
		a.Entries = append(a.Entries, e)
		return err
	}}
	if err := w.walkRoots(roots); err != nil {
		return nil, err
	}
	return a, nil
}

// readFile reads the file that st describes, and fails if it has changed since.
func readFile(parent dir, name string, st *unix.Stat_t) ([]byte, error) {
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
	if now.Ino != st.Ino || now.Size != st.Size || now.Mtim != st.Mtim {
		return nil, parent.failed("reading", name, ErrChanging)
	}
	return data, parent.failed("reading", name, errors.Join(readErr, flush(f)))
}
