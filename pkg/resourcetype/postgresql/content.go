package postgresql

import (
	"context"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/internal/lineage"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/wal"
)

// tailLength is how much WAL two copies compare. Records have times and point to their predecessors, so logs that
// differ anywhere also differ at the end.
const tailLength = 8 * wal.PageSize

// walTail identifies the last records of a log. From is 0 if they are unreadable.
type walTail struct {
	From timeline.LSN  `json:"from,omitempty"`
	To   lineage.Point `json:"to"`
	Sum  uint64        `json:"sum,omitempty"`
}

// sum reads the records between two positions. It reports false if some are missing or damaged.
func (w *walFiles) sum(from, to timeline.LSN) (uint64, bool) {
	for _, newest := range []uint32{w.history.TimelineAt(to - 1), w.history.Timeline} {
		if extent, sum := w.log(newest).Sum(from, to); extent.End >= to {
			return sum + uint64(extent.End), true
		}
	}
	return 0, false
}

func (w *walFiles) tail(p lineage.Position) walTail {
	end := timeline.LSN(p.End)
	if end <= tailLength {
		return walTail{}
	}
	first := w.segmentStart(end - 1)
	// After a segment switch, the last pages are empty.
	for _, from := range []timeline.LSN{max(first, end-end%wal.PageSize-tailLength), first} {
		if sum, ok := w.sum(from, end); ok {
			return walTail{From: from, To: p.Tip(), Sum: sum}
		}
	}
	return walTail{To: p.Tip()}
}

// resetSince reports whether pg_resetwal has begun a new log after a point. It deletes all earlier segments.
func (w *walFiles) resetSince(point lineage.Point) bool {
	names := w.segments()
	if len(names) == 0 || point.Offset == 0 {
		return false
	}
	start, _ := timeline.SegmentStart(names[0], uint64(w.segmentSize))
	return uint64(start) >= point.Offset && w.log(w.history.Timeline).Begins(start)
}

// contradicts reports whether this log includes the position of another log's tail, but not its records. Records that
// are merely gone count only if something other than Quorate's server may have removed them.
func (w *walFiles) contradicts(own lineage.Copy, other walTail) bool {
	to := timeline.LSN(other.To.Offset)
	if to == 0 || !own.Has(other.To) {
		return false
	}
	if other.From != 0 {
		if sum, ok := w.sum(other.From, to); ok {
			return sum != other.Sum
		}
	}
	return own.Unmanaged || w.resetSince(other.To) || w.history.AlteredSince(to)
}

// describeCopy returns what the node knows about its data, whose WAL is readable up to end.
func (m *memory) describeCopy(s *server, w *walFiles, end timeline.LSN) lineage.Copy {
	noted := m.notes.read(s)
	own := lineage.Copy{Position: w.history.Position(end), Acknowledged: noted.Acknowledged}
	if id, _ := systemID(s.spec.DataDirectory); id == m.ledger.read(s).SystemID {
		own.Stored = m.ledger.read(s).Stored
	}
	own.Unmanaged = noted.Unmanaged || !s.running() && m.ranUnmanaged(s)
	// pg_resetwal continues the last checkpoint's timeline, even if a promotion has left that since.
	leftHistory := w.control.timeline < w.history.TimelineAt(w.control.checkpoint)
	lostHistory := leftHistory || w.control.timeline > w.history.Timeline
	own.Broken = lostHistory || w.resetSince(own.Stored) || w.resetSince(own.Acknowledged) || s.wasPutBack()
	return own
}

// ownSettings matches the argument with which every release has started a server, for a restore or an upgrade too. The
// path contains the resource's identity.
var ownSettings = regexp.MustCompile(`"config_file=[^"]*-postgresql/(?:restore-)?([^/"]+)/postgresql\.conf"`)

// hasStarted reports whether a command line from postmaster.opts is that of this resource's server. A rename keeps the
// identity. A Resource that was deleted and created again for the same data keeps the name instead.
func (s *server) hasStarted(options string) bool {
	match := ownSettings.FindStringSubmatch(options)
	if match == nil {
		return false
	}
	sameName := strings.Contains(options, `"cluster_name=`+s.inst.Resource.String()+`"`)
	return match[1] == s.inst.Resource.UID || sameName
}

// ranUnmanaged reports whether someone else has run the last server on the data, and not as a standby.
func (m *memory) ranUnmanaged(s *server) bool {
	dir := s.spec.DataDirectory
	if s.inRecovery() || exists(filepath.Join(dir, "backup_label")) {
		return false
	}
	options, _ := s.readData("postmaster.opts")
	if len(options) > 0 && !s.hasStarted(string(options)) {
		return true
	}
	// Single-user mode leaves no command line. But Quorate makes a standby writable only on a new timeline.
	record := m.ledger.read(s)
	if !record.Standby {
		return false
	}
	history, _ := readHistory(dir)
	control, _ := readControlHead(dir)
	return control.writable && history.Mark() == record.Stored.Branch
}

// conflictsWith reports whether the standby and its primary have different records at one position. PostgreSQL
// compares only positions and timelines.
func (i *instance) conflictsWith(ctx context.Context, status standbyStatus, src *source) (bool, error) {
	w := i.openUsableWAL()
	if w == nil {
		return false, nil
	}
	defer w.close()
	unmanaged := i.notes.read(i.server).Unmanaged
	relation, _ := timeline.Compare(w.history, src.history)
	justVerified := relation == timeline.Ancestor && len(src.history.Promotions) == len(w.history.Promotions)+1 &&
		strings.HasSuffix(src.history.Mark(), timeline.VerifiedSuffix)
	switch {
	case unmanaged && relation == timeline.Same:
		return true, nil
	case justVerified && !unmanaged && i.state.CaughtUpAt != lineage.Point{}:
		return false, nil // both have streamed the same WAL, and commits wait for this standby
	}
	own := i.describeCopy(i.server, w, w.end(status.replayed).End)
	if own.Broken {
		return true, nil
	}
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	answer, err := askWAL(ctx, &i.goal, src.upstream.Node, walRequest{Operation: walCompare, Tail: w.tail(own.Position)})
	if problem.IsUnknownRequest(err) {
		return false, nil
	}
	return answer.Conflict, err
}
