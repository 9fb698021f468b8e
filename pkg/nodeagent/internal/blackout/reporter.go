package blackout

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/plural"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
)

// Reasons of the Events about frozen groups.
const (
	reasonResumed = "FrozenGroupsResumed"
	reasonKilled  = "FrozenGroupsKilled"
)

const (
	// eventRetry is the interval between attempts to write an Event, and the timeout of one.
	eventRetry = 2 * time.Second
	// maxPending bounds the Events that wait for the API server.
	maxPending = 8
)

// ReporterConfig holds every input of a Reporter.
type ReporterConfig struct {
	Log      logr.Logger
	NodeName string
	// Objects returns the API cache, or nil before it was first filled.
	Objects func() *apicache.Reader
	Events  interface {
		WarnAboutNode(ctx context.Context, node *v1alpha1.Node, w kube.Warning) error
	}
}

// Reporter counts blackouts, and writes an Event of the Node for each that froze a group.
type Reporter struct {
	cfg           ReporterConfig
	pending       chan Outcome
	resumed, lost atomic.Uint64
}

// NewReporter returns a reporter. It calls nothing in cfg.
func NewReporter(cfg ReporterConfig) *Reporter {
	return &Reporter{cfg: cfg, pending: make(chan Outcome, maxPending)}
}

// Record takes the outcome of a blackout. It never blocks.
func (r *Reporter) Record(o Outcome) {
	if o.Resumed {
		r.resumed.Add(1)
	} else {
		r.lost.Add(1)
	}
	if o.Frozen == 0 {
		return
	}
	select {
	case r.pending <- o:
	default:
	}
}

// Counts returns how many blackouts have ended in the same generation, and how many in a new one.
func (r *Reporter) Counts() (resumed, lost uint64) { return r.resumed.Load(), r.lost.Load() }

// Run writes the Events until ctx ends.
func (r *Reporter) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case o := <-r.pending:
			for !r.write(ctx, o) {
				if tick.Sleep(ctx, eventRetry) != nil {
					return
				}
			}
		}
	}
}

func (r *Reporter) write(ctx context.Context, o Outcome) bool {
	objects := r.cfg.Objects()
	if objects == nil {
		return false
	}
	node, err := objects.Node(r.cfg.NodeName)
	if err == nil && node != nil {
		ctx, cancel := context.WithTimeout(ctx, eventRetry)
		defer cancel()
		err = r.cfg.Events.WarnAboutNode(ctx, node, warning(o))
	}
	if err != nil {
		r.cfg.Log.V(1).Info("Failed to write an Event; retrying", "reason", err.Error())
	}
	return err == nil
}

func warning(o Outcome) kube.Warning {
	note := fmt.Sprintf("the node lost quorum and froze %s for %s", plural.Count(o.Frozen, "group"), o.Lasted.Round(time.Millisecond))
	if o.Resumed {
		return kube.Warning{Reason: reasonResumed, Action: "Thaw", Note: note + "; quorum returned before any node took over"}
	}
	return kube.Warning{Reason: reasonKilled, Action: "Kill", Note: note + ", then killed them; check its heartbeat networks"}
}
