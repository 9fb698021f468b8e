package standalone

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/internal/fileformat"
)

const archiveFormat = 1

// archive is the content of a full backup. It is stored with gzip, whose checksum reveals damage.
type archive struct {
	// Cluster is a file of package backup.
	Cluster string `json:"cluster"`
	// Objects are of savedKinds.
	Objects []unstructured.Unstructured `json:"objects"`
}

// fullBackup is a decoded archive.
type fullBackup struct {
	*backup.File
	others []unstructured.Unstructured
}

func (a archive) encode() ([]byte, error) {
	raw, err := fileformat.Marshal(archiveFormat, a)
	if err != nil {
		return nil, err
	}
	if len(raw) > backup.MaxSize {
		return nil, errTooLarge
	}
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err = w.Write(raw)
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

var errTooLarge = fmt.Errorf("the content exceeds the limit of %d MiB", backup.MaxSize>>20)

func readFullBackup(path string) (*fullBackup, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s is not a regular file", path)
	case info.Size() > backup.MaxSize:
		return nil, fmt.Errorf("%s: %w", path, errTooLarge)
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	full, err := decodeFullBackup(raw)
	if err != nil {
		return nil, fmt.Errorf("%s is not a usable backup: %w", path, err)
	}
	return full, nil
}

// decodeFullBackup also accepts a file of `quorate backup`, which has Quorate's own objects only.
func decodeFullBackup(raw []byte) (*fullBackup, error) {
	content, err := unpack(raw)
	if err != nil {
		return nil, err
	}
	file, err := backup.Read(bytes.NewBufferString(content.Cluster))
	if err != nil {
		return nil, err
	}
	if address := resourceOf(file, objects.AddressResource); address == nil || address.Spec.IPAddress == nil {
		return nil, errors.New("it is not from a standalone cluster: use `kubectl quorate restore`")
	}
	return &fullBackup{File: file, others: content.Objects}, nil
}

func unpack(raw []byte) (content archive, err error) {
	if compressed := bytes.HasPrefix(raw, []byte{0x1f, 0x8b}); !compressed {
		return archive{Cluster: string(raw)}, nil
	}
	r, err := gzip.NewReader(bytes.NewReader(raw))
	if err == nil {
		raw, err = io.ReadAll(io.LimitReader(r, backup.MaxSize+1))
	}
	if err != nil {
		return content, fmt.Errorf("it is damaged or incomplete, so use another copy: %w", err)
	}
	if len(raw) > backup.MaxSize {
		return content, errTooLarge
	}
	err = fileformat.Unmarshal(raw, archiveFormat, &content)
	return content, err
}
