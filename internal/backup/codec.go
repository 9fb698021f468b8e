package backup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"regexp"
	"slices"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/version"
)

const (
	kind   = "QuorateBackup"
	format = 1
	// MaxSize limits a backup in bytes.
	MaxSize = 256 << 20
)

var (
	// ErrTruncated is returned for a file that ends too early.
	ErrTruncated = errors.New("the backup is truncated: copy it again, or use another one")
	// ErrNotBackup is returned for a file of another kind.
	ErrNotBackup = errors.New("not a backup made by kubectl quorate backup or quorate-agent backup; apply manifests with kubectl apply")
	// ErrNewer is returned for a backup that this version cannot restore in full.
	ErrNewer = errors.New("the backup is from a newer version of Quorate")

	clusterID = regexp.MustCompile(`^[0-9a-f]{16}$`)
	identity  = regexp.MustCompile(`^[0-9A-Za-z][-0-9A-Za-z]{0,63}$`)
)

// Encode returns the file as indented JSON, in which all control characters are escaped. It refuses what Read would refuse.
func (f *File) Encode() ([]byte, error) {
	if err := f.check(); err != nil {
		return nil, err
	}
	raw, err := fileformat.Marshal(format, f)
	if err != nil {
		return nil, fmt.Errorf("encoding the backup: %w", err)
	}
	var out bytes.Buffer
	if err := json.Indent(&out, raw, "", " "); err != nil {
		return nil, fmt.Errorf("encoding the backup: %w", err)
	}
	if out.WriteByte('\n'); out.Len() > MaxSize {
		return nil, fmt.Errorf("the backup would exceed the limit of %d MiB", MaxSize>>20)
	}
	return out.Bytes(), nil
}

// Read decodes and checks a backup. It accepts UTF-8, and UTF-16 with a byte order mark as PowerShell writes it.
func Read(from io.Reader) (*File, error) {
	raw, err := io.ReadAll(io.LimitReader(transform.NewReader(from, unicode.BOMOverride(transform.Nop)), MaxSize+1))
	switch {
	case err != nil:
		return nil, err
	case len(raw) > MaxSize:
		return nil, fmt.Errorf("the file exceeds the limit of %d MiB for a backup", MaxSize>>20)
	case len(bytes.TrimSpace(raw)) == 0:
		return nil, fmt.Errorf("%w (it is empty)", ErrTruncated)
	}
	if err := checkHeader(raw); err != nil {
		return nil, err
	}
	f := &File{}
	if err := fileformat.Unmarshal(raw, format, f); err != nil {
		return nil, fmt.Errorf("the backup is damaged: %w", err)
	}
	if err := f.check(); err != nil {
		return nil, err
	}
	if err := f.checkComplete(raw); err != nil {
		return nil, err
	}
	return f, nil
}

// checkComplete returns an error if decoding has dropped a field. A strict decoder would not see it in a spec, which decodes itself.
func (f *File) checkComplete(raw []byte) error {
	again, err := fileformat.Marshal(format, f)
	var given, kept any
	if err = errors.Join(err, json.Unmarshal(raw, &given), json.Unmarshal(again, &kept)); err != nil {
		return fmt.Errorf("the backup is damaged: %w", err)
	}
	if path := dropped(given, kept); path != "" {
		return fmt.Errorf("%w, or was edited: this version does not know the field %q; use version %.64q", ErrNewer, path, f.Version)
	}
	return nil
}

// dropped returns the path of a value that the JSON document given has and kept lacks, or "". Empty values do not count.
func dropped(given, kept any) string {
	switch given := given.(type) {
	case map[string]any:
		members, _ := kept.(map[string]any)
		for _, key := range slices.Sorted(maps.Keys(given)) {
			value := given[key]
			if path := dropped(value, members[key]); path != "" {
				return "." + key + path
			}
			if _, found := members[key]; !found && !empty(value) {
				return "." + key
			}
		}
	case []any:
		items, _ := kept.([]any)
		for i := range min(len(given), len(items)) {
			if path := dropped(given[i], items[i]); path != "" {
				return fmt.Sprintf("[%d]%s", i, path)
			}
		}
	}
	return ""
}

