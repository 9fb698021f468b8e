package postgresql

import (
	"context"
	"math/bits"
	"time"

	"github.com/quorate/quorate/pkg/internal/lineage"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/replicas"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/wal"
)

const (
	// noteInterval is how often a primary notes its progress, and how often a standby asks for that of the archive.
	noteInterval = time.Second
	// figureInterval is how often the lag and the archive's backlog may change in the status.
	figureInterval = 10 * time.Second
	smallestLag    = 1 << 20
)

// roughly rounds down to a power of two, so that a figure rarely causes a write to the API server.
func roughly(n uint64) uint64 { return 1 << bits.Len64(n) >> 1 }

// noteAcknowledged notes how far the primary and all required standbys have stored the WAL. Every successor must have that much.
func (i *instance) noteAcknowledged(sample replicas.Sample) {
	if time.Since(i.primary.notedAt) < noteInterval || i.displaced() {
		return
	}
	history, err := readHistory(i.spec.DataDirectory)
	if err != nil {
		return
	}
	stored := sample.Flush
	for _, node := range i.state.Names.Required {
		var confirmed timeline.LSN
		for _, sender := range sample.Senders {
			if sender.Node == node {
				confirmed = sender.Flush
			}
		}
		stored = min(stored, confirmed)
	}
	if stored <= history.Start() {
		return
	}
	if i.state.ArchivePaused {
		i.state.ArchivePaused = false
		_ = i.configure() // the next Reconcile reports a failure
	}
	// WAL is also flushed and sent by whole pages, which can end inside a record. No copy can replay that part.
	if stored%wal.PageSize == 0 {
		return
	}
	i.primary.notedAt = time.Now()
	i.notes.reached.Store(uint64(stored))
	i.noteStored(stored)
	i.notes.update(i.server, func(n *notes) { n.Acknowledged = history.Position(stored).Tip() })
}

// noteReceived notes how far a streaming standby has stored the WAL. The primary acknowledges commits before the standby
// replays them, and a restart erases the server's own positions. Only this note then shows that such WAL is missing.
func (i *instance) noteReceived(status standbyStatus) {
	stored := max(status.received, status.replayed)
	if stored == i.standby.noted || time.Since(i.standby.notedAt) < noteInterval {
		return
	}

	if stored > status.replayed {
		// The position names no timeline, so it counts once replay has reached the current one. At the end of a page it
		// can be inside a record, which recovery discards.
		history, err := readHistory(i.spec.DataDirectory)
		if err != nil || status.replayed <= history.Start() || stored%wal.PageSize == 0 {
			return
		}
	}

	i.standby.noted, i.standby.notedAt = stored, time.Now()
	i.noteStored(stored)
}

// noteStored records WAL that the running server has flushed.
func (i *instance) noteStored(end timeline.LSN) {
	id, errID := systemID(i.spec.DataDirectory)
	history, errHistory := readHistory(i.spec.DataDirectory)
	if errID != nil || errHistory != nil {
		return
	}
	i.ledger.update(i.server, func(r *hostRecord) {
		r.SystemID, r.Stored, r.Standby = id, history.Position(end).Tip(), !i.state.Promoted
	})
}

// noteUnmanagedRun precedes a start, which removes the evidence.
func (i *instance) noteUnmanagedRun() {
	if i.ranUnmanaged(i.server) {
		i.notes.update(i.server, func(n *notes) { n.Unmanaged = true })
	}
}

// trackPrimary asks the standby's primary how far its WAL and its archive go.
func (i *instance) trackPrimary(ctx context.Context, status standbyStatus) {
	caughtUp := i.state.CaughtUpAt != lineage.Point{} && uint64(status.replayed) >= i.state.CaughtUpAt.Offset
	if caughtUp && status.streaming && i.standby.tracked == i.state.Upstream {
		i.missingWrites = ""
		i.notes.update(i.server, forgetWrites)
		i.noteReceived(status)
	}
	following := i.goal.Primary != "" && i.goal.Primary == i.state.Upstream.Node
	changed := i.standby.tracked != i.state.Upstream
	if !following || !changed && time.Now().Before(i.standby.trackAt) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	answer, err := askWAL(ctx, &i.goal, i.goal.Primary, walRequest{Operation: walPosition})
	if err != nil || !answer.Primary {
		return
	}
	if changed && !caughtUp {
		i.state.CaughtUpAt = answer.Position.Tip()
		_ = i.configure() // the next Reconcile reports a failure
	}
	i.standby.tracked, i.standby.trackAt = i.state.Upstream, time.Now().Add(i.trackInterval())
	if status.consistent {
		i.noteLag(timeline.LSN(answer.Position.End), status.replayed)
		i.followArchive(ctx, answer.Archived)
	}
}

func (i *instance) trackInterval() time.Duration {
	if i.archives() {
		return noteInterval
	}
	return figureInterval
}

func (i *instance) noteLag(primary, replayed timeline.LSN) {
	if time.Since(i.standby.lagAt) < figureInterval {
		return
	}
	i.standby.lag, i.standby.lagAt = 0, time.Now()
	if primary >= replayed+smallestLag {
		i.standby.lag = int64(roughly(uint64(primary - replayed)))
	}
}
