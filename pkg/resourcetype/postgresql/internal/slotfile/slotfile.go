// Package slotfile edits the state file of a replication slot of PostgreSQL 17 and 18 (ReplicationSlotOnDisk in slot.c).
package slotfile

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
)

const (
	magic   = 0x1051CA1
	version = 5
	size    = 200

	checksumAt = 4
	versionAt  = 8 // the checksum covers the file from here
	databaseAt = 80
	syncedAt   = 193
	failoverAt = 194
)

func checksum(state []byte) uint32 {
	return crc32.Checksum(state[versionAt:], crc32.MakeTable(crc32.Castagnoli))
}

// MarkSynced returns the state of a failover slot with its flag "synced" set. It returns nil if the flag is set already, for any
// other slot, and for a file that is damaged or has another format.
func MarkSynced(state []byte) []byte {
	word := func(at int) uint32 { return binary.NativeEndian.Uint32(state[at:]) }
	known := len(state) == size && word(0) == magic && word(versionAt) == version && word(checksumAt) == checksum(state)
	if !known || state[failoverAt] != 1 || state[syncedAt] != 0 {
		return nil
	}
	marked := slices.Clone(state)
	marked[syncedAt] = 1
	binary.NativeEndian.PutUint32(marked[checksumAt:], checksum(marked))
	return marked
}

// Logical reports whether the slot belongs to a database. That field is at the same place in earlier versions.
func Logical(state []byte) bool {
	return len(state) >= databaseAt+4 && binary.NativeEndian.Uint32(state[databaseAt:]) != 0
}
