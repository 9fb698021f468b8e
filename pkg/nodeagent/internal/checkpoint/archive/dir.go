package archive

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// dir is an open directory. Every operation names one of its direct children, so none can be led through a link.
type dir struct{ *os.File }

func (d dir) fd() int { return int(d.Fd()) }

func (d dir) path(name string) string { return path.Join(d.Name(), name) }

// failed adds the operation and the path to a non-nil error.
func (d dir) failed(op, name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %q: %w", op, d.path(name), err)
}

func (d dir) open(name string, flags int) (*os.File, error) {
	fd, err := unix.Openat(d.fd(), name, flags|unix.O_NOFOLLOW|unix.O_CLOEXEC|unix.O_NONBLOCK|unix.O_NOCTTY, 0o600)
	if err != nil {
		return nil, d.failed("opening", name, err)
	}
	return os.NewFile(uintptr(fd), d.path(name)), nil
}

func (d dir) sub(name string) (dir, error) {
	f, err := d.open(name, unix.O_RDONLY|unix.O_DIRECTORY)
	return dir{f}, err
}

func (d dir) stat(name string) (st unix.Stat_t, err error) {
	err = unix.Fstatat(d.fd(), name, &st, unix.AT_SYMLINK_NOFOLLOW)
	return st, d.failed("examining", name, err)
}

// names returns the sorted names in the directory.
func (d dir) names() ([]string, error) {
	names, err := d.Readdirnames(-1)
	slices.Sort(names)
	return names, err
}

func (d dir) readlink(name string) ([]byte, error) {
	target := make([]byte, maxPath)
	n, err := unix.Readlinkat(d.fd(), name, target)
	if n == maxPath {
		err = unix.ENAMETOOLONG
	}
	return target[:max(n, 0)], d.failed("reading the link", name, err)
}

// flush makes a file or directory durable. File systems that cannot do so, such as read-only ones, have nothing to lose.
func flush(f *os.File) error {
	if err := f.Sync(); err != nil && !errors.Is(err, unix.EINVAL) && !errors.Is(err, unix.EROFS) {
		return err
	}
	return nil
}

// openParent opens the directory that contains p, creating it if asked to. It fails if p is, or leads through, a link.
func openParent(p string, create bool) (dir, error) {
	top, err := os.Open("/")
	if err != nil {
		return dir{}, err
	}
	d, parts := dir{top}, strings.Split(p[1:], "/")
	for i, name := range parts {
		st, err := d.stat(name)
		switch {
		case err == nil && modeOf(&st).Type() == fs.ModeSymlink:
			err = fmt.Errorf("%q is a symbolic link: name the real path in spec.checkpoints", d.path(name))
		case i == len(parts)-1:
			return d, nil
		case create && errors.Is(err, fs.ErrNotExist):
			err = errors.Join(d.failed("creating", name, unix.Mkdirat(d.fd(), name, 0o755)), flush(d.File))
		}
		parent := d
		if err == nil {
			d, err = parent.sub(name)
		}
		parent.Close()
		if err != nil {
			return dir{}, err
		}
	}
	return d, nil
}

func modeOf(st *unix.Stat_t) fs.FileMode {
	mode := fs.FileMode(st.Mode).Perm()
	switch st.Mode & unix.S_IFMT {
	case unix.S_IFREG:
	case unix.S_IFDIR:
		mode |= fs.ModeDir
	case unix.S_IFLNK:
		mode |= fs.ModeSymlink
	default:
		mode |= fs.ModeIrregular
	}
	for _, bit := range specialBits {
		if int64(st.Mode)&bit.unix != 0 {
			mode |= bit.mode
		}
	}
	return mode
}

var specialBits = []struct {
	mode fs.FileMode
	unix int64
}{{fs.ModeSetuid, unix.S_ISUID}, {fs.ModeSetgid, unix.S_ISGID}, {fs.ModeSticky, unix.S_ISVTX}}
