package state

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// DiskFile is one file of the state directory that is read and replaced as a whole. It implements journal.Disk.
type DiskFile string

// Path returns the file's path.
func (f DiskFile) Path() string { return string(f) }

// Read returns the file's content.
func (f DiskFile) Read() ([]byte, error) { return os.ReadFile(f.Path()) }

// Write replaces the file durably. It gives up after JournalWriteTimeout.
func (f DiskFile) Write(raw []byte) error {
	return within(JournalWriteTimeout, WriteFileSync)(f.Path(), raw)
}

// KeepCopy hard-links the file to its own name plus suffix, replacing an older copy.
func (f DiskFile) KeepCopy(suffix string) error {
	aside := f.Path() + suffix
	return errors.Join(removeIfExists(aside), os.Link(f.Path(), aside))
}

// Background runs write on a new goroutine.
func (DiskFile) Background(write func()) { go write() }

// ProbedFile is a DiskFile whose background writes wait until Probed is closed. An agent that starts on a hung disk must not begin
// one, because it could not exit again.
type ProbedFile struct {
	DiskFile
	Probed <-chan struct{}
}

// Background runs write on a new goroutine once the disk has answered a probe.
func (f ProbedFile) Background(write func()) {
	go func() {
		<-f.Probed
		write()
	}()
}

func removeIfExists(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing the previous copy: %w", err)
	}
	return nil
}
