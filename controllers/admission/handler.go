package admission

import (
	"context"
	"strings"
	"sync"
	"time"

	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/quorate/quorate/controllers/inventory"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/impact"
)

const (
	// Path is where the webhook is served.
	Path = "/changes"
	// Budget is how long an answer takes at most. The API server waits for twice as long (config/webhook).
	Budget = time.Second
	// respite is for how long nothing is simulated of a cluster that was too large for the budget, or a manager that was too busy: who applies a
	// thousand objects waits once, and not a thousand times.
	respite = time.Minute
)

// tooLate is the warning instead of those for which there was no time.
const tooLate = "timed out working out which groups this change moves or stops: run kubectl quorate simulate --event apply=FILE"

// Handler answers about changes. It is never in the way: whatever it cannot do, it lets through.
type Handler struct {
	Inventory *inventory.Reader
	Clock     clock.PassiveClock
	// Precedence lets answers wait while decisions are being written; nil for never.
	Precedence *inventory.Precedence
	// Budget is that of an answer; Budget, the constant, if it is 0.
	Budget time.Duration

	one  sync.Mutex // one simulation at a time: the processor is there for decisions
	mu   sync.Mutex
	late map[string]time.Time // by cluster, until when nothing is simulated
}

// Handle implements admission.Handler.
func (h *Handler) Handle(ctx context.Context, req admission.Request) admission.Response {
	budget := h.Budget
	if budget == 0 {
		budget = Budget
	}
	ctx, cancel := context.WithTimeout(ctx, budget)
	defer cancel()
	verdict, err := h.judge(ctx, &req)
	if err != nil {
		log.FromContext(ctx).V(1).Info("Failed to evaluate a change completely; it was admitted and warnings may be missing", "cause", err.Error())
	}
	if len(verdict.Refusals) > 0 {
		return admission.Denied(strings.Join(verdict.Refusals, "; "))
	}
	return admission.Allowed("").WithWarnings(verdict.Warnings...)
}

func (h *Handler) judge(ctx context.Context, req *admission.Request) (impact.Verdict, error) {
	h.Precedence.Await(ctx)
	c, ok, err := h.read(ctx, req)
	if err != nil || !ok {
		return impact.Verdict{}, err
	}
	o, err := h.objects(ctx, &c)
	if err != nil {
		return impact.Verdict{}, err
	}
	resting := h.resting(c.cluster)
	if !h.lock(ctx) {
		return impact.Verdict{Warnings: []string{manual.Commands(tooLate)}}, ctx.Err()
	}
	defer h.one.Unlock()
	verdict, err := impact.Judge(o, c.event, impact.Options{Now: h.Clock.Now(), GiveUp: func() error {
		if resting {
			return context.DeadlineExceeded
		}
		return ctx.Err()
	}})
	if err != nil {
		verdict.Warnings = append(verdict.Warnings, manual.Commands(tooLate))
		if !resting {
			h.rest(c.cluster)
		}
	}
	return verdict, err
}

// lock waits for its turn as long as there is time.
func (h *Handler) lock(ctx context.Context) bool {
	for !h.one.TryLock() {
		if tick.Sleep(ctx, 5*time.Millisecond) != nil {
			return false
		}
	}
	return true
}

func (h *Handler) resting(cluster string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.Clock.Now().Before(h.late[cluster])
}

func (h *Handler) rest(cluster string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.late == nil {
		h.late = map[string]time.Time{}
	}
	h.late[cluster] = h.Clock.Now().Add(respite)
}
