package wal

import (
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

// The tests in test/e2e/replicated/postgres/servers read the WAL of real servers.

const segmentSize = 4 * PageSize

// logOf places the data in the second segment, where PostgreSQL's log begins.
func logOf(data []byte) Log {
	return Log{SegmentSize: segmentSize, Page: func(at LSN) []byte {
		if at < segmentSize || at-segmentSize >= LSN(len(data)) {
			return nil
		}
		page := make([]byte, PageSize)
		copy(page, data[at-segmentSize:])
		return page
	}}
}

// build returns a log with records of these sizes, and the end of each.
func build(sizes ...int) (data []byte, ends []LSN) {
	position := func() LSN { return segmentSize + LSN(len(data)) }
	beginPage := func(left int) {
		if len(data)%PageSize == 0 {
			header := make([]byte, logOf(nil).headerSize(position()))
			order.PutUint16(header[2:], uint16(min(left, continuesRecord)))
			order.PutUint64(header[8:], uint64(position()))
			order.PutUint32(header[16:], uint32(left))
			data = append(data, header...)
		}
	}
	var previous LSN
	for _, size := range sizes {
		beginPage(0)
		record := slices.Repeat([]byte{7}, size)
		order.PutUint32(record, uint32(size))
		order.PutUint64(record[8:], uint64(previous))
		order.PutUint32(record[20:], crc32.Checksum(slices.Concat(record[recordHeader:], record[:20]), castagnoli))
		previous = position()
		for i, b := range record {
			beginPage(size - i)
			data = append(data, b)
		}
		data = append(data, make([]byte, -len(data)&7)...)
		ends = append(ends, position())
	}
	return data, ends
}

func TestScanStopsAtTheFirstDamagedRecord(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	sizes := []int{PageSize - longHeader, PageSize - shortHeader - 8} // one record ends with its page, and one header is split
	for range 200 {
		sizes = append(sizes, 32+random.IntN(1<<random.IntN(16)))
	}
	data, ends := build(sizes...)
	last := ends[len(ends)-1]
	for from := LSN(segmentSize); from < last; from += PageSize {
		if got := logOf(data).Scan(from, timeline.Forever).End; got != last {
			t.Fatalf("from %s: ends at %s, want %s", from, got, last)
		}
	}
	for i, end := range ends[1:] {
		data[end-segmentSize-8]++
		if got := logOf(data).Scan(segmentSize, timeline.Forever); got != (Extent{End: ends[i], Partial: ends[i]}) {
			t.Fatalf("record %d is damaged: %+v, want %s", i+1, got, ends[i])
		}
		data[end-segmentSize-8]--
	}
}

func TestScanReportsAnIncompleteRecord(t *testing.T) {
	data, ends := build(100, 3*PageSize)
	want := Extent{End: ends[0], Partial: segmentSize + 2*PageSize}
	if got := logOf(data[:2*PageSize]).Scan(segmentSize, timeline.Forever); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestScanIgnoresTheOldRecordsOfARecycledFile(t *testing.T) {
	data, ends := build(104, 48)
	order.PutUint64(data[8:], 3*segmentSize)
	recycled := logOf(slices.Concat(make([]byte, 2*segmentSize), data))
	end := ends[0] + 2*segmentSize
	if got := recycled.Scan(end, timeline.Forever).End; got != end {
		t.Errorf("ends at %s, want %s", got, end)
	}
	data, ends = build(2*segmentSize, 48)
	if got := logOf(data).Scan(ends[0], timeline.Forever).End; got != ends[1] {
		t.Errorf("after a long record: ends at %s, want %s", got, ends[1])
	}
}

func FuzzScan(f *testing.F) {
	data, _ := build(100, PageSize, 50)
	f.Add(data, uint16(0))
	f.Fuzz(func(t *testing.T, data []byte, offset uint16) {
		from := segmentSize + LSN(offset)
		if got := logOf(data).Scan(from, timeline.Forever); got.End < from || got.Partial < got.End {
			t.Errorf("from %s: %+v", from, got)
		}
	})
}
