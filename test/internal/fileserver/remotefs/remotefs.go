// Package remotefs makes file system calls in the emulated guest on behalf of a test outside it. It uses only the standard library and
// x/sys, so that the guest loads the program quickly.
package remotefs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// Port is where the program in the guest listens.
const Port = "7000"

// Request holds the arguments of every call.
type Request struct {
	Command []string
	Path    string
	Offset  int64
	Data    []byte
}

// FS is the net/rpc service. It identifies open files by their paths.
type FS struct{ open sync.Map }

// Run runs Command and returns its standard output.
func (*FS) Run(r Request, output *string) error {
	var problems strings.Builder
	cmd := exec.Command(r.Command[0], r.Command[1:]...)
	cmd.Stderr = &problems
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("%v: %w: %s", r.Command, err, problems.String())
	}
	*output = string(out)
	return nil
}

// Put creates the file Path with Data, syncs it and closes it.
func (*FS) Put(r Request, _ *struct{}) error {
	f, err := os.Create(r.Path)
	if err != nil {
		return err
	}
	return errors.Join(writeAndSync(f, r), f.Close())
}

// Open opens or creates the file Path, and keeps it open.
func (fs *FS) Open(r Request, _ *struct{}) error {
	f, err := os.OpenFile(r.Path, os.O_RDWR|os.O_CREATE, 0o666)
	if err == nil {
		fs.open.Store(r.Path, f)
	}
	return err
}

// Write writes Data at Offset of an open file, and syncs it.
func (fs *FS) Write(r Request, _ *struct{}) error {
	f, err := fs.file(r.Path)
	if err != nil {
		return err
	}
	return writeAndSync(f, r)
}

// TryLock tries to lock all of an open file for writing. granted is false if another owner holds a lock.
func (fs *FS) TryLock(r Request, granted *bool) error {
	err := fs.setLock(r.Path, unix.F_WRLCK)
	*granted = err == nil
	if errors.Is(err, unix.EAGAIN) {
		return nil
	}
	return err
}

// Unlock releases the lock of an open file.
func (fs *FS) Unlock(r Request, _ *struct{}) error { return fs.setLock(r.Path, unix.F_UNLCK) }

func (fs *FS) setLock(path string, kind int16) error {
	f, err := fs.file(path)
	if err != nil {
		return err
	}
	return unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: kind})
}

func (fs *FS) file(path string) (*os.File, error) {
	f, ok := fs.open.Load(path)
	if !ok {
		return nil, fmt.Errorf("%s is not open", path)
	}
	return f.(*os.File), nil
}

func writeAndSync(f *os.File, r Request) error {
	if _, err := f.WriteAt(r.Data, r.Offset); err != nil {
		return err
	}
	return f.Sync()
}
