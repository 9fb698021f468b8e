package postgresql

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/internal/lineage"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

// repair is a reason to overwrite the data with the primary's.
type repair struct {
	why string
	// fork is where WAL begins that the primary lacks; 0 if the copy is known to have none.
	fork timeline.LSN
	// tryRewind is true if pg_rewind may be tried before a full copy.
	tryRewind bool
	// conflict is true if the copy has other WAL than the primary at one position of one timeline.
	conflict bool
}

// join makes a standby that does not stream from src do so: directly, after a rewind or from a new copy.
func (i *instance) join(ctx context.Context, state resourcetype.InstanceState, status standbyStatus, src *source) (resourcetype.InstanceState, error) {
	if src.upstream == i.state.Upstream {
		return i.awaitStream(ctx, state, status, src)
	}
	if err := i.detach(ctx); err != nil {
		return state, err
	}
	if i.standby.diverged != src.upstream {
		needed := i.diagnose(status, src)
		if needed == nil || needed.fork == 0 {
			if conflict, err := i.conflictsWith(ctx, status, src); err != nil {
				i.note(reasonNotStreaming, "comparing the WAL with the primary's: "+err.Error())
				return state, nil //nolint:nilerr // no failure of this instance, which may have to succeed the primary
			} else if conflict {
				needed = &repair{conflict: true}
			}
		}
		if needed == nil {
			state.Again = joiningPoll
			return state, i.follow(src.upstream)
		}
		i.standby.diverged, i.standby.repair = src.upstream, *needed
	}
	return i.overwrite(ctx, state, src, i.standby.repair)
}

// diagnose returns nil if the data can follow src as it is.
func (i *instance) diagnose(status standbyStatus, src *source) *repair {
	w, err := i.openWAL()
	if err != nil {
		return new(i.blindRepair(src, "its WAL is unreadable"))
	}
	defer w.close()
	if id, _ := systemID(i.spec.DataDirectory); id != src.SystemID {
		return &repair{why: "it is another database"}
	}
	relation, fork := timeline.Compare(w.history, src.history)
	if relation == timeline.Ancestor && !w.continuesAfter(fork, status.replayed) {
		fork = 0
	}
	switch {
	case relation != timeline.Same && exists(i.workPath(rewoundMark)):
		return &repair{why: "the primary changed before the rewind was complete", fork: fork}
	case i.lostOwnWrites(w, status, src):
		return &repair{why: "it has lost WAL that it wrote as the primary", fork: fork}
	case fork != 0:
		return &repair{why: "it has unacknowledged WAL that the primary lacks", fork: fork, tryRewind: relation != timeline.Ambiguous}
	case w.history.Timeline < src.OldestTimeline:
		return &repair{why: "the primary lacks the history that it needs"}
	}
	return nil
}

// lostOwnWrites reports whether the data files may be ahead of the WAL. Neither replay nor pg_rewind would find all changed pages.
func (i *instance) lostOwnWrites(w *walFiles, status standbyStatus, src *source) bool {
	own := lineage.Copy{Acknowledged: i.notes.read(i.server).Acknowledged}
	if own.Acknowledged == (lineage.Point{}) {
		return false
	}
	own.Position = w.history.Position(w.end(status.replayed).End)
	return own.LostWrites(src.history.Position(timeline.Forever))
}

// blindRepair is for data whose end is unknown. It may have anything after the history that it shares with src.
func (s *server) blindRepair(src *source, why string) repair {
	history, _ := readHistory(s.spec.DataDirectory)
	_, fork := timeline.Compare(history, src.history)
	return repair{why: why, fork: fork}
}

// overwrite is the only way to a rewind or a new copy of a database. It keeps the data unless nothing acknowledged would be lost (O46).
func (i *instance) overwrite(ctx context.Context, state resourcetype.InstanceState, src *source, r repair) (resourcetype.InstanceState, error) {
	if i.goal.Restored && i.predates(src) {
		return i.followRestore(ctx, state, src)
	}
	if id, _ := systemID(i.spec.DataDirectory); id != src.SystemID {
		state.Ready = false
		return i.refuse(state, i.spec.DataDirectory+" holds another database than the primary's"), nil
	}
	if err := i.checkDisposable(src, r); err != nil {
		state.Reason, state.DataID, state.Again = v1alpha1.InstanceReasonDiverged, i.dataID(), 0
		state.Message = fmt.Sprintf("this copy keeps writes that the primary %s lacks and clients may have seen (%v). "+
			manual.Commands("kubectl quorate reinitialize loses them; kubectl quorate promote loses the primary's newer writes"), src.upstream.Node, err)
		return state, nil
	}
	return i.beginCopyJob(state, src, r)
}

