package replication

import "testing"

func TestPositionsCompareWithThoseOfReleasedAgents(t *testing.T) {
	for _, c := range []struct {
		own, released string
		want          int
	}{
		{WALPosition(1, 0x100), "timeline 1, WAL 0/FF", 1},
		{WALPosition(9, 1<<40), "timeline 10, WAL 0/1", -1},
		{WALPosition(0, 1<<32), "WAL 0/FFFFFFFF", 1},
		{WALPosition(0, 5), "timeline 1, WAL 0/1", 0},
	} {
		if got := ComparePositions(c.own, c.released); got != c.want {
			t.Errorf("%q and %q: got %d, want %d", c.own, c.released, got, c.want)
		}
	}
}
