package replication

import (
	"fmt"
	"slices"
)

// The forms of a PostgreSQL instance's position. The status has no other field for it, and `quorum force --gone` chooses
// a replica by it, so the text must stay as released agents write it.
const (
	walForm      = "WAL %X/%X"
	timelineForm = "timeline %d, " + walForm
)

// WALPosition returns the position of a PostgreSQL instance. The timeline is 0 if it is unknown.
func WALPosition(timeline uint32, lsn uint64) string {
	if timeline == 0 {
		return fmt.Sprintf(walForm, lsn>>32, uint32(lsn))
	}
	return fmt.Sprintf(timelineForm, timeline, lsn>>32, uint32(lsn))
}

// ComparePositions orders two results of WALPosition. It returns 0 for other positions, or if just one has a timeline.
func ComparePositions(a, b string) int {
	first, second := parsePosition(a), parsePosition(b)
	if len(first) != len(second) {
		return 0
	}
	return slices.Compare(first, second)
}

func parsePosition(position string) []uint64 {
	var timeline, high, low uint64
	if _, err := fmt.Sscanf(position, timelineForm, &timeline, &high, &low); err == nil {
		return []uint64{timeline, high, low}
	}
	if _, err := fmt.Sscanf(position, walForm, &high, &low); err == nil {
		return []uint64{high, low}
	}
	return nil
}
