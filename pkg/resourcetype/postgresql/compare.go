package postgresql

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/internal/lineage"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/wal"
)

const (
	// A candidate waits this long for positions, and again for WAL: briefly if it is intact, and otherwise long enough for the
	// instances of a cold start.
	intactWait  = 250 * time.Millisecond
	compareWait = 20 * time.Second
	// outOfSyncWait bounds the wait for a node outside the in-sync set.
	outOfSyncWait = 2 * time.Second
	// maxCatchUp is the most WAL that a candidate copies. One that lacks more leaves the promotion to the node that has it.
	maxCatchUp = 64 << 20
)

// proof is the result of the comparison before a promotion.
type proof struct {
	// End is the WAL that the server must replay. If it does, Verified goes into the mark of its timeline.
	End      timeline.LSN `json:"end,omitempty"`
	Verified bool         `json:"verified,omitempty"`
	// Altered is true if the WAL was reset, or written by a server that Quorate has not started.
	Altered bool `json:"altered,omitempty"`
}

// compareCopies gives this instance the most advanced WAL of the in-sync instances that answer, or refuses the promotion (O45).
func (i *instance) compareCopies(ctx context.Context) (proof, error) {
	if i.goal.Forced || i.goal.Create || !enforced(ruleCompare) {
		return proof{Verified: !i.goal.Forced, Altered: i.goal.Forced && i.altered()}, nil
	}
	w, err := i.openWAL()
	if err != nil {
		return proof{}, i.refusePromotion(nil, "this copy's WAL is unreadable: "+err.Error())
	}
	defer w.close()
	own := i.ownCopy(ctx, w)
	wait := compareWait
	if own.Intact {
		wait, w.unusedFrom = intactWait, timeline.LSN(own.End)
	}
	peers := i.askPositions(ctx, w, own, wait)
	fetching, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	own.Position = i.catchUp(fetching, w, own, peers)
	if err := ctx.Err(); err != nil {
		return proof{}, err
	}
	verdict := lineage.Judge(own, peers)
	end := timeline.LSN(own.End)
	switch {
	case own.Broken:
		return proof{}, i.refusePromotion(verdict.Better, "this copy's WAL was reset, has lost its history, or comes from kept data")
	case len(verdict.Better) > 0:
		return proof{}, i.refusePromotion(verdict.Better, fmt.Sprintf("this copy's WAL ends at %s, and lacks writes that are on %s", end, strings.Join(verdict.Better, ", ")))
	case verdict.Refused:
		had := timeline.LSN(max(own.Acknowledged.Offset, own.Stored.Offset))
		return proof{}, i.refusePromotion(nil, fmt.Sprintf("this copy's WAL ends at %s, but it had writes up to %s", end, had))
	case !verdict.Verified:
		i.inst.Log.Info("No other in-sync instance confirms this copy; instances that return with more WAL will keep it", "end", end.String())
	}
	// The new timeline begins with a copy of the last segment, and the standbys receive all of that, including any damage.
	if err := i.repairWAL(fetching, &i.goal, w, w.segmentStart(end), end); err != nil {
		i.inst.Log.Error(err, "Failed to repair WAL that the server has already replayed; take a new base backup")
	}
	return proof{End: end, Verified: verdict.Verified, Altered: own.Unmanaged}, nil
}

func (i *instance) altered() bool {
	w := i.openUsableWAL()
	if w == nil {
		return false
	}
	defer w.close()
	own := i.describeCopy(i.server, w, timeline.Forever)
	return own.Unmanaged || own.Broken
}

func (i *instance) ownCopy(ctx context.Context, w *walFiles) lineage.Copy {
	status := i.queryStandby(ctx)
	extent := w.end(status.replayed)
	own := i.describeCopy(i.server, w, extent.End)
	i.noteConfirmed(&own, w, status, extent)

	// After a crash, only the record shows that this copy has lost WAL, so it must reach the disk before the verdict.
	if !own.Has(own.Stored) {
		i.ledger.awaitSaved(ctx)
	}

	caughtUp := i.state.CaughtUpAt != lineage.Point{} && own.Has(i.state.CaughtUpAt)
	own.Intact = status.consistent && caughtUp && status.received <= extent.Partial
	return own
}

// noteConfirmed raises a candidate's stored position to what its running server has confirmed to the primary. If that WAL
// is no longer readable, the copy then counts as shortened, also after a restart has erased the server's positions.
func (i *instance) noteConfirmed(own *lineage.Copy, w *walFiles, status standbyStatus, extent wal.Extent) {
	// An intact standby can have received the first part of a record, which recovery discards.
	confirmed := status.replayed
	if status.received > extent.Partial {
		confirmed = status.received
	}

	// The positions name no timeline, so they count once replay has reached the current one. Evidence of an earlier loss stays.
	onCurrentTimeline := status.replayed > w.history.Start()
	if onCurrentTimeline && own.Has(own.Stored) && uint64(confirmed) > own.Stored.Offset {
		own.Stored = w.history.Position(confirmed).Tip()
		i.noteStored(confirmed)
	}
}

