// Package timeline reads and compares PostgreSQL's timeline histories. It does no I/O.
//
// Two servers that are promoted in turn can choose the same timeline number and the same switch point, and then write different WAL.
// PostgreSQL cannot tell such timelines apart. Quorate therefore appends a comment with a random mark to the history file of each
// promotion, before any standby can read it. Later history files inherit the comment.
package timeline

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// LSN is a position in the write-ahead log (WAL).
type LSN uint64

// ParseLSN reads PostgreSQL's notation, such as 1/5A000028.
func ParseLSN(text string) (LSN, error) {
	high, low, _ := strings.Cut(text, "/")
	h, errHigh := strconv.ParseUint(high, 16, 32)
	l, errLow := strconv.ParseUint(low, 16, 32)
	if errHigh != nil || errLow != nil {
		return 0, fmt.Errorf("%q is not a WAL position", text)
	}
	return LSN(h<<32 | l), nil
}

func (l LSN) String() string { return fmt.Sprintf("%X/%X", uint64(l)>>32, uint64(l)&0xffffffff) }

// SegmentName is the name of the WAL file that holds a position.
func SegmentName(timeline uint32, at LSN, segmentSize uint64) string {
	return fmt.Sprintf("%08X%08X%08X", timeline, uint64(at)>>32, uint64(at)&0xffffffff/segmentSize)
}

// SegmentStart returns the first position in a WAL file, and false if the name is not that of one.
func SegmentStart(name string, segmentSize uint64) (LSN, bool) {
	if len(name) != 24 {
		return 0, false
	}
	n, err := strconv.ParseUint(name[8:], 16, 64)
	return LSN(n&^0xffffffff + n&0xffffffff*segmentSize), err == nil
}

// OfSegment returns the timeline of a WAL file, and 0 if the name is not that of one.
func OfSegment(name string) uint32 {
	if _, valid := SegmentStart(name, 1); !valid {
		return 0
	}
	n, _ := strconv.ParseUint(name[:8], 16, 32) // 0 for other characters
	return uint32(n)
}

// FileName is the name of a timeline's history file.
func FileName(timeline uint32) string { return fmt.Sprintf("%08X.history", timeline) }

// OfFile returns the timeline of a history file, and false if the name is not that of one.
func OfFile(name string) (uint32, bool) {
	n, err := strconv.ParseUint(strings.TrimSuffix(name, ".history"), 16, 32)
	return uint32(n), err == nil && name == FileName(uint32(n))
}

const markPrefix = "# quorate promotion "

// MarkLine is the comment that marks the last promotion of a history file.
func MarkLine(mark string) string { return markPrefix + mark + "\n" }

// Promotion is the switch from one timeline to another.
type Promotion struct {
	From, To uint32
	// At is the end of the last record that To shares with From.
	At LSN
	// Mark is empty if Quorate did not make the promotion, or did not finish it.
	Mark string
	// end is the length of the history file of To.
	end int
}

// History is the ancestry of a timeline.
type History struct {
	Timeline   uint32
	Promotions []Promotion
	// Text is the history file. Timeline 1 has none.
	Text string
}

// Parse reads the history file of a timeline.
func Parse(timeline uint32, text string) (History, error) {
	h := History{Timeline: timeline, Text: text}
	offset := 0
	for line := range strings.Lines(text) {
		offset += len(line)
		last, fields := len(h.Promotions)-1, strings.Fields(line)
		if mark, ok := strings.CutPrefix(line, markPrefix); ok && last >= 0 {
			h.Promotions[last].Mark, h.Promotions[last].end = strings.TrimSpace(mark), offset
		}
		if len(fields) == 0 || fields[0][0] == '#' {
			continue
		}
		p, ok := parsePromotion(fields)
		if !ok || p.From >= timeline || last >= 0 && p.From <= h.Promotions[last].From {
			return History{}, fmt.Errorf("%s has the invalid line %.80q", FileName(timeline), line)
		}
		if last >= 0 {
			h.Promotions[last].To = p.From
		}
		p.To, p.end = timeline, offset
		h.Promotions = append(h.Promotions, p)
	}
	if timeline != 1 && len(h.Promotions) == 0 {
		return History{}, fmt.Errorf("%s is empty", FileName(timeline))
	}
	return h, nil
}

func parsePromotion(fields []string) (Promotion, bool) {
	if len(fields) < 2 {
		return Promotion{}, false
	}
	from, errFrom := strconv.ParseUint(fields[0], 10, 32)
	at, errAt := ParseLSN(fields[1])
	return Promotion{From: uint32(from), At: at}, errFrom == nil && errAt == nil
}

// Mark returns the mark of the last promotion, or "".
func (h History) Mark() string {
	if len(h.Promotions) == 0 {
		return ""
	}
	return h.Promotions[len(h.Promotions)-1].Mark
}

// FileAfter returns the history file that one of the history's promotions wrote.
func (h History) FileAfter(p Promotion) string { return h.Text[:p.end] }

// Relation is how a server's history relates to the primary's.
type Relation int

// Relations.
const (
	// Same is the primary's own timeline.
	Same Relation = iota
	// Ancestor is a timeline that the primary has left. The server can follow unless it has WAL after the fork.
	Ancestor
	// Forked is a timeline that the primary never had. The server needs pg_rewind.
	Forked
	// Ambiguous is like Forked, but both sides may use one number for different timelines. That would mislead pg_rewind.
	Ambiguous
	// Descendant is a timeline that was promoted after the primary's.
	Descendant
)

// Compare returns the relation of own to primary. Except for Same, it also returns where their common WAL ends.
func Compare(own, primary History) (Relation, LSN) {
	common := 0
	for i := range min(len(own.Promotions), len(primary.Promotions)) {
		if mark := own.Promotions[i].Mark; mark != "" && mark == primary.Promotions[i].Mark {
			common = i + 1
		}
	}
	ours, theirs := own.Promotions[common:], primary.Promotions[common:]
	switch {
	case len(ours) == 0 && len(theirs) == 0:
		return Same, 0
	case len(ours) == 0:
		return Ancestor, theirs[0].At
	case len(theirs) == 0:
		return Descendant, ours[0].At
	}
	for _, p := range ours {
		if slices.ContainsFunc(theirs, func(q Promotion) bool { return q.To == p.To }) {
			return Ambiguous, min(ours[0].At, theirs[0].At)
		}
	}
	return Forked, min(ours[0].At, theirs[0].At)
}
