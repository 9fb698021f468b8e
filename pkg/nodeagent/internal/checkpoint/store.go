package checkpoint

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/archive"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// DirName is the directory, in the state directory, that holds the replicas and what was set aside.
const DirName = "checkpoints"

const (
	// format is the version of replica files and of messages.
	format       = 1
	saveSuffix   = ".save"
	acceptSuffix = ".accept"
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
