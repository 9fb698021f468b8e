package pages

import (
	"bytes"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func sampleMap(t *testing.T) Map {
	t.Helper()
	file := bytes.Repeat([]byte{1}, 3*Size+100) // the last page is incomplete
	clear(file[Size+24 : 3*Size])
	m, err := Extent{}.Read(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestFrozenMap(t *testing.T) { frozen.Unchanged(t, "wire/postgresql-page-map.json", sampleMap(t)) }

func TestLost(t *testing.T) {
	e := Extent{Path: "base/5/7", First: perFile}
	if got := e.Lost(sampleMap(t), "####-0"); !slices.Equal(got, []int64{perFile + 2, perFile + 3}) {
		t.Errorf("lost pages: %v", got)
	}
	if e.File() != "base/5/7.1" {
		t.Errorf("file: %s", e.File())
	}
}

// No earlier output and no division into writes hides a record.
func FuzzChanges(f *testing.F) {
	const records = "\ndesc: TRUNCATE pg_tblspc/9/PG_15_1/5/7 to 3 blocks flags 7\n" +
		"desc: INSERT+INIT off 1 flags 0x00, blkref #0: rel 1663/5/8 blk 4\n" +
		"desc: FPI_FOR_HINT , blkref #0: rel 1663/5/8 blk 0 FPW\n"
	f.Add("", uint8(30))
	f.Fuzz(func(t *testing.T, before string, size uint8) {
		c := NewChanges()
		for part := range slices.Chunk([]byte(before+records), int(size)+1) {
			c.Write(part)
		}
		if !c.Truncated("pg_tblspc/9/PG_15_1/5/7", 3) || !c.Created("base/5/8", 4) {
			t.Errorf("a record is missing: %+v", c)
		}
		if before == "" && (c.Truncated("base/5/7", 2) || c.Created("base/5/8", 3)) {
			t.Errorf("an older page is included: %+v", c)
		}
	})
}
