package replicateddisk

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/durable"
)

// Names of the markers in Goal.StateDir.
const (
	// failed says that the backing device has failed while the peer went on, so its metadata cannot be trusted.
	failed = "disk-failed"
	// formatting says that the first promotion has begun on a blank device and has not finished.
	formatting = "formatting"
	// discarded holds a random text that changes with each discard, and with it every DataID.
	discarded = "discarded"
)

// marker is the path of a fact that survives a power cut.
type marker string

func (d *disk) marker(name string) marker { return marker(filepath.Join(d.goal.StateDir, name)) }

func (m marker) isSet() bool {
	_, err := os.Stat(string(m))
	return err == nil
}

func (m marker) text() string {
	raw, _ := os.ReadFile(string(m))
	return string(raw)
}

func (m marker) set(text string) error {
	file, err := os.OpenFile(string(m), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = file.WriteString(text)
	return errors.Join(err, file.Sync(), file.Close(), durable.SyncDir(filepath.Dir(string(m))))
}

func (m marker) clear() error {
	if !m.isSet() {
		return nil
	}
	if err := os.Remove(string(m)); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(string(m)))
}
