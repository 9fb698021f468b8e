package timeline

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/internal/lineage"
)

// Forever is after every position.
const Forever = LSN(math.MaxUint64)

// A mark may end in a statement about its promotion. Older agents treat that as part of the random text.
const (
	// VerifiedSuffix says that the promoted server was shown to have every acknowledged write.
	VerifiedSuffix = " verified"
	// AlteredSuffix says that the WAL before the promotion may not be what the standbys have received.
	AlteredSuffix = " altered"
	restoredInfix = " restored "
)

// RestoredSuffix says that the timeline began with a restore from a backup at this time.
func RestoredSuffix(at time.Time) string { return restoredInfix + at.UTC().Format(time.RFC3339Nano) }

// RestoredAt returns when a restore began the history's own timeline, or the zero time.
func (h History) RestoredAt() time.Time {
	_, text, _ := strings.Cut(h.Mark(), restoredInfix)
	at, _ := time.Parse(time.RFC3339Nano, text)
	return at
}

// LastRestore returns the mark of the last restore in the history, or "".
func (h History) LastRestore() string {
	for _, p := range slices.Backward(h.Promotions) {
		if strings.Contains(p.Mark, restoredInfix) {
			return p.Mark
		}
	}
	return ""
}

// AlteredSince reports whether a promotion at or after a position has the AlteredSuffix.
func (h History) AlteredSince(at LSN) bool {
	return slices.ContainsFunc(h.Promotions, func(p Promotion) bool {
		return p.At >= at && strings.HasSuffix(p.Mark, AlteredSuffix)
	})
}

// Start returns where the history's own timeline begins.
func (h History) Start() LSN {
	if len(h.Promotions) == 0 {
		return 0
	}
	return h.Promotions[len(h.Promotions)-1].At
}

// TimelineAt returns the timeline that wrote the byte at a position.
func (h History) TimelineAt(at LSN) uint32 {
	for i := len(h.Promotions) - 1; i >= 0; i-- {
		if h.Promotions[i].At <= at {
			return h.Promotions[i].To
		}
	}
	return 1
}

// SegmentAt returns the name of the complete segment that holds a position. That is the file of the timeline that wrote its end.
func (h History) SegmentAt(at, segmentSize LSN) string {
	return SegmentName(h.TimelineAt(at|(segmentSize-1)), at, uint64(segmentSize))
}

// Position returns the position of a log with this history. No standby has followed an unmarked promotion, so its WAL counts only as
// part of the next marked one.
func (h History) Position(end LSN) lineage.Position {
	var branches []lineage.Branch
	start := Forever
	for _, p := range h.Promotions {
		start = min(start, p.At)
		if p.Mark != "" {
			branches = append(branches, lineage.Branch{ID: p.Mark, Start: uint64(start), Verified: strings.HasSuffix(p.Mark, VerifiedSuffix)})
			start = Forever
		}
	}
	return lineage.At(branches, uint64(min(end, start)))
}
