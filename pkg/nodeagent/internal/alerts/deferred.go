package alerts

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/receiver"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// A mail server may accept a message for some recipients, and refuse it temporarily for others. The message then counts
// as sent, so that a full mailbox delays nothing for the other recipients. Its entries in the ledger name the deferred
// recipients, so any host can repeat it to them alone, also after a restart.

// deferral is the back-off for one recipient.
type deferral struct {
	pause   time.Duration
	retryAt time.Time
}

// recordSent adds the entries of a message to the ledger. err is the result of a delivery to at least one recipient.
func (l *lane) recordSent(entries ledger, err error, now time.Time) {
	deferred, _ := errors.AsType[receiver.DeferredError](err)
	for id, e := range entries {
		e.Deferred = deferred.To
		entries[id] = e
	}
	l.told.merge(entries)

	for _, address := range deferred.To {
		l.postpone(address, now)
	}
}

func (l *lane) postpone(address string, now time.Time) {
	if l.deferrals == nil {
		l.deferrals = map[string]deferral{}
	}
	pause := min(max(2*l.deferrals[address].pause, firstRetry), lastRetry)
	l.deferrals[address] = deferral{pause: pause, retryAt: now.Add(pause)}
}

// dueRecipient returns a deferred recipient whose pause is over, or "".
func (l *lane) dueRecipient(now time.Time) string {
	for _, e := range l.told {
		for _, address := range e.Deferred {
			if !now.Before(l.deferrals[address].retryAt) {
				return address
			}
		}
	}
	return ""
}

// redeliver sends one recipient the entries that it lacks. An entry that has been replaced since is not sent.
func (n *Notifier) redeliver(ctx context.Context, l *lane, address string) {
	entries := maps.Clone(l.told)
	maps.DeleteFunc(entries, func(_ string, e entry) bool { return !slices.Contains(e.Deferred, address) })
	m := &receiver.Message{Cluster: n.cfg.Cluster, Host: n.cfg.NodeName, Time: time.Now(), Alerts: entries.alerts()}

	deliver := func(t *receiver.Target) error { return n.cfg.Deliver(ctx, t.Only(address), m) }
	n.inBackground(ctx, l, deliver, func(err error) {
		l.failure = ""
		if err != nil {
			n.cfg.Log.Error(err, "Failed to repeat a notification", "receiver", l.spec.Name, "recipient", address)
			l.failure = state.Truncate(err.Error(), state.MaxProblemText)
		}
		if err != nil && !errors.As(err, new(receiver.RejectedError)) {
			l.postpone(address, time.Now())
			return
		}

		delete(l.deferrals, address)
		for id, e := range entries {
			e.Deferred = slices.DeleteFunc(slices.Clone(e.Deferred), func(other string) bool { return other == address })
			e.SentAt = e.SentAt.Add(time.Nanosecond) // the later entry wins on the other hosts
			entries[id] = e
		}
		l.told.merge(entries)
	})
}
