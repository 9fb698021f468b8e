package postgresql

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/replicas"
)

const (
	// requestRestart asks the primary's agent for the turn to restart. An error refuses it.
	requestRestart = "restart"
	// turnFile, in the run directory, keeps the last turn across a restart of the agent.
	turnFile   = "turn.json"
	turnFormat = 1
	// A standby counts as settled after two seconds, in which the cluster records it as in sync.
	settledQuery = `SELECT application_name, pid, state = 'streaming' AND sync_priority > 0 AND now() - backend_start NOT BETWEEN '0' AND '2s'
FROM pg_stat_replication`
)

// grantRestart lets one standby at a time restart, so that the others can still take over.
func (t *Type) grantRestart(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal, from string) error {
	s, err := newServer(inst)
	if err != nil {
		return err
	}
	if s.checkPrimary() != nil {
		return errNotPrimary
	}
	t.turns.Lock()
	defer t.turns.Unlock()
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	session := s.newSession()
	defer session.Close()
	rows, err := session.Rows(ctx, 3, settledQuery)
	if err != nil {
		return err
	}
	connections := map[string]replicas.Connection{}
	for _, row := range rows {
		connections[row[0]] = replicas.Connection{ID: row[1], Settled: row[2] == "t"}
	}
	var last replicas.Turn
	if raw, err := os.ReadFile(s.runPath(turnFile)); err == nil {
		if err := fileformat.Unmarshal(raw, turnFormat, &last); err != nil {
			return err
		}
	}
	if node := last.Awaited(time.Now(), from, goal.Peers, connections); node != "" {
		return fmt.Errorf("waiting until %s is in sync", node)
	}
	raw, err := fileformat.Marshal(turnFormat, replicas.Turn{Node: from, Connection: connections[from].ID, At: time.Now()})
	if err != nil {
		return err
	}
	return s.writeRunFile(turnFile, string(raw), 0)
}

// mayRestart asks for this standby's turn. An older agent grants no turns, and expects its standbys to restart at once.
func (i *instance) mayRestart(ctx context.Context) bool {
	if i.goal.Primary == "" {
		return true // only paused replay asks for a restart then
	}
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	_, err := i.goal.Call(ctx, i.goal.Primary, []byte(requestRestart))
	if err == nil || problem.IsUnknownRequest(err) {
		return true
	}
	i.standby.limitsAt, i.checkRestartUntil = time.Time{}, time.Now().Add(reloadTime)
	i.note(reasonPendingRestart, "the standby will restart to apply a change: "+err.Error())
	return false
}
