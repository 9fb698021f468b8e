package datadir

import (
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

// The sample lists the directories that record a path.
func TestFrozenRecords(t *testing.T) {
	used := newRoot(t)
	must(t, used.Record("shop/data"))
	var written []byte
	must(t, fs.WalkDir(os.DirFS(used.Dir.Name()), ".", func(path string, _ fs.DirEntry, err error) error {
		written = append(written, path+"\n"...)
		return err
	}))
	write := func() ([]byte, error) { return written, nil }
	frozen.Each(t, "disk/path-records.list", write, func(t *testing.T, s frozen.Sample) {
		r := newRoot(t)
		for path := range strings.FieldsSeq(string(s.Bytes)) {
			must(t, os.MkdirAll(r.absolute(path), 0o700))
		}
		must(t, os.Mkdir(r.absolute("shop"), 0o700))
		if err := use(r, "shop/data"); !IsLost(err) {
			t.Errorf("using the recorded path: got %v, want a LostError", err)
		}
		must(t, use(r, "shop/other"))
		frozen.WantContent(t, s.Bytes, written)
	})
}
