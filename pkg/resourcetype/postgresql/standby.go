package postgresql

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

const (
	standbyPoll = 500 * time.Millisecond
	// connectTime is how long a standby may take to connect before that is reported.
	connectTime = 3 * time.Second
	// replayTimeout is how long a standby that accepts no connections may stay in one WAL segment.
	replayTimeout = 2 * time.Minute
	// failuresBeforeClone is the number of failed recoveries after which the data counts as damaged.
	failuresBeforeClone = 3
)

const standbyQuery = `SELECT pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn(), pg_is_wal_replay_paused(),
	EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')`

// standbyMemory is what the agent knows about a running standby.
type standbyMemory struct {
	// connectedAt is when the standby last streamed or was given a primary.
	connectedAt time.Time
	// diverged is the promotion that the data was found to have diverged from, and repair is what it needs.
	diverged upstream
	repair   repair
	// tracked is the promotion that trackPrimary last heard, and trackAt is when to ask again.
	tracked                    upstream
	trackAt, lagAt, verifiedAt time.Time
	lag                        int64
	slotsDropped               bool
	limitsAt                   time.Time
	replay                     replayWatch
	accessAt                   time.Time
	// noted is the position that noteStored last got.
	noted   timeline.LSN
	notedAt time.Time
	// probe and refusing belong to watchStandby.
	probe    periodic
	refusing replayWatch

	readiness readinessMemory
}

// standbyStatus is what a standby says about itself. The zero value is one that does not accept connections.
type standbyStatus struct {
	consistent, streaming, paused bool
	// received is 0 until the server has replayed all WAL on its disk and asked a primary for more.
	received, replayed timeline.LSN
}

// replayWatch notices that recovery has stopped, without a connection to the server.
type replayWatch struct {
	title string
	since time.Time
}

func (w *replayWatch) stalled(s *server) bool {
	if _, title := s.activity("startup"); title != w.title || w.since.IsZero() {
		w.title, w.since = title, time.Now()
	}
	return time.Since(w.since) > replayTimeout
}

// observe returns the state of an unpromoted instance. It changes nothing but the mark of a rewind that has become consistent.
func (i *instance) observe(ctx context.Context, kind dataKind) (resourcetype.InstanceState, standbyStatus) {
	state := resourcetype.InstanceState{Role: v1alpha1.RoleStopped, Empty: kind == dataNone, Again: standbyPoll}
	state.Ready = kind == dataUnclaimed || kind == dataUsable && i.starts.failures == 0
	if !i.running() {
		return state, standbyStatus{}
	}
	state.Role = v1alpha1.RoleReplica
	status := i.queryStandby(ctx)
	i.standby.readiness.status = status
	if !status.consistent {
		if kind == dataRewound {
			state.Role = v1alpha1.RoleSyncing
		}
		return state, standbyStatus{}
	}
	state.LagBytes = i.standby.lag
	i.starts.noteHealthy(time.Now())
	state.Ready = kind == dataUsable || kind == dataRewound && i.clearMarks(rewoundMark) == nil
	if i.goal.Primary == "" || !status.streaming {
		history, err := readHistory(i.spec.DataDirectory)
		if err != nil {
			history.Timeline = 0
		}
		state.Position = replication.WALPosition(history.Timeline, uint64(max(status.received, status.replayed)))
	}
	return state, status
}

func (i *instance) queryStandby(ctx context.Context) standbyStatus {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	row, err := i.sql().Row(ctx, 4, standbyQuery)
	if err != nil {
		return standbyStatus{}
	}
	status := standbyStatus{consistent: true, received: lsn(row[0]), replayed: lsn(row[1]), paused: row[2] == "t", streaming: row[3] == "t"}
	i.notes.reached.Store(uint64(status.replayed))
	return status
}

// reconcileStandby keeps the server running, and streaming from the goal's primary.
func (i *instance) reconcileStandby(ctx context.Context, kind dataKind) (resourcetype.InstanceState, error) {
	if err := i.keepRunning(ctx); err != nil {
		return i.startFailed(ctx, err)
	}
	rejected := i.acceptSpec(ctx)
	state, status := i.observe(ctx, kind)
	if i.state.Starting != nil && status.consistent {
		i.state.Starting, i.state.Working = nil, i.state.Starting
	}
	if err := i.configure(); err != nil {
		return state, err
	}
	if rejected != nil {
		state.Reason, state.Message = reasonNotApplied, rejected.Error()
	}
	if i.wasPutBack() {
		return i.reportPutBack(state), nil
	}
	i.trackPrimary(ctx, status)
	// A standby keeps streaming while its node has no view: the primary may be waiting for it.
	if status.streaming && i.state.Upstream.Node != "" && (i.goal.Primary == "" || i.goal.Primary == i.state.Upstream.Node) {
		i.standby.connectedAt = time.Now()
		i.failedCopy = copyFailure{}
		i.guardData()
		i.keepVerifying()
		state.DataID = i.dataID() // an operator may know of damage that no check finds
		return state, i.maintainStandby(ctx, status)
	}
	src, err := i.findSource(ctx, &state)
	if src != nil {
		return i.join(ctx, state, status, src)
	}
	if err == nil { // no primary
		return state, i.follow(upstream{})
	}
	if time.Since(i.standby.connectedAt) > connectTime {
		state.Reason, state.Message = reasonNotStreaming, err.Error()
	}
	return state, nil
}

