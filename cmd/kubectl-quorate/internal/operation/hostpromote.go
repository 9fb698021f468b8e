package operation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/internal/hostview"
)

// hostPromotion gives the operator's consent to the instance's own agent, which checks it like the annotation.
type hostPromotion struct {
	plan  *Plan
	lasts time.Duration
}

func (r *Plan) promoteOnHost(state *hostview.State, lasts time.Duration) (HostChange, error) {
	if node := r.promotion.target.instance.Node; node != state.Node {
		return nil, fmt.Errorf("while the API is down, a host promotes only its own instance: run the command on %s", node)
	}
	if state.Doubt != "" {
		return nil, fmt.Errorf("nothing was changed, because the state of the instances is unknown: %s", state.Doubt)
	}
	return &hostPromotion{plan: r, lasts: lasts}, nil
}

func (h *hostPromotion) consent(ctx context.Context, lasts time.Duration) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), await.CleanupTimeout)
	defer cancel()
	request := hostview.Consent{Versions: h.plan.promotion.versions, For: metav1.Duration{Duration: lasts}}
	_, err := cli.AskAgent[struct{}](ctx, hostview.OpConsent, request)
	if err != nil {
		return fmt.Errorf("asking this host's agent: %w; the request may stay in effect for up to %s", err, h.lasts)
	}
	return nil
}

// Send gives the consent.
func (h *hostPromotion) Send(ctx context.Context) error {
	err := h.consent(ctx, h.lasts)
	h.plan.Changed = err == nil
	return err
}

// Await brings the group to this node, and withdraws the consent.
func (h *hostPromotion) Await(ctx context.Context, out io.Writer, timeout time.Duration) error {
	waiter := await.Waiter{Timeout: timeout, Out: out, Poll: h.progress}
	err := h.plan.awaitAndWithdraw(ctx, waiter, func() error { return h.consent(ctx, 0) })
	h.plan.Done = err == nil
	return err
}

func (h *hostPromotion) progress(ctx context.Context) ([]await.Status, error) {
	planned := h.plan.promotion.target
	now, err := planned.rereadOnHost(ctx)
	if err != nil {
		return []await.Status{{Name: planned.name(), Text: err.Error()}}, ctx.Err()
	}
	list, err := h.plan.promotion.advance(now, func(nudge *Plan) error {
		request, possible := nudge.hostRequest()
		if !possible {
			return errors.New("retrying a failed group needs the API: see `quorate control-plane rebuild --help`")
		}
		return request.Send(ctx)
	})
	if err != nil {
		list[0].Text += "; " + err.Error()
	}
	return list, nil
}

func (t *target) rereadOnHost(ctx context.Context) (*target, error) {
	state, err := cli.AskAgent[hostview.State](ctx, hostview.OpState, struct{}{})
	if err != nil {
		return nil, err
	}
	if state.Doubt != "" {
		return nil, errors.New(state.Doubt)
	}
	state.Objects.Sort()
	res := state.Objects.Resource(t.res.Namespace, t.res.Name)
	if res == nil {
		return nil, errors.New("the resource was deleted")
	}
	return targetOf(state.Objects, res, t.instance.Node)
}
