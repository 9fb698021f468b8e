package kept

import (
	"errors"
	"os"
	"testing"
)

func (h host) open(name string, flag int) *os.File {
	h.t.Helper()
	file, err := os.OpenFile(h.top+"/"+name, flag, 0)
	h.must(err)
	h.t.Cleanup(func() { file.Close() })
	return file
}

func TestCheckUnused(t *testing.T) {
	for name, tc := range map[string]struct {
		// before and during run while a reader has the directory open: before the check, and in its first pause.
		before, during func(h host, reader *os.File)
		want           error
		pauses         int
	}{
		"a reader that finishes": {during: func(_ host, reader *os.File) { reader.Close() }, pauses: 1},
		"a reader that stays":    {want: ErrInUse, pauses: readerScans},
		"a writer":               {before: func(h host, _ *os.File) { h.open("data/f", os.O_WRONLY) }, want: ErrInUse},
		"a working directory":    {before: func(h host, _ *os.File) { h.t.Chdir(h.top + "/data") }, want: ErrInUse},
		"a writer that arrives during the pause": {
			during: func(h host, reader *os.File) {
				h.open("data/f", os.O_RDWR)
				reader.Close()
			},
			want: ErrInUse, pauses: 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			h.sh("mkdir data; touch data/f")
			reader := h.open("data", os.O_RDONLY)
			if tc.before != nil {
				tc.before(h, reader)
			}
			pauses := 0
			err := checkUnused([]string{h.top + "/data"}, func() {
				if pauses++; pauses == 1 && tc.during != nil {
					tc.during(h, reader)
				}
			})
			if !errors.Is(err, tc.want) || pauses != tc.pauses {
				t.Errorf("got %v after %d pauses, want %v after %d", err, pauses, tc.want, tc.pauses)
			}
		})
	}
}
