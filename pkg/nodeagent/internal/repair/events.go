package repair

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/time/rate"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Reasons of the Events about repairs.
const (
	reasonRulesRestored   = "FirewallRulesRestored"
	reasonAddressRestored = "AddressRestored"
)

const (
	// eventDelay gathers the repairs after one reload into one Event.
	eventDelay = 200 * time.Millisecond
	// eventInterval is the least time between two rounds of Events, and the timeout of one write.
	eventInterval = 2 * time.Second
	// maxEventItems is how many repairs an Event names.
	maxEventItems = 8
)

// eventRecorder reports repairs as Events of the Node. It keeps them while the API server is unreachable.
type eventRecorder struct {
	log   logr.Logger
	write func(ctx context.Context, reason, note string) error
	wake  chan struct{}
	// logged limits the log to one repair a second after a burst.
	logged *rate.Limiter

	mu      sync.Mutex
	pending map[string][]string
}

func newEventRecorder(log logr.Logger, write func(ctx context.Context, reason, note string) error) *eventRecorder {
	return &eventRecorder{log: log, write: write, logged: rate.NewLimiter(1, 50), wake: make(chan struct{}, 1), pending: map[string][]string{}}
}

func (e *eventRecorder) addressRestored(what string) { e.add(reasonAddressRestored, what) }

func (e *eventRecorder) add(reason, what string) {
	if e.logged.Allow() {
		e.log.Info("Restored network configuration that another program changed", "restored", what)
	}
	e.queue(reason, what)
}

func (e *eventRecorder) queue(reason string, items ...string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, item := range items {
		if list := e.pending[reason]; len(list) <= maxEventItems && !slices.Contains(list, item) {
			e.pending[reason] = append(list, item)
		}
	}
	select {
	case e.wake <- struct{}{}:
	default:
	}
}

func (e *eventRecorder) run(ctx context.Context) {
	var last time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-e.wake:
		}
		if tick.Sleep(ctx, max(eventDelay, eventInterval-time.Since(last))) != nil {
			return
		}
		e.mu.Lock()
		batch := maps.Clone(e.pending)
		clear(e.pending)
		e.mu.Unlock()
		for reason, items := range batch {
			last = time.Now()
			if err := e.write(ctx, reason, repairNote(reason, items)); err != nil {
				e.log.V(1).Info("Failed to write an Event; retrying", "reason", err.Error())
				e.queue(reason, items...)
			}
		}
	}
}

func repairNote(reason string, items []string) string {
	note := "another program removed network configuration; the agent restored "
	if reason == reasonRulesRestored {
		note = "the firewall was reloaded or edited; the agent restored nftables "
	}
	note += strings.Join(items[:min(len(items), maxEventItems)], ", ")
	if len(items) > maxEventItems {
		note += " and more"
	}
	return state.Truncate(note, state.MaxProblemText)
}

func (r *Repairer) writeNodeEvent(ctx context.Context, reason, note string) error {
	w := r.cfg.API.Reader()
	if w == nil || !r.cfg.API.Reachable() {
		return errors.New("the API server is unreachable")
	}
	node, err := w.Node(r.cfg.NodeName)
	if err != nil || node == nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, eventInterval)
	defer cancel()
	return r.cfg.Events.WarnAboutNode(ctx, node, kube.Warning{Reason: reason, Action: "Repair", Note: note})
}
