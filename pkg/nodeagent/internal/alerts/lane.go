package alerts

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/receiver"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	firstRetry = 15 * time.Second
	lastRetry  = 5 * time.Minute
	// checkInterval is how often a receiver's Secret and program are checked without sending.
	checkInterval  = 15 * time.Second
	defaultBeat    = time.Minute
	maxTokenLength = 64
)

// lane is this host's state for one receiver. It runs one delivery at a time, so a receiver that hangs delays no other.
type lane struct {
	planner
	spec   v1alpha1.AlertReceiver
	secret *v1alpha1.SecretReference

	busy bool
	// invalid is why this host could not send, and failure why its last delivery has failed.
	invalid, failure string
	// unreachable says that the failure is one that another host may not have.
	unreachable              bool
	pause                    time.Duration
	retryAt, checkAt, beatAt time.Time
	test                     v1alpha1.AgentAlertTest
	// deferrals has the next attempt for each recipient to whom this host has failed to deliver a mail that others got.
	deferrals map[string]deferral
}

// laneKey changes with the receiver's settings, because a new destination has been told nothing.
func laneKey(r *v1alpha1.AlertReceiver) string {
	encoded, _ := json.Marshal(r) // the API server has decoded it
	return r.Name + "/" + idOf(string(encoded))
}

// record takes the result of a delivery, and reports whether the message has arrived.
func (l *lane) record(err error, now time.Time) bool {
	busy, limited := errors.AsType[receiver.BusyError](err)
	partial := errors.As(err, new(receiver.PartialError)) || errors.As(err, new(receiver.DeferredError))
	l.failure = ""
	if err != nil {
		l.failure = state.Truncate(err.Error(), state.MaxProblemText)
	}
	l.unreachable = err != nil && !limited && !partial // a rate limit applies to the other hosts too
	if err == nil || partial {
		l.pause = 0
		l.retryAt = time.Time{}
		return true
	}
	l.pause = min(max(2*l.pause, firstRetry), lastRetry)
	l.retryAt = now.Add(max(l.pause, min(busy.RetryAfter, maxDamping)))
	return false
}

// advance starts what is due for a receiver. sends says that it is this host's turn.
func (n *Notifier) advance(ctx context.Context, l *lane, sends bool, now time.Time) {
	var entries ledger
	if l.spec.Heartbeat == nil {
		entries = l.plan(&n.observer.picture, now)
	}
	mayTry := !now.Before(l.retryAt) && l.invalid == ""
	beats := l.spec.Heartbeat != nil && n.observer.picture.complete
	recipient := l.dueRecipient(now)
	maySend := mayTry && sends
	switch token := n.testToken(l); {
	case l.busy:
	case token != "" && token != l.test.Token:
		n.send(ctx, l, n.notice("Test", "this is a test message", now), func(bool, error) {
			l.test = v1alpha1.AgentAlertTest{Receiver: l.spec.Name, Token: token, Error: l.failure}
			l.checkAt = time.Time{}
		})
	case maySend && entries != nil:
		n.sendEntries(ctx, l, entries)
	case maySend && recipient != "":
		n.redeliver(ctx, l, recipient)
	case maySend && beats && !now.Before(l.beatAt):
		l.beatAt = now.Add(cmp.Or(l.spec.Heartbeat.Interval, &metav1.Duration{Duration: defaultBeat}).Duration)
		n.send(ctx, l, nil, func(bool, error) {})
	default:
		n.maintain(ctx, l, mayTry, now)
	}
}

// maintain finds out whether a failure is over, which only a delivery can show, and whether the settings are usable.
func (n *Notifier) maintain(ctx context.Context, l *lane, mayTry bool, now time.Time) {
	switch {
	case mayTry && l.pause > 0 && n.cfg.Snapshot().Quorate():
		notice := n.notice("ReceiverReachable", "this host can deliver notifications again", now)
		n.send(ctx, l, notice, func(bool, error) {})
	case !now.Before(l.checkAt):
		l.checkAt = now.Add(checkInterval)
		n.inBackground(ctx, l, (*receiver.Target).Check, func(err error) {
			l.invalid = ""
			if err != nil {
				l.invalid = err.Error()
			}
		})
	}
}

func (n *Notifier) testToken(l *lane) string {
	token, name, _ := strings.Cut(n.cluster.Annotations[v1alpha1.TestAlertsAnnotation], "/")
	if name != "" && name != l.spec.Name || len(token) > maxTokenLength {
		return ""
	}
	return token
}

func (n *Notifier) notice(reason, message string, now time.Time) []receiver.Alert {
	return []receiver.Alert{{
		ID: idOf(n.cfg.Cluster, reason, n.cfg.NodeName), Status: receiver.Event, Severity: problem.Notice,
		Reason: reason, Object: "qnode/" + n.cfg.NodeName, Message: message, Since: now,
	}}
}

func (n *Notifier) sendEntries(ctx context.Context, l *lane, entries ledger) {
	for id, e := range entries {
		e.Alert.Message = state.Truncate(n.cfg.Secrets.Conceal(e.Alert.Message), 2*state.MaxProblemText)
		entries[id] = e
	}
	n.send(ctx, l, entries.alerts(), func(arrived bool, err error) {
		if arrived {
			n.cfg.Log.Info("Sent a notification", "receiver", l.spec.Name, "alerts", len(entries))
			l.recordSent(entries, err, time.Now())
		}
	})
}

func (n *Notifier) send(ctx context.Context, l *lane, list []receiver.Alert, done func(arrived bool, err error)) {
	m := &receiver.Message{Cluster: n.cfg.Cluster, Host: n.cfg.NodeName, Time: time.Now(), Alerts: list}
	n.inBackground(ctx, l, func(t *receiver.Target) error { return n.cfg.Deliver(ctx, t, m) }, func(err error) {
		if err != nil {
			n.cfg.Log.Error(err, "Failed to send a notification", "receiver", l.spec.Name)
		}
		done(l.record(err, time.Now()), err)
	})
}

// inBackground calls use with the receiver's credentials, and then done on the notifier's loop.
func (n *Notifier) inBackground(ctx context.Context, l *lane, use func(*receiver.Target) error, done func(error)) {
	l.busy = true
	target, ref := &receiver.Target{AlertReceiver: l.spec}, l.secret
	go func() {
		var err error
		if key := receiver.SecretKey(&target.AlertReceiver); key != "" && ref != nil {
			target.Secret, err = n.cfg.Secrets.GetWithKey(ctx, *ref, key)
		}
		if err == nil {
			err = use(target)
		}
		finish := func() {
			l.busy = false
			done(err)
		}
		select {
		case n.work <- finish:
		case <-ctx.Done():
		}
	}()
}
