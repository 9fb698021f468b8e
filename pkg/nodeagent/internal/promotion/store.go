package promotion

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/reservedfile"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/promotion/roles"
	"github.com/quorate/quorate/pkg/runstate"
)

// DirName is the directory, in the state directory and in the run directory, with one entry for each promotable resource.
const DirName = runstate.InstancesDir

const (
	// format is the version of the files and of the messages.
	format     = 1
	recordName = "record.json"
	specName   = "spec.json"
)

// diskTimeout is how long a node waits for its disk before it keeps another node's record in memory instead.
const diskTimeout = time.Second

// recordFile is this node's replica of a replication record. It implements protocol.Disk.
//
// A replica's failing disk must not keep the primary from going on without it. So the file has reserved space, and a record that
// cannot be written there is kept in the run directory.
type recordFile struct {
	path, fallback string
	data           []byte
	// writing is the write to path that has not been waited for; nil if there is none.
	writing *pendingWrite
}

type pendingWrite struct {
	replica protocol.Replica
	done    chan error
}

type storedRecord struct {
	Replica protocol.Replica `json:"replica"`
	Record  json.RawMessage  `json:"record"`
}

// load returns the newer of the stored replicas, which is empty if there is none. It sets damaged files aside, and reports them.
func (f *recordFile) load() (newest protocol.Replica, damage error) {
	for _, path := range []string{f.path, f.fallback} {
		var stored storedRecord
		err := readFile(path, &stored)
		if err == nil && roles.Digest(stored.Record) != stored.Replica.Head.Digest {
			err = fmt.Errorf("reading %s: the record does not match its checksum", path)
		}
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			damage = errors.Join(damage, err, os.Rename(path, path+".unreadable"))
		case stored.Replica.Head.Version.Compare(newest.Head.Version) > 0:
			newest, f.data = stored.Replica, stored.Record
			newest.Volatile = path == f.fallback
		}
	}
	return newest, damage
}

// Data returns the stored record.
func (f *recordFile) Data() ([]byte, error) { return f.data, nil }

// Store replaces the record. The node's own records must reach the disk.
func (f *recordFile) Store(r protocol.Replica, data []byte) error {
	if data == nil {
		data = f.data
	}
	if roles.Digest(data) != r.Head.Digest {
		return fmt.Errorf("writing %s: the record does not match its checksum", f.path)
	}
	stored := storedRecord{Replica: r, Record: data}
	err := f.write(stored)
	if err != nil && (r.Local || writeFile(f.fallback, stored) != nil) {
		return err
	}
	if f.data = data; err != nil {
		return fmt.Errorf("%w: %w", protocol.ErrVolatile, err)
	}
	return nil
}

var errSlowDisk = errors.New("the state directory does not respond")

// write stores the record durably. Only one write is under way at a time.
func (f *recordFile) write(stored storedRecord) error {
	if before := f.writing; before != nil {
		if len(before.done) == 0 && !stored.Replica.Local {
			return errSlowDisk
		}
		if f.writing = nil; <-before.done == nil && before.replica == stored.Replica {
			return nil
		}
	}
	w := &pendingWrite{replica: stored.Replica, done: make(chan error, 1)}
	go func() { w.done <- writeFile(f.path, stored) }()
	var limit <-chan time.Time
	if !stored.Replica.Local {
		limit = time.After(diskTimeout)
	}
	select {
	case err := <-w.done:
		return err
	case <-limit:
		f.writing = w
		return errSlowDisk
	}
}

func readFile[T any](path string, v *T) error {
	raw, err := reservedfile.Read(path)
	if err == nil {
		err = fileformat.Unmarshal(raw, format, v)
	}
	if err != nil {
		return fmt.Errorf("reading %s: %w", path, err)
	}
	return nil
}

func writeFile[T any](path string, v T) error {
	raw, err := fileformat.Marshal(format, v)
	if err == nil {
		err = durable.MakeDir(filepath.Dir(path))
	}
	if err == nil {
		err = reservedfile.WriteSync(path, raw)
	}
	if err != nil {
		return fmt.Errorf("writing %s: %w", path, err)
	}
	return nil
}

// storedUIDs lists the resources that have an entry in dir.
func storedUIDs(dir string) []string {
	entries, _ := os.ReadDir(dir) // the first write creates it
	var uids []string
	for _, entry := range entries {
		if checkpoint.ValidUID(entry.Name()) {
			uids = append(uids, entry.Name())
		}
	}
	return uids
}