// askPositions returns the positions of the copies of this database whose nodes answer in time.
func (i *instance) askPositions(ctx context.Context, w *walFiles, own lineage.Copy, wait time.Duration) []lineage.Peer {
	var peers []lineage.Peer
	id, _ := systemID(i.spec.DataDirectory)
	for n, answer := range i.askAll(ctx, &i.goal, wait, w.tail(own.Position)) {
		if peer := i.goal.Peers[n]; answer.SystemID == id {
			peers = append(peers, lineage.Peer{
				Node: peer.Name, InSync: peer.Required, Position: answer.Position, Condition: answer.Condition,
				Conflict: answer.Conflict || w.contradicts(own, answer.Tail),
			})
		}
	}
	return peers
}

// askAll returns an answer for each of the goal's peers, which is empty if there was none. It keeps asking the required ones, whose
// agents may be starting.
func (s *server) askAll(ctx context.Context, goal *resourcetype.Goal, wait time.Duration, tail walTail) []walAnswer {
	answers := make([]walAnswer, len(goal.Peers))
	var asking sync.WaitGroup
	for n, peer := range goal.Peers {
		if !peer.Up || peer.Name == s.inst.NodeName {
			continue
		}
		limit := wait
		if !peer.Required {
			limit = min(wait, outOfSyncWait)
		}
		asking.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, limit)
			defer cancel()
			_ = await(ctx, func() (bool, error) {
				var err error
				answers[n], err = askWAL(ctx, goal, peer.Name, walRequest{Operation: walPosition, Tail: tail})
				return !peer.Required || !worthRepeating(err), nil
			})
		})
	}
	asking.Wait()
	return answers
}

// worthRepeating is false for an answer, and for the refusal of an older agent.
func worthRepeating(err error) bool {
	return err != nil && !errors.Is(err, resourcetype.ErrNotInView) && !problem.IsUnknownRequest(err)
}

// catchUp copies the WAL by which a peer is ahead on this copy's timeline, and returns the new position. Standbys often differ by the
// last unacknowledged commits, and copying those is faster than moving the group.
func (i *instance) catchUp(ctx context.Context, w *walFiles, own lineage.Copy, peers []lineage.Peer) lineage.Position {
	ahead := lineage.Ahead(own, peers)
	if ahead == nil || ahead.End-own.End > maxCatchUp || w.history.Mark() != own.Tip().Branch {
		return own.Position
	}
	from := timeline.LSN(own.End)
	if err := i.fetchWAL(ctx, &i.goal, w, ahead.Node, from, timeline.LSN(ahead.End)); err != nil {
		i.inst.Log.Error(err, "Failed to copy WAL from a more advanced instance", "node", ahead.Node)
		others := slices.DeleteFunc(slices.Clone(peers), func(p lineage.Peer) bool { return p.Node == ahead.Node })
		return i.catchUp(ctx, w, own, others)
	}
	return w.history.Position(w.end(from).End)
}

// refusePromotion makes the instance unfit until it has caught up with a primary.
func (i *instance) refusePromotion(better []string, why string) error {
	i.missingWrites = why + ". It may be damaged or come from a snapshot, and is repaired once a complete copy is promoted. " +
		manual.Commands("kubectl quorate promote would give up the missing writes")
	return &resourcetype.RefusedError{Better: better, Err: errors.New(i.missingWrites)}
}

// reportMissingWrites adds the last refusal to the state of an instance that could otherwise be promoted.
func (i *instance) reportMissingWrites(state *resourcetype.InstanceState) {
	if i.missingWrites == "" || !state.Ready {
		return
	}
	state.Ready, state.Forcible = false, true
	if state.Reason != v1alpha1.InstanceReasonDiverged {
		state.Reason, state.Message = v1alpha1.InstanceReasonMissingWrites, i.missingWrites
	}
}

// markTimeline makes the history of a newly promoted server unique, and records whether it has every acknowledged write.
func (i *instance) markTimeline() error {
	history, err := readHistory(i.spec.DataDirectory)
	if err != nil {
		return err
	}
	if history.Start() < i.state.Proof.End {
		return fmt.Errorf("recovery ended at %s, before the end of the WAL at %s", history.Start(), i.state.Proof.End)
	}
	suffix := ""
	if i.state.Proof.Verified {
		suffix = timeline.VerifiedSuffix
	} else if i.state.Proof.Altered {
		suffix = timeline.AlteredSuffix
	}
	start, err := markPromotion(i.spec.DataDirectory, suffix)
	if err != nil {
		return err
	}
	if i.goal.Forced {
		i.withdrawPartialSegment()
	}
	i.missingWrites = ""
	i.notes.update(i.server, func(n *notes) {
		n.Unmanaged, n.Damage = false, ""
		if i.goal.Forced || !history.Position(history.Start()).Has(n.Acknowledged) { // an operator has given those writes up
			forgetWrites(n)
		}
	})
	i.notes.reached.Store(start.Offset)
	i.noteStored(history.Start())
	return removeIfPresent(filepath.Join(i.spec.DataDirectory, keptMark))
}
