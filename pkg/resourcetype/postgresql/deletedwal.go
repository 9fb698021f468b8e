package postgresql

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

// PostgreSQL does not notice that a standby's WAL files were deleted. The standby goes on confirming commits into its open
// file, but can neither restart nor be promoted with them.

const (
	// segmentsPause is the time between two checks of a standby's WAL files.
	segmentsPause = 2 * time.Second
	// refetchPause lets a check show the result of one attempt to get the files back before the next attempt.
	refetchPause = 3 * segmentsPause
	// refetchRestartPause keeps a wrong diagnosis from restarting the standby again and again.
	refetchRestartPause = 10 * time.Minute
)

// refetchMemory holds the times of the last attempts of refetchWAL.
type refetchMemory struct{ reconnectedAt, restartedAt time.Time }

// deletedWAL returns the result of the last check of a standby that has received WAL up to a position.
func (i *instance) deletedWAL(received timeline.LSN) error {
	current := *i.server
	return i.standby.readiness.segments.keepAfter(readinessDelay, segmentsPause, func() error { return current.checkSegments(received) })
}

// refetchWAL makes a streaming standby get deleted files from the primary again. It changes no file itself.
//
// A new WAL receiver fetches the timeline's history and the whole current segment, so confirmed commits are stored again.
// Only a restart asks for earlier segments. A promotion does not need those, so the restart can wait for its turn.
func (i *instance) refetchWAL(ctx context.Context, received timeline.LSN) error {
	last := &i.refetch
	missing := i.deletedWAL(received)
	sinceReconnect := time.Since(last.reconnectedAt)
	if missing == nil || i.goal.Primary == "" || sinceReconnect < refetchPause {
		return nil
	}

	mayRestart := sinceReconnect < 2*refetchPause && time.Since(last.restartedAt) > refetchRestartPause
	if mayRestart && i.mayRestart(ctx) {
		i.inst.Log.Error(missing, "Restarting the standby to fetch its WAL again", "resource", i.inst.Resource.String())
		last.restartedAt = time.Now()
		return i.restartStandby(ctx)
	}

	i.inst.Log.Error(missing, "Reconnecting the standby to fetch its WAL again", "resource", i.inst.Resource.String())
	last.reconnectedAt = time.Now()
	return i.endReceiver(ctx)
}

// reportDeletedWAL marks a standby as damaged if it streams, or cannot recover, without WAL that it needs.
func (i *instance) reportDeletedWAL(state *resourcetype.InstanceState) {
	if state.Reason != "" || i.copying != nil || state.Role != v1alpha1.RoleReplica && state.Role != v1alpha1.RoleStopped {
		return
	}

	// A consistent standby without a primary may still serve, so it is left to the comparison that precedes every promotion.
	status := i.standby.readiness.status
	recovering := state.Role == v1alpha1.RoleReplica && !status.consistent
	following := status.streaming && i.goal.Primary != ""
	if state.Ready && !recovering && !following {
		return
	}

	if err := i.deletedWAL(status.received); err != nil {
		state.Ready = false
		state.DataID = i.dataID()
		state.Reason = v1alpha1.InstanceReasonDataDamaged
		state.Message = "this standby could neither restart nor take over, because " + err.Error()
	}
}

// checkSegments fails if a file that recovery needs, from the last restartpoint to a position, is known to be missing.
func (s *server) checkSegments(received timeline.LSN) error {
	w, err := s.openWAL()
	if errors.Is(err, errNoSegment) {
		return err
	} else if err != nil {
		return nil // the other checks report a directory that cannot be read
	}
	defer w.close()

	// The names are sorted, so each start gets the file of its newest timeline.
	present := map[timeline.LSN]string{}
	for _, name := range w.segments() {
		start, _ := timeline.SegmentStart(name, uint64(w.segmentSize))
		present[start] = name
	}

	// The server removes older segments after it has updated the control file, so that must be read after the list.
	control, err := readControlHead(s.spec.DataDirectory)
	last := max(received, control.redo+1) - 1
	for at := w.segmentStart(control.redo); err == nil && at <= last; at += w.segmentSize {
		if present[at] == "" {
			return fmt.Errorf("the WAL segment at %s was deleted from %s", at, walDir)
		}
	}

	// The first timeline has no history file.
	current := timeline.OfSegment(present[w.segmentStart(last)])
	if history := timeline.FileName(current); current > 1 && !w.has(history) {
		return fmt.Errorf("%s was deleted from %s", history, walDir)
	}
	return nil
}
