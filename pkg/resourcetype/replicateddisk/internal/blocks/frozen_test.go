package blocks

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

// Two hosts compare these sums to verify their copies.
func TestFrozenSums(t *testing.T) {
	device := filepath.Join(t.TempDir(), "device")
	if err := os.WriteFile(device, bytes.Repeat([]byte("abc"), 4096), 0o600); err != nil {
		t.Fatal(err)
	}
	sums, err := Sums(t.Context(), device, Range{Offset: 4096, Length: 8192})
	if err != nil {
		t.Fatal(err)
	}
	frozen.Unchanged(t, "wire/drbd-sums.json", sums)
}
