// Package wal finds out how far PostgreSQL's write-ahead log is readable. It checks page addresses and record checksums as the server
// does (xlogreader.c), and interprets no record but the segment switch. That framing is the same in versions 13 to 18.
//
// pg_waldump could do this for one timeline, but it reports the end only in an error message, and fails on a damaged file that it
// does not need.
package wal

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

// LSN is a position in the log.
type LSN = timeline.LSN

const (
	// PageSize is XLOG_BLCKSZ, which no distribution changes.
	PageSize = 8192

	shortHeader  = 24
	longHeader   = 40 // of a segment's first page
	recordHeader = 24

	// Flags of a page: it continues a record, or replaces the rest of a record that a crash has cut off.
	continuesRecord = 0x1
	abandonsRecord  = 0x8
	switchRecord    = 0x40
)

var (
	order      = binary.NativeEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// Log reads the pages of one history.
type Log struct {
	SegmentSize LSN
	// Page returns the page that begins at a position, or nil. The result is valid until the next call.
	Page func(at LSN) []byte
}

// SegmentSize returns the size that the first page of a segment states, or 0 if it is no such page.
func SegmentSize(page []byte) LSN {
	if len(page) < longHeader || order.Uint32(page[36:]) != PageSize {
		return 0
	}
	size := LSN(order.Uint32(page[32:]))
	if size < 1<<20 || size&(size-1) != 0 {
		return 0
	}
	return size
}

// Extent is where the readable records end.
type Extent struct {
	// End follows the last complete record.
	End LSN
	// Partial also includes the whole pages of an incomplete record that follows.
	Partial LSN
}

// page returns nil also for a page of a recycled segment, which still has its former address.
func (l Log) page(at LSN) []byte {
	page := l.Page(at)
	if len(page) != PageSize || LSN(order.Uint64(page[8:])) != at {
		return nil
	}
	return page
}

// Written reports whether the page at this position has been written.
func (l Log) Written(at LSN) bool { return l.page(at-at%PageSize) != nil }

func (l Log) headerSize(page LSN) LSN {
	if page%l.SegmentSize == 0 {
		return longHeader
	}
	return shortHeader
}

func align(at LSN) LSN { return (at + 7) &^ 7 }

// Scan reads records until one is invalid or ends at limit or later. from is the end of a record or the start of a page.
func (l Log) Scan(from, limit LSN) Extent {
	extent, _ := l.Sum(from, limit)
	return extent
}

// Begins reports whether a segment is the first of its log, as after initdb or pg_resetwal.
func (l Log) Begins(segment LSN) bool {
	r := l.read(segment)
	return r.valid && r.previous == 0
}

// Sum is Scan, and also combines the checksums of the records.
func (l Log) Sum(from, limit LSN) (_ Extent, sum uint64) {
	const prime = 1099511628211 // as in FNV-1a
	at, ok := l.skipContinuation(from)
	if !ok {
		return Extent{End: from, Partial: from}, sum
	}
	var previous LSN
	for at < limit {
		r := l.read(at)
		switch {
		case r.abandoned:
		case !r.valid:
			return Extent{End: at, Partial: r.end}, sum
		case !l.follows(r, at, previous):
			return Extent{End: at, Partial: at}, sum
		default:
			previous = r.start
			sum = (sum ^ uint64(r.crc)) * prime
		}
		at = r.end
	}
	return Extent{End: at, Partial: at}, sum
}

// skipContinuation passes the rest of a record that began before a page.
func (l Log) skipContinuation(at LSN) (LSN, bool) {
	for at%PageSize == 0 {
		page := l.page(at)
		if page == nil || order.Uint16(page[2:])&continuesRecord == 0 {
			return at, page != nil
		}
		end := at + l.headerSize(at) + align(LSN(order.Uint32(page[16:])))
		if end <= at+PageSize {
			return end, true
		}
		at += PageSize
	}
	return at, true
}

// record is the place of a record. For an invalid one, end is Extent.Partial.
type record struct {
	start, end, previous LSN
	crc                  uint32
	valid, abandoned     bool
}

// follows reports whether a record belongs after position at. previous is the start of the record before it, or 0 if that is unknown.
//
// A standby writes parts of pages into recycled files, so the rest of its last page can hold old records with valid checksums. Those
// point back by more than a segment, which a current record does only after a longer one.
func (l Log) follows(r record, at, previous LSN) bool {
	switch {
	case previous != 0:
		return r.previous == previous
	case at%PageSize == 0, r.previous < at && at-r.previous < l.SegmentSize:
		return true
	}
	before := l.read(r.previous)
	return before.valid && before.end == at
}

// read checks the record that follows position at.
func (l Log) read(at LSN) record {
	pageStart := at - at%PageSize
	start := max(align(at), pageStart+l.headerSize(pageStart))
	page := l.page(pageStart)
	if page == nil || start-pageStart >= PageSize {
		return record{end: at}
	}
	left := LSN(order.Uint32(page[start-pageStart:]))
	var sum checksum
	next := start
	for ; ; next = pageStart + l.headerSize(pageStart) {
		part := page[next-pageStart:][:min(left, pageStart+PageSize-next)]
		sum.add(part)
		next += LSN(len(part))
		left -= LSN(len(part))
		if left == 0 {
			break
		}
		pageStart += PageSize
		page = l.page(pageStart)
		switch {
		case page == nil:
			return record{end: pageStart}
		case order.Uint16(page[2:])&abandonsRecord != 0:
			return record{end: pageStart, abandoned: true}
		case LSN(order.Uint32(page[16:])) != left:
			return record{end: at}
		}
	}
	if !sum.matches() {
		return record{end: at}
	}
	if info, manager := sum.header[16], sum.header[17]; manager == 0 && info&0xf0 == switchRecord {
		next = (next + l.SegmentSize - 1) &^ (l.SegmentSize - 1)
	}
	previous := LSN(order.Uint64(sum.header[8:]))
	return record{start: start, end: align(next), previous: previous, crc: order.Uint32(sum.header[20:]), valid: true}
}

// checksum collects a record that may span pages. Its CRC covers the body first, and then the header up to the CRC itself.
type checksum struct {
	header [recordHeader]byte
	filled int
	body   uint32
}

func (c *checksum) add(part []byte) {
	n := copy(c.header[c.filled:], part)
	c.filled += n
	c.body = crc32.Update(c.body, castagnoli, part[n:])
}

func (c *checksum) matches() bool {
	return c.filled == recordHeader && crc32.Update(c.body, castagnoli, c.header[:20]) == order.Uint32(c.header[20:])
}
