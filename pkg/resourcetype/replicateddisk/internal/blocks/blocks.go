// Package blocks reads a backing device while DRBD uses it.
package blocks

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
)

const (
	// Size is the size of a block in bytes.
	Size = 4096
	// MaxLength is the length of the longest Range.
	MaxLength = 1024 * Size
)

// Range is a run of whole blocks, in bytes.
type Range struct {
	Offset int64 `json:"offset"`
	Length int64 `json:"length"`
}

// Read passes the range's content to parse, which must not keep it. Like DRBD's writes, it bypasses the page cache.
func Read[T any](ctx context.Context, device string, r Range, parse func([]byte) T) (T, error) {
	call := outside.Call{Kind: outside.Read, Name: "read blocks", Args: []string{device}, Input: r}
	return blockio.Do(ctx, call, blockio.LookLimit, func() (result T, err error) {
		if r.Length > MaxLength {
			return result, fmt.Errorf("a read of %d bytes exceeds the limit of %d", r.Length, MaxLength)
		}
		file, err := os.OpenFile(device, os.O_RDONLY|unix.O_DIRECT, 0)
		if err != nil {
			return result, err
		}
		defer func() { _ = file.Close() }()
		aligned, err := unix.Mmap(-1, 0, int(r.Length), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
		if err != nil {
			return result, err
		}
		defer func() { _ = unix.Munmap(aligned) }()
		if _, err := file.ReadAt(aligned, r.Offset); err != nil {
			return result, fmt.Errorf("reading %s at byte %d: %w", device, r.Offset, err)
		}
		return parse(aligned), nil
	})
}

// Sums returns a hash of each block. A CRC would not do: blocks that end in their own CRC all have the same one.
func Sums(ctx context.Context, device string, r Range) ([]uint64, error) {
	return Read(ctx, device, r, func(data []byte) (sums []uint64) {
		for block := range slices.Chunk(data, Size) {
			sum := sha256.Sum256(block)
			sums = append(sums, binary.BigEndian.Uint64(sum[:]))
		}
		return sums
	})
}
