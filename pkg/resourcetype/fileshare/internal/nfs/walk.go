package nfs

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// maxDepth bounds the descriptors that a walk holds open.
const maxDepth = 256

// visitor visits a tree without following links or leaving the file system. An error ends the walk.
type visitor struct {
	directory func(dir *os.File) error
	// file may be nil.
	file func(dir *os.File, name string) error
}

func (v visitor) walk(ctx context.Context, dir *os.File, depth int) error {
	if err := errors.Join(ctx.Err(), v.directory(dir)); err != nil || depth == 0 {
		return err
	}
	for {
		entries, err := dir.ReadDir(1024)
		for _, e := range entries {
			if err := v.visit(ctx, dir, e, depth); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) || errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}
}

func (v visitor) visit(ctx context.Context, dir *os.File, e fs.DirEntry, depth int) error {
	if e.Type().IsRegular() && v.file != nil {
		if err := ctx.Err(); err != nil {
			return err // an open directory would delay the unmount of a move
		}
		return v.file(dir, e.Name())
	}
	if !e.IsDir() {
		return nil
	}
	path := dir.Name() + "/" + e.Name()
	how := unix.OpenHow{Flags: unix.O_RDONLY | unix.O_DIRECTORY | unix.O_NOFOLLOW | unix.O_CLOEXEC, Resolve: unix.RESOLVE_NO_XDEV}
	fd, err := unix.Openat2(int(dir.Fd()), e.Name(), &how)
	if vanished(err) || errors.Is(err, unix.EXDEV) {
		return nil
	}
	if err != nil {
		return &fs.PathError{Op: "open", Path: path, Err: err}
	}
	child := os.NewFile(uintptr(fd), path)
	return errors.Join(v.walk(ctx, child, depth-1), child.Close())
}

// vanished reports whether an error means that a client has removed or replaced a file.
func vanished(err error) bool {
	return errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ENOTDIR) || errors.Is(err, unix.ELOOP)
}