// checkDisposable says why the WAL that the primary lacks must stay, or returns nil.
func (i *instance) checkDisposable(src *source, r repair) error {
	if r.conflict {
		return errors.New("one of the two has had its WAL reset or rewritten")
	}
	fork := r.fork
	noted := i.notes.read(i.server)
	primary := src.history.Position(timeline.Forever)
	if !primary.Has(noted.Acknowledged) {
		return fmt.Errorf("it acknowledged writes up to %s", timeline.LSN(noted.Acknowledged.Offset))
	}
	if fork == 0 {
		return nil
	}
	history, _ := readHistory(i.spec.DataDirectory)
	own := lineage.Copy{Position: history.Position(timeline.Forever)}
	own.End = uint64(timeline.Forever)
	if control, err := readControlHead(i.spec.DataDirectory); err != nil || control.timeline > history.Timeline {
		own.Branches = append(own.Branches, lineage.Branch{ID: "lost history"})
	}
	switch relation, _ := timeline.Compare(history, src.history); {
	case relation == timeline.Descendant:
		return fmt.Errorf("it was promoted after the primary, at %s", fork)
	case noted.Unmanaged:
		return errors.New("a server that Quorate did not start has written to it")
	case !i.goal.MayRewind:
		return fmt.Errorf("the promotion at %s was forced", fork)
	case !lineage.MayDiscard(own, primary):
		return fmt.Errorf("no second in-sync copy confirmed the promotion at %s", fork)
	}
	return nil
}

// awaitStream handles a standby that has the right primary, but no connection. Its WAL is part of the primary's history.
func (i *instance) awaitStream(ctx context.Context, state resourcetype.InstanceState, status standbyStatus, src *source) (resourcetype.InstanceState, error) {
	if status.paused && i.needsOtherLimits(ctx, status) { // a paused recovery never asks for the next timeline
		state.Again = joiningPoll
		return state, i.stop(ctx)
	}
	overdue := time.Since(i.standby.connectedAt) > connectTime
	stuck := overdue && !i.unblock(ctx, status, src)
	switch {
	case status.received != 0 && max(status.received, status.replayed) < src.OldestWAL, stuck:
		return i.overwrite(ctx, state, src, repair{why: "the primary no longer has the WAL that it needs"})
	case !status.consistent && exists(i.workPath(rewoundMark)) && i.standby.replay.stalled(i.server):
		return i.overwrite(ctx, state, src, repair{why: "the rewound data does not become consistent"})
	case status.received != 0 && overdue:
		state.Reason, state.DataID = reasonNotStreaming, i.dataID()
		state.Message = fmt.Sprintf("the standby cannot stream from %s (%s port %d); see %s", src.upstream.Node, src.upstream.Host, src.upstream.Port, outlog.Path(i.inst))
	}
	return state, nil
}

// unblock removes the obstacles to streaming that are in the WAL files. It returns false if the WAL that the standby needs next is
// missing or damaged on the primary.
func (i *instance) unblock(ctx context.Context, status standbyStatus, src *source) bool {
	if time.Since(i.standby.verifiedAt) < connectTime {
		return true
	}
	defer func() { i.standby.verifiedAt = time.Now() }()
	i.padSegments()
	w, err := i.openWAL()
	if err != nil {
		return true
	}
	defer w.close()
	extent := w.end(status.replayed)
	end, node := extent.End, src.upstream.Node
	// A server never waits for WAL that it believes to have received, so streaming cannot replace that part.
	if status.received > extent.Partial {
		return !errors.Is(i.fetchWAL(ctx, &i.goal, w, node, w.segmentStart(end), min(status.received, end+maxCatchUp)), errNoWAL)
	}
	ctx, cancel := context.WithTimeout(ctx, compareWait)
	defer cancel()
	// A server that archives renames a timeline's last segment to .partial. After two promotions within one segment, its WAL
	// sender cannot find that segment for the oldest of the three timelines.
	if w.history.Text == src.History && end <= src.history.Start() {
		start := w.segmentStart(end)
		return !errors.Is(i.fetchWAL(ctx, &i.goal, w, node, start, min(start+w.segmentSize, src.history.Start())+1), errNoWAL)
	}
	primary, err := askWAL(ctx, &i.goal, node, walRequest{Operation: walPosition})
	if err != nil || primary.Position.End <= uint64(end) {
		return true
	}
	next, err := askWAL(ctx, &i.goal, node, walRequest{Operation: walVerify, From: end, To: src.history.Position(end + 1).Tip()})
	return err != nil || next.Verified != end
}
