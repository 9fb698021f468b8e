package postgresql

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"slices"
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/wal"
)

// walWithRecords returns a log of one page that holds count records, and the end of each.
func walWithRecords(t *testing.T, count int) (*walFiles, []timeline.LSN) {
	t.Helper()
	const segmentSize, pageHeader, recordSize = 1 << 20, 40, 104
	order := binary.NativeEndian

	page := make([]byte, wal.PageSize)
	order.PutUint64(page[8:], segmentSize)

	var (
		ends     []timeline.LSN
		previous uint64
	)
	for offset := pageHeader; len(ends) < count; offset += recordSize {
		record := page[offset:][:recordSize]
		order.PutUint32(record, recordSize)
		order.PutUint64(record[8:], previous)
		order.PutUint32(record[20:], crc32.Checksum(slices.Concat(record[24:], record[:20]), crc32.MakeTable(crc32.Castagnoli)))

		previous = uint64(segmentSize + offset)
		ends = append(ends, timeline.LSN(previous+recordSize))
	}

	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	w := &walFiles{root: root, history: timeline.History{Timeline: 1}, segmentSize: segmentSize}
	t.Cleanup(w.close)

	if err := root.WriteFile(w.history.SegmentAt(segmentSize, segmentSize), page, 0o600); err != nil {
		t.Fatal(err)
	}
	return w, ends
}

func TestLogContinuesAfterAFork(t *testing.T) {
	w, ends := walWithRecords(t, 3)

	for name, c := range map[string]struct {
		fork timeline.LSN
		want bool
	}{
		"between two records":    {ends[1], true},
		"inside the last record": {ends[1] + 48, true},
		"at the end":             {ends[2], false},
		"beyond the end":         {ends[2] + 48, false},
	} {
		if got := w.continuesAfter(c.fork, 0); got != c.want {
			t.Errorf("with a fork %s: got %t, want %t", name, got, c.want)
		}
	}
}
