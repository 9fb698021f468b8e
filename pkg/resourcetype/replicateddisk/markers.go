package replicateddisk

import (
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/outside"
)

// Names of the markers in Goal.StateDir.
const (
	// failed says that the backing device has failed while the peer went on, so its metadata cannot be trusted.
	failed = "disk-failed"
	// formatting says that the first promotion has begun on a blank device and has not finished.
	formatting = "formatting"
	// discarded holds a random text that changes with each discard, and with it every DataID.
	discarded = "discarded"
	// stamped holds the result of lastStamp.
	stamped = "stamp"
	// superseded holds the id of a copy whose promotion was refused in favour of the peer's.
	superseded = "superseded"
	// verified holds the verification.
	verified = "verification"
	// verifyAfter holds the Unix time after which a verification must begin.
	verifyAfter = "verify-after"
	// interrupted says that the copy was a connected replica when its host or its disk failed.
	interrupted = "interrupted"
	// serial holds the last serial number that this host wrote to the device, in decimal.
	serial = "serial"
	// rolledBack says that the device has returned to an earlier serial number.
	rolledBack = "rolled-back"
	// restored says that such a copy was promoted by force, and has not had a replica since.
	restored = "restored"
	// wiping holds the fingerprint that the device has once it is wiped, from before the wipe until it has new metadata.
	wiping = "wiping"
)

// marker is the path of a fact that survives a power cut.
type marker string

func (d *disk) marker(name string) marker { return marker(filepath.Join(d.goal.StateDir, name)) }

// read returns the marker's text, and whether it is set. After an error that is unknown: most markers are the only sign
// that a copy is damaged, so one that cannot be read must not count as absent.
func (m marker) read() (text string, set bool, err error) {
	raw, err := outside.ReadFile(string(m))
	if errors.Is(err, fs.ErrNotExist) {
		return "", false, nil
	}
	return string(raw), err == nil, err
}

func (m marker) isSet() (bool, error) {
	_, set, err := m.read()
	return set, err
}

func (m marker) text() (string, error) {
	text, _, err := m.read()
	return text, err
}

func (m marker) set(text string) error { return durable.Replace(string(m), []byte(text), 0o600) }

func (m marker) clear() error {
	if set, err := m.isSet(); err != nil || !set {
		return err
	}
	if err := outside.Remove(string(m)); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(string(m)))
}

// markerFormat is the version of the markers that hold JSON.
const markerFormat = 1

// load returns the value in a marker, or the zero value if it has none that can be decoded.
func load[T comparable](m marker) (T, error) {
	var value, zero T
	text, err := m.text()
	if err != nil || fileformat.Unmarshal([]byte(text), markerFormat, &value) != nil {
		return zero, err
	}
	return value, nil
}

func store[T comparable](m marker, value T) error {
	if stored, err := load[T](m); err == nil && stored == value {
		return nil
	}
	raw, err := fileformat.Marshal(markerFormat, value)
	if err != nil {
		return err
	}
	return m.set(string(raw))
}
