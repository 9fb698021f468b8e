package slotfile

import (
	"bytes"
	"encoding/binary"
	"testing"
)

// TestLogicalSlots, with real servers, checks the layout.
func FuzzMarkSynced(f *testing.F) {
	valid := make([]byte, size)
	valid[failoverAt], valid[databaseAt] = 1, 1
	binary.NativeEndian.PutUint32(valid, magic)
	binary.NativeEndian.PutUint32(valid[versionAt:], version)
	f.Add(bytes.Clone(valid)) // a wrong checksum
	binary.NativeEndian.PutUint32(valid[checksumAt:], checksum(valid))
	f.Add(valid)
	f.Add(valid[:databaseAt])
	f.Add(MarkSynced(valid))
	f.Fuzz(func(t *testing.T, state []byte) {
		logical, marked := Logical(state), MarkSynced(state)
		if (marked != nil) != bytes.Equal(state, valid) {
			t.Fatalf("%x becomes %x", state, marked)
		}
		if marked != nil && (!logical || !bytes.Equal(marked[versionAt:syncedAt], state[versionAt:syncedAt])) {
			t.Fatalf("other fields have changed: %x", marked)
		}
	})
}