func empty(value any) bool {
	v := reflect.ValueOf(value)
	return !v.IsValid() || v.IsZero() || (v.Kind() == reflect.Map || v.Kind() == reflect.Slice) && v.Len() == 0
}

// checkHeader tells a truncated file, a file of another kind and a newer backup apart.
func checkHeader(raw []byte) error {
	var head struct {
		Kind    string `json:"kind"`
		Format  int    `json:"format"`
		Version string `json:"version"`
		Cluster struct {
			Status struct {
				FunctionalLevel int32 `json:"functionalLevel"`
			} `json:"status"`
		} `json:"cluster"`
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	err := decoder.Decode(&head)
	switch level := head.Cluster.Status.FunctionalLevel; {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return ErrTruncated
	case head.Kind != kind && (err == nil || !bytes.Contains(raw, []byte(`"`+kind+`"`))):
		return ErrNotBackup
	case head.Format > format || level > version.Level:
		return fmt.Errorf("%w: %.64q wrote format %d at functional level %d, and this version reads up to format %d and level %d; use that version",
			ErrNewer, head.Version, head.Format, level, format, version.Level)
	case err != nil:
		return fmt.Errorf("the backup is damaged: %w", err)
	case len(bytes.TrimSpace(raw[decoder.InputOffset():])) > 0:
		return fmt.Errorf("the backup is damaged: it has more data after byte %d", decoder.InputOffset())
	}
	return nil
}

// check verifies what a restore relies on: every object has a name of its own, and every identity belongs to one object.
func (f *File) check() error {
	if f.Cluster == nil || !clusterID.MatchString(f.Cluster.Status.ClusterID) {
		return errors.New("the Cluster has no id: a backup needs a cluster that has formed")
	}
	if f.Quorum != nil && f.Quorum.Name != f.Cluster.Name {
		return fmt.Errorf("the QuorumConfig %q does not belong to Cluster %q", f.Quorum.Name, f.Cluster.Name)
	}
	seen := map[string]bool{}
	return errors.Join(
		checkAll("Node", f.Nodes, seen, func(n *v1alpha1.Node) (string, bool) {
			ok := n.Spec.ClusterName == f.Cluster.Name && n.Status.ID >= 0 && n.Status.ID <= int32(model.MaxNodeID)
			if n.Status.ID == 0 {
				return "name " + n.Name, ok
			}
			return fmt.Sprint("id ", n.Status.ID), ok
		}),
		checkAll("ResourceGroup", f.Groups, seen, func(g *v1alpha1.ResourceGroup) (string, bool) {
			return string(g.UID), identity.MatchString(string(g.UID)) && g.Spec.ClusterName == f.Cluster.Name && g.Spec.DecodeError == ""
		}),
		checkAll("Resource", f.Resources, seen, func(r *v1alpha1.Resource) (string, bool) {
			return string(r.UID), identity.MatchString(string(r.UID)) && r.Spec.DecodeError == ""
		}),
	)
}

func checkAll[T any, P interface {
	*T
	metav1.Object
}](kind string, objects []P, seen map[string]bool, identify func(P) (id string, valid bool)) error {
	for i, o := range objects {
		if o == nil || o.GetName() == "" {
			return fmt.Errorf("%s number %d of the backup has no name", kind, i+1)
		}
		id, valid := identify(o)
		name := kind + " " + Name(o)
		switch {
		case !valid:
			return fmt.Errorf("%s of the backup has an invalid identity or spec, or belongs to another Cluster", name)
		case seen[name] || seen[id]:
			return fmt.Errorf("%s of the backup repeats the name or identity of another object", name)
		}
		seen[name], seen[id] = true, true
	}
	return nil
}

// Name returns NAMESPACE/NAME, or only the name if the object has no namespace.
func Name(o metav1.Object) string {
	if o.GetNamespace() == "" {
		return o.GetName()
	}
	return o.GetNamespace() + "/" + o.GetName()
}
