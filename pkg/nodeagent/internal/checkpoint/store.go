package checkpoint

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/archive"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// DirName is the directory, in the state directory, that holds the replicas and the backups.
const DirName = "checkpoints"

const (
	// format is the version of replica files and of messages.
	format       = 1
	saveSuffix   = ".save"
	acceptSuffix = ".accept"
	backupDir    = "backups"
)

// pack encodes a replica or a message: a line of JSON, followed by the content.
func pack[T any](header T, data []byte) ([]byte, error) {
	line, err := fileformat.Marshal(format, header)
	return slices.Concat(line, []byte("\n"), data), err
}

// unpack returns nil data if there is no content.
func unpack[T any](raw []byte) (header T, data []byte, err error) {
	line, data, _ := bytes.Cut(raw, []byte("\n"))
	if len(data) == 0 {
		data = nil
	}
	err = fileformat.Unmarshal(line, format, &header)
	return header, data, err
}

// replicaFile is the path of a replica. It implements protocol.Disk.
type replicaFile string

func (f replicaFile) read() (protocol.Replica, []byte, error) {
	raw, err := os.ReadFile(string(f))
	if err != nil {
		return protocol.Replica{}, nil, err
	}
	r, data, err := unpack[protocol.Replica](raw)
	if err == nil && archive.Digest(data) != r.Head.Digest {
		err = errors.New("the content does not match its checksum")
	}
	if err != nil {
		return protocol.Replica{}, nil, fmt.Errorf("reading %s: %w", f, err)
	}
	return r, data, nil
}

// Data returns the stored content.
func (f replicaFile) Data() ([]byte, error) {
	_, data, err := f.read()
	return data, err
}

// Store replaces the file.
func (f replicaFile) Store(r protocol.Replica, data []byte) (err error) {
	if data == nil {
		if data, err = f.Data(); err != nil {
			return err
		}
	}
	if archive.Digest(data) != r.Head.Digest {
		return fmt.Errorf("writing %s: the content does not match its checksum", f)
	}
	raw, err := pack(r, data)
	if err != nil {
		return err
	}
	return writePrivate(string(f), raw)
}

// writePrivate durably writes a file that only root can read, with its directories.
func writePrivate(file string, raw []byte) error {
	if err := durable.MakeDir(filepath.Dir(file)); err != nil {
		return err
	}
	return state.WriteFileSync(file, raw)
}

// backupKind says what a backup holds.
type backupKind string

const (
	// backupLocal holds files of the host that a restore has replaced. They may exist nowhere else, so the agent never deletes it.
	backupLocal backupKind = "local"
	// backupSaved holds a save that the host's newer files have replaced. The agent keeps the last maxSavedBackups.
	backupSaved backupKind = "saved"
)

const maxSavedBackups = 5

// backUp keeps an encoded archive, unless an equal backup exists, and returns its path.
func backUp(dir string, id resourcetype.Identity, kind backupKind, data []byte) (string, error) {
	dir = filepath.Join(dir, backupDir, id.Namespace+"_"+id.Name)
	ending := "-" + archive.Digest(data)[:16] + ".tar"
	pattern := filepath.Join(dir, string(kind)+"-*")
	if equal, _ := filepath.Glob(pattern + ending); len(equal) > 0 {
		return equal[0], nil
	}
	file := filepath.Join(dir, string(kind)+time.Now().UTC().Format("-20060102T150405.000Z")+ending)
	if err := writePrivate(file, data); err != nil {
		return "", err
	}
	if all, _ := filepath.Glob(pattern); kind == backupSaved && len(all) > maxSavedBackups {
		_ = os.Remove(all[0]) // one more backup does no harm
	}
	return file, nil
}