// keepRunning starts the server unless it runs or has failed too recently.
func (i *instance) keepRunning(ctx context.Context) error {
	if i.running() {
		if i.state.Port == i.spec.Port && !i.state.NoHotStandby {
			return nil
		}
		if err := i.stop(ctx); err != nil {
			return err
		}
	}
	if !i.starts.startedAt.IsZero() && !i.state.Promoted {
		i.noteExit(exited(i.inst))
	}
	if err := i.stopStray(ctx); err != nil {
		return err
	}
	if time.Now().Before(i.starts.retryAt) {
		return i.starts.lastError
	}
	err := i.start(ctx, true)
	if err != nil && ctx.Err() == nil {
		if i.noteExit(err) {
			return i.keepRunning(ctx)
		}
	}
	i.standby.connectedAt = time.Now()
	return err
}

// noteExit counts a failure of the server. If it did not start with changed parameters, such as more memory than the host has, noteExit
// goes back to those that worked, and reports that. Otherwise one edit would stop every standby.
func (i *instance) noteExit(err error) (reverted bool) {
	tried, working := i.state.Starting, i.state.Working
	if tried == nil || working == nil || slices.Equal(*tried, *working) {
		i.starts.noteFailure(time.Now(), err)
		return false
	}
	i.starts.noteStop()
	i.rejected, i.rejection = *tried, fmt.Errorf("postgreSQL.parameters are not applied; correct them: %w", err)
	i.state.Parameters, i.state.Starting = *working, nil
	return true
}

// startFailed replaces data that the server cannot recover, if the primary has everything that was acknowledged.
func (i *instance) startFailed(ctx context.Context, err error) (resourcetype.InstanceState, error) {
	state := resourcetype.InstanceState{Role: v1alpha1.RoleStopped, DataID: i.dataID()}
	damaged := i.starts.failures >= failuresBeforeClone && !i.starts.recloned && strings.Contains(outlog.Last(i.inst), "startup process")
	if !damaged || i.wasPutBack() {
		return state, err
	}
	src, _ := i.findSource(ctx, &state)
	if src == nil {
		return state, err
	}
	state, err = i.overwrite(ctx, state, src, i.blindRepair(src, "the server cannot recover its data"))
	i.starts.recloned = i.copying != nil
	return state, err
}

// maintainStandby drops the slots of an earlier promotion, which would keep WAL, and restarts the server if its parameters need that.
func (i *instance) maintainStandby(ctx context.Context, status standbyStatus) error {
	query, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	if !i.standby.slotsDropped {
		i.standby.slotsDropped = i.keepSlots(query, nil) == nil
	}
	i.keepFailoverSlots(query)
	restart := i.goal.Primary != "" && i.pendingRestart(query) != ""
	restart = i.needsOtherLimits(ctx, status) || restart
	if !restart || !i.mayRestart(ctx) {
		return errors.Join(i.releaseUnlogged(), i.followAccess(query), i.refetchWAL(ctx, status.received))
	}
	i.inst.Log.Info("Restarting the standby to apply parameters", "resource", i.inst.Resource.String())
	return i.restartStandby(ctx)
}

// restartStandby needs the permission of mayRestart.
func (i *instance) restartStandby(ctx context.Context) error {
	defer i.goal.Wake()
	return errors.Join(i.stop(ctx), i.keepRunning(ctx))
}

// needsOtherLimits reports whether the WAL has changed the limits that the standby must be started with.
func (i *instance) needsOtherLimits(ctx context.Context, status standbyStatus) bool {
	if !status.paused && len(i.state.Raised) == 0 || time.Since(i.standby.limitsAt) <= 30*time.Second {
		return false
	}
	i.standby.limitsAt = time.Now()
	control, err := i.controlData(ctx)
	return err == nil && !maps.Equal(raisedLimits(i.state.Parameters, control), i.state.Raised)
}

// follow points the standby at a primary, or at none.
func (i *instance) follow(u upstream) error {
	if u != i.state.Upstream {
		i.state.Upstream, i.standby.connectedAt = u, time.Now()
		i.verification.stop()
	}
	return i.configure()
}

// detach returns once no more WAL can arrive from a former primary.
func (i *instance) detach(ctx context.Context) error {
	if err := i.follow(upstream{}); err != nil {
		return err
	}
	return i.endReceiver(ctx)
}

// endReceiver returns once the present WAL receiver has exited. A standby that has a primary starts a new one.
func (i *instance) endReceiver(ctx context.Context) error {
	pid, _ := i.auxiliary("walreceiver")
	receiver, err := i.openIn(serverCgroup, pid)
	if receiver == nil {
		return err
	}
	defer receiver.Close()
	_ = receiver.Signal(unix.SIGTERM) // fails only if it has exited
	return receiver.Wait(ctx)
}
