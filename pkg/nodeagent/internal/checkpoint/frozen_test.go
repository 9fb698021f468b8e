package checkpoint

import (
	"bytes"
	"io/fs"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/archive"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
)

func frozenHeader[T any](t *testing.T, name string, adjust ...func(*T)) {
	frozen.Format(t, name, func(v *T) ([]byte, error) { return pack(*v, nil) }, func(raw []byte) (*T, error) {
		v, _, err := unpack[T](raw)
		return &v, err
	}, adjust...)
}

func TestFrozenCheckpoints(t *testing.T) {
	frozenHeader[protocol.Replica](t, "state/checkpoint-header.json")
	frozenHeader(t, "wire/checkpoint-header.json", func(m *protocol.Message) { m.Kind = protocol.Reply })
	frozen.Format(t, "state/checkpoint-content.tar", (*archive.Archive).Encode, archive.Decode, func(a *archive.Archive) {
		a.Roots = []string{"/etc/app", "/etc/absent"}
		a.Entries[0].Path, a.Entries[0].Mode = "/etc/app", 0o750|fs.ModeSetgid
		a.Entries[0].ACLs = [2]archive.ACL{{{Tag: 2, Rights: 6, ID: 33, Name: "www-data"}}, {{Tag: 1, Rights: 7}}}
	})
	frozen.Format(t, "state/checkpoint-tree.tar", (*archive.Archive).Encode, archive.Decode, func(a *archive.Archive) {
		owner := a.Entries[0].Owner
		a.Roots = []string{"/etc/app"}
		a.Entries = []archive.Entry{
			{Path: "/etc/app", Mode: fs.ModeDir | fs.ModeSticky | 0o770, Owner: owner},
			{Path: "/etc/app/café", Mode: fs.ModeSetuid | 0o700, Owner: owner, Data: []byte("content")},
			{Path: "/etc/app/link", Mode: fs.ModeSymlink | 0o777, Data: []byte("café")},
		}
	})
}

func TestFrozenWorkingVersion(t *testing.T) {
	frozenHeader(t, "wire/checkpoint-working.json", func(h *workingHeader) { h.Kind = workingKind })
}

func FuzzUnpack(f *testing.F) {
	f.Add([]byte(`{"format":1,"kind":"push"}` + "\ncontent"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if _, data, err := unpack[protocol.Message](raw); err == nil && !bytes.HasSuffix(raw, data) {
			t.Errorf("the content %q is not the end of %q", data, raw)
		}
	})
}
