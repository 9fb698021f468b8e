package backup

import (
	"bytes"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenBackup(t *testing.T) {
	frozen.Each(t, "cli/backup.json", func() ([]byte, error) { return []byte(encoded(t)), nil }, func(t *testing.T, s frozen.Sample) {
		f, err := Read(bytes.NewReader(s.Bytes))
		if err != nil {
			t.Fatal(err)
		}
		frozen.WantValues(t, s, f)
	})
}
