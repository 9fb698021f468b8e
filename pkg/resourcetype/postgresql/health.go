package postgresql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/pgconf"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/wire"
)

// Reasons of an instance that runs, but needs attention.
const (
	reasonTooFewStandbys       = "TooFewStandbys"
	reasonRefusingClients      = "RefusingClients"
	reasonCertificateExpiring  = "CertificateExpiring"
	reasonSlotsNotSynchronized = "SlotsNotSynchronized"
)

// standbyProbePause is the pause between two health checks of a standby.
const standbyProbePause = 10 * time.Second

// fullQuery reports whether only reserved connections are left.
const fullQuery = `SELECT count(*) >= current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
	- coalesce(current_setting('reserved_connections', true)::int, 0) FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend'`

// probe runs a statement on a new connection, as a client would. A server without a free connection passes: it serves other clients,
// and they would fill its successor too. watchConnections reports that state.
func (s *server) probe(ctx context.Context, sql string) error {
	session := s.newSession()
	defer session.Close()
	if _, err := session.Query(ctx, sql); !wire.Full(err) {
		return err
	}
	return nil
}

// awaitCommit gives a primary that refuses connections healthTimeout to commit or exit.
func (s *server) awaitCommit(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	var last error
	failures := 0
	err := await(ctx, func() (bool, error) {
		if err := s.checkPrimary(); err != nil {
			return false, err
		}
		if last = s.probe(ctx, emptyCommit); last != nil && !wire.Busy(last) {
			failures++ // one is tolerated, because an administrator may have ended the session
		}
		return last == nil || failures > 1, nil
	})
	if last != nil && s.running() {
		return fmt.Errorf("the server cannot commit a transaction: %w", last)
	}
	return cmp.Or(err, last)
}

var errNoAnswer = fmt.Errorf("the standby has not answered a new connection for %s", healthTimeout)

// awaitAnswer returns nil if the server accepts a connection, its refusal, or errNoAnswer.
func (s *server) awaitAnswer() (refusal error) {
	ctx, cancel := context.WithTimeout(context.Background(), healthTimeout)
	defer cancel()
	err := await(ctx, func() (bool, error) {
		refusal = s.probe(ctx, "")
		_, refused := errors.AsType[*wire.ServerError](refusal)
		return refusal == nil || refused || !s.running(), nil
	})
	if err != nil {
		return errNoAnswer
	}
	return refusal
}

// watchStandby is the health check of an unpromoted server. The agent's open session and the replication stream do not show a
// frozen main process, which would make a promotion hang.
func (i *instance) watchStandby(ctx context.Context, state *resourcetype.InstanceState) {
	if i.copying != nil || state.Role == v1alpha1.RolePrimary || !i.running() {
		return
	}
	current := *i.server
	err := i.standby.probe.keepAfter(standbyProbePause, standbyProbePause, current.awaitAnswer)
	if !wire.Busy(err) {
		i.standby.refusing = replayWatch{}
	}
	switch {
	case errors.Is(err, errNoAnswer):
		if !i.goal.Frozen {
			i.inst.Log.Error(err, "Restarting a standby that hangs", "resource", i.inst.Resource.String())
			i.starts.noteStop()
			err = errors.Join(err, i.kill(ctx))
		}
		state.Ready = false
		state.Reason, state.Message = reasonRefusingClients, err.Error()
	case wire.Busy(err) && i.standby.refusing.stalled(i.server):
		// Without a primary, the standby may be waiting for WAL that will never come, and only its promotion ends that.
		state.Ready = state.Ready && i.goal.Primary == ""
		i.note(reasonRefusingClients, fmt.Sprintf("recovery has made no progress for %s (%v); see %s", replayTimeout, err, outlog.Path(i.inst)))
	}
}

// finishShutdown turns a shutdown that somebody else has begun into a fast one. A smart shutdown refuses new clients for as long as
// any session lasts. In maintenance, the agent only ends its own session.
func (i *instance) finishShutdown(ctx context.Context) {
	if i.copying != nil || !i.running() || !i.stopping() {
		return
	}
	i.session.Close()
	var err error
	switch {
	case i.goal.Frozen:
	case i.promoted():
		err = i.signal(unix.SIGINT)
	default:
		err = i.stop(ctx)
	}
	if err != nil {
		i.note(reasonRefusingClients, err.Error())
	}
}

// watchConnections reports a primary that has no connection left for a client.
func (i *instance) watchConnections(ctx context.Context) {
	if time.Since(i.primary.connectionsAt) > time.Second {
		row, err := i.sql().Row(ctx, 1, fullQuery)
		i.primary.connectionsAt, i.primary.full = time.Now(), err == nil && row[0] == "t"
	}
	if i.primary.full {
		i.note(reasonRefusingClients, "all connections are in use: end sessions, or raise max_connections")
	}
}

// note records something that this Reconcile reports unless it has another reason. The first note wins.
func (i *instance) note(reason, message string) {
	if i.noted.reason == "" {
		i.noted.reason, i.noted.message = reason, message
	}
}

// explain completes the result of a Reconcile.
func (i *instance) explain(state *resourcetype.InstanceState) {
	names, current := i.state.Names, i.currentAccess()
	primary := state.Role == v1alpha1.RolePrimary
	if current.TLS.enabled() && time.Now().Unix() > current.TLS.RenewBy {
		i.note(reasonCertificateExpiring, "renew the files of postgreSQL.tls: clients and standbys cannot verify this server after "+
			time.Unix(current.TLS.Expires, 0).UTC().Format(time.RFC3339))
	}
	if raised := slices.Sorted(maps.Keys(i.state.Raised)); primary && len(raised) > 0 {
		i.note(reasonNotApplied, "a server with logical slots cannot lower "+strings.Join(raised, ", ")+": restore the value or drop the slots, then move the group")
	}
	if primary && len(i.spec.AccessRules) > 0 {
		if err := pgconf.CheckLockOut(i.spec); err != nil {
			i.note(reasonNotApplied, err.Error())
		}
	}
	if tables := i.primary.unlogged.err; primary && tables != nil {
		i.note(v1alpha1.InstanceReasonUnreplicatedData, tables.Error())
	}
	i.reportStray()
	switch {
	case primary && len(names.Required) < names.Minimum:
		state.Reason = reasonTooFewStandbys
		state.Message = fmt.Sprintf("commits wait, because postgreSQL.minSynchronousStandbys is %d and the number of standbys in sync is %d: "+
			"bring back a standby, or lower the minimum", names.Minimum, len(names.Required))
	case !primary && current.Outdated:
		state.Ready = false
		state.Reason = cmp.Or(state.Reason, reasonNotApplied)
		state.Message = "this standby admits no clients and cannot be promoted, because its access differs from the primary's; " + state.Message
	case state.Reason == "":
		state.Reason, state.Message = i.noted.reason, i.noted.message
	}
}
