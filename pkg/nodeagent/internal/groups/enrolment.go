package groups

import (
	"context"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// enrol brings the settings up to date, and reports whether the API's assignments may be applied.
func (rec *Reconciler) enrol(ctx context.Context, w *apicache.Reader) bool {
	usable, again := rec.cfg.Enroller.Sync(ctx, w)
	if again > 0 {
		rec.requeueAfter(again)
	}
	return usable
}

// Invalidate queues all groups again after a failed read.
func (rec *Reconciler) Invalidate(cause error) { rec.retry(cause, nil) }

// Fence stops all groups because the node is getting another id. It reports whether nothing is left.
func (rec *Reconciler) Fence(ctx context.Context, selfFence time.Duration) bool {
	rec.loop.view = model.ViewID{}
	left := rec.fence(ctx, selfFence)
	rec.cfg.Problems.Set(state.ProblemLeftover, leftoverProblems(left))
	return len(left) == 0
}

// Idle reports whether nothing runs on this node, and nothing may start.
func (rec *Reconciler) Idle() bool { return rec.loop.begun != 0 && !rec.loop.leftover && !rec.active() }

// Reset forgets the current generation, so that the next one begins as after a start of the agent.
func (rec *Reconciler) Reset() { rec.loop.begun = 0 }
