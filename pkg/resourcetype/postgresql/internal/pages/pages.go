// Package pages finds pages of a table or index that one copy has lost. PostgreSQL cannot, because a short file and
// a page of zeros are both valid. The package only tells empty pages from others, and interprets no row.
package pages

import (
	"bytes"
	"errors"
	"fmt"
	"io"
)

const (
	// Size is BLCKSZ, and perFile is RELSEG_SIZE. No distribution changes them.
	Size    = 8192
	perFile = 1 << 17
	// PerExtent is the number of pages that are compared at a time.
	PerExtent = 1024
	// margin covers the header and the trailer, which a page has even if it is unused.
	margin = 64
	// The pointer to a page's first row follows the header. A single short row fits within the margins.
	headerSize  = 24
	pointerSize = 4
)

// Kinds of pages. The creation of an unused page need not be in the WAL, so another copy may have zeros instead.
const (
	zero   = '0'
	unused = '-'
	used   = '#'
)

var zeros [Size]byte

// Extent is a part of a relation.
type Extent struct {
	// Path is the relation's first file, from the data directory. First is a multiple of PerExtent.
	Path  string `json:"path"`
	First int64  `json:"first,omitempty"`
}

// File returns the file that has the extent.
func (e Extent) File() string {
	if e.First < perFile {
		return e.Path
	}
	return fmt.Sprintf("%s.%d", e.Path, e.First/perFile)
}

// Next returns the following extent.
func (e Extent) Next() Extent { return Extent{Path: e.Path, First: e.First + PerExtent} }

// Map has the kind of each page of an extent. It ends where the file does.
type Map string

// Read returns the map of the extent from its File.
func (e Extent) Read(file io.ReaderAt) (Map, error) {
	var kinds []byte
	page := make([]byte, Size)
	for n := range int64(PerExtent) {
		if _, err := file.ReadAt(page, (e.First%perFile+n)*Size); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return "", err
		}
		hasRow := !bytes.Equal(page[headerSize:][:pointerSize], zeros[:pointerSize])
		switch {
		case hasRow || !bytes.Equal(page[margin:Size-margin], zeros[2*margin:]):
			kinds = append(kinds, used)
		case bytes.Equal(page, zeros[:]):
			kinds = append(kinds, zero)
		default:
			kinds = append(kinds, unused)
		}
	}
	return Map(kinds), nil
}

// Lost returns the numbers of the pages that are used in other, but zero or absent in own.
func (e Extent) Lost(own, other Map) (lost []int64) {
	for n := range len(other) {
		if other[n] == used && (n >= len(own) || own[n] == zero) {
			lost = append(lost, e.First+int64(n))
		}
	}
	return lost
}
