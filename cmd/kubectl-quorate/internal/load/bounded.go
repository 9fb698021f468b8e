package load

import (
	"bytes"
	"errors"
	"io"
)

const blockSize = 1 << 20

// ReadBounded reads all of the input, unless check refuses the number of bytes read so far. expected is the size of a regular file,
// or 0. It reads in blocks, because a buffer that grows would need twice the limit before it reaches it.
func ReadBounded(from io.Reader, expected int64, check func(size int64) error) ([]byte, error) {
	var (
		blocks [][]byte
		size   int64
	)
	for next := expected + 1; ; next = blockSize {
		block := make([]byte, next)
		n, err := io.ReadFull(from, block)
		blocks, size = append(blocks, block[:n]), size+int64(n)
		switch refusal := check(size); {
		case refusal != nil:
			return nil, refusal
		case err == nil:
		case !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF):
			return nil, err
		case len(blocks) == 1:
			return blocks[0], nil
		default:
			return bytes.Join(blocks, nil), nil
		}
	}
}
