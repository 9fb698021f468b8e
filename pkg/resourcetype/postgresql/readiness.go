package postgresql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// Reasons of an instance that has the data, but would serve it late or badly.
const (
	reasonHostDiffers  = "HostDiffers"
	reasonReplayBehind = "ReplayBehind"
	reasonReplayPaused = "ReplayPaused"
	reasonConfigEdited = "ConfigEdited"
	reasonUnusedSlots  = "UnusedSlots"
)

const (
	// readinessDelay keeps the checks out of the way of a start, and readinessPause is the pause between them.
	readinessDelay = 2 * time.Second
	readinessPause = 30 * time.Second
	// maxReplayBacklog is the most WAL that a planned move may have to replay while the database is down.
	maxReplayBacklog = 128 << 20
)

// unusedSlotsQuery names users' slots that keep more WAL on a standby than it would keep anyway.
const unusedSlotsQuery = `SELECT slot_name FROM pg_replication_slots s
WHERE NOT active AND NOT starts_with(slot_name, '` + slotPrefix + `') AND (to_jsonb(s)->'synced')::bool IS NOT TRUE
	AND pg_is_in_recovery()
	AND pg_last_wal_replay_lsn() - restart_lsn > pg_size_bytes(current_setting('wal_keep_size')) ORDER BY 1`

// endReadersQuery ends the transactions of a standby's clients if replay waits for one of them.
const endReadersQuery = `SELECT pg_terminate_backend(pid) FROM pg_stat_get_activity(NULL)
WHERE backend_type = 'client backend' AND pid <> pg_backend_pid() AND state <> 'idle'
	AND EXISTS (SELECT FROM pg_stat_get_activity(NULL) WHERE backend_type = 'startup'
		AND (wait_event_type IN ('Lock', 'BufferPin') OR starts_with(wait_event, 'RecoveryConflict')))`

// readinessMemory belongs to reportReadiness.
type readinessMemory struct {
	host, slots, links, segments periodic
	// status is the last answer of a standby.
	status standbyStatus
	// edited is the result of editedConfig at the time editedAt.
	edited   string
	editedAt time.Time
}

// reportReadiness adds to the state what would keep this server from serving at once and completely.
//
// Such a standby is unfit only while it streams from a primary, so that no planned move stops that primary for it.
// Once the primary is gone, part of the service is better than none, and the standby is merely the last choice.
func (i *instance) reportReadiness(state *resourcetype.InstanceState) {
	memory := &i.standby.readiness
	replica := state.Role == v1alpha1.RoleReplica
	if !replica && state.Role != v1alpha1.RolePrimary {
		return
	}
	status, current := memory.status, *i.server
	primaryServes := replica && status.streaming && i.goal.Primary != "" && i.goal.Primary == i.state.Upstream.Node
	result := memory.host.keepAfter(readinessDelay, readinessPause, current.checkHost)
	if found, ok := errors.AsType[*hostError](result); ok {
		i.note(reasonHostDiffers, found.Error())
		state.Score -= 2
		state.Ready = state.Ready && (!primaryServes || len(found.missing) == 0)
	}
	if err := memory.links.keepAfter(readinessDelay, readinessPause, current.checkLinks); err != nil {
		i.note(reasonLinkedData, err.Error())
	}
	i.reportEditedConfig()
	if replica {
		i.reportStandbyReadiness(state, primaryServes)
	}
}

// reportStandbyReadiness is the part of reportReadiness that does not apply to a primary.
func (i *instance) reportStandbyReadiness(state *resourcetype.InstanceState, primaryServes bool) {
	memory := &i.standby.readiness
	status, current := memory.status, *i.server

	if status.received > status.replayed+maxReplayBacklog {
		i.note(reasonReplayBehind, fmt.Sprintf("over %d MiB of WAL are not replayed yet, which would delay a promotion: "+
			"wait, end long queries on this standby, or resume a paused replay", maxReplayBacklog>>20))
		state.Score--
		state.Ready = state.Ready && !primaryServes
	}
	if status.paused {
		i.reportPausedReplay(state)
	}
	if err := memory.slots.keepAfter(readinessDelay, readinessPause, current.checkUnusedSlots); err != nil {
		i.note(reasonUnusedSlots, err.Error())
	}
}

// reportPausedReplay leaves the pause alone, because an operator may need it for a dump. A promotion ends it.
func (i *instance) reportPausedReplay(state *resourcetype.InstanceState) {
	const message = "replay is paused on this standby, so it cannot follow a new primary after a move or failover"
	state.Score--
	i.note(reasonReplayPaused, message)
	if state.Reason == reasonNotStreaming {
		state.Reason, state.Message = reasonReplayPaused, message+"; "+state.Message
	}
}

// reportEditedConfig reports an edit of the generated files, which no other server has. It does not undo the edit,
// because clients may depend on it.
func (i *instance) reportEditedConfig() {
	memory := &i.standby.readiness
	if time.Since(memory.editedAt) > time.Second {
		memory.edited, memory.editedAt = i.editedConfig(), time.Now()
	}

	if memory.edited != "" {
		i.note(reasonConfigEdited, memory.edited+" was edited by hand: the change is lost at the next move, failover or restart")
	}
}

// checkUnusedSlots drops nothing, because a consumer may still need its slot after a move back.
func (s *server) checkUnusedSlots() error {
	names := s.queryNames(unusedSlotsQuery)
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("the unused replication slots %s keep WAL on this standby: "+
		"drop them here with pg_drop_replication_slot", listSome(names))
}

// queryNames runs a query with one column on a new connection. After an error it returns nothing.
func (s *server) queryNames(query string) []string {
	ctx, cancel := context.WithTimeout(context.Background(), healthTimeout)
	defer cancel()
	session := s.newSession()
	defer session.Close()
	rows, _ := session.Rows(ctx, 1, query)
	return slices.Concat(rows...)
}

// unblockReplay lets a promotion pass a query on the standby. Recovery does not reload max_standby_streaming_delay
// while it waits for a query.
func (i *instance) unblockReplay(ctx context.Context) {
	if i.state.NoHotStandby {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	_, _ = i.sql().Query(ctx, endReadersQuery) // the caller repeats it
}
