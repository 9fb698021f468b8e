package replicateddisk

import (
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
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

func (m marker) set(text string) error { return durable.Replace(string(m), []byte(text), 0o600) }

func (m marker) clear() error {
	if !m.isSet() {
		return nil
	}
	if err := os.Remove(string(m)); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(string(m)))
}

// markerFormat is the version of the markers that hold JSON.
const markerFormat = 1

// load returns the value in a marker, or the zero value if it has none that can be read.
func load[T comparable](m marker) T {
	var value, zero T
	if fileformat.Unmarshal([]byte(m.text()), markerFormat, &value) != nil {
		return zero
	}
	return value
}

func store[T comparable](m marker, value T) error {
	if load[T](m) == value {
		return nil
	}
	raw, err := fileformat.Marshal(markerFormat, value)
	if err != nil {
		return err
	}
	return m.set(string(raw))
}
