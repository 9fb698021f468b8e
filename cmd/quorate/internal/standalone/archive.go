package standalone

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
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
	for i, o := range content.Objects {
		if o.GetName() == "" || !slices.Contains(savedKinds, o.GroupVersionKind()) {
			return nil, fmt.Errorf("objects[%d] has no name or an unexpected kind: %q %q", i, o.GetKind(), o.GetName())
		}
	}
	return &fullBackup{File: file, others: content.Objects}, nil
}

// unpack reads either kind of backup, whether or not its owner has compressed or decompressed it.
func unpack(raw []byte) (content archive, err error) {
	if raw, err = decompress(raw); err != nil {
		return content, fmt.Errorf("it is damaged or incomplete, so use another copy: %w", err)
	}
	if len(raw) > backup.MaxSize {
		return content, errTooLarge
	}
	if raw, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), raw); err != nil {
		return content, err
	}
	var header struct{ Objects json.RawMessage }
	if isArchive := json.Unmarshal(raw, &header) == nil && header.Objects != nil; !isArchive {
		return archive{Cluster: string(raw)}, nil
	}
	err = fileformat.Unmarshal(raw, archiveFormat, &content)
	return content, err
}

func decompress(raw []byte) ([]byte, error) {
	if compressed := bytes.HasPrefix(raw, []byte{0x1f, 0x8b}); !compressed {
		return raw, nil
	}
	r, err := gzip.NewReader(bytes.NewReader(raw))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(r, backup.MaxSize+1))
}
