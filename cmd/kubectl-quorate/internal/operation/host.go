package operation

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	hostPoll = 250 * time.Millisecond
	// outageDelay is how long the agents may take to notice that the API is down. Until then they refuse requests.
	outageDelay = 8 * time.Second
)

// HostChange carries out a Plan through the local agent.
type HostChange interface {
	Send(ctx context.Context) error
	Await(ctx context.Context, out io.Writer, timeout time.Duration) error
}

// OnHost returns the plan as a change that needs no API. A consent to a loss of data ends after timeout.
func (r *Plan) OnHost(state *hostview.State, timeout time.Duration) (HostChange, error) {
	if r.promotion != nil {
		return r.promoteOnHost(state, timeout)
	}
	if request, possible := r.hostRequest(); possible {
		return request, nil
	}
	return nil, cli.ErrAPIDown
}

// hostRequest is a change that all members store until the API is back.
type hostRequest struct {
	hostview.AskRequest
	plan  *Plan
	reply *hostview.AskReply
}

// hostRequest also reports whether the agents can make all of the plan's changes.
func (r *Plan) hostRequest() (*hostRequest, bool) {
	q := &hostRequest{plan: r}
	q.ID = replica.RequestPrefix + strings.ToLower(rand.Text())
	q.Verb = replica.Verb(r.Verb)
	var possible bool
	switch r.before.(type) {
	case *v1alpha1.ResourceGroup:
		possible = q.Verb == replica.VerbMove || q.Verb == replica.VerbOnline || q.Verb == replica.VerbOffline
	case *v1alpha1.Node:
		possible = q.Verb == replica.VerbDrain || q.Verb == replica.VerbResume
	default:
		return nil, false
	}
	q.Namespace = r.before.GetNamespace()
	q.Name = r.before.GetName()
	for _, change := range r.Changes {
		switch change.Field {
		case replica.FieldMove:
			q.Target = snapshot.ParseMove(change.To).Target
		case replica.FieldFailbackOnResume:
			q.Failback = change.To
		case replica.FieldDesiredState, replica.FieldAvailability:
		default:
			possible = false
		}
	}
	return q, possible
}

// Send returns when all members have stored the request. The agents carry out a repeated request once.
func (q *hostRequest) Send(ctx context.Context) (err error) {
	for began := time.Now(); ; {
		q.reply, err = cli.AskAgent[hostview.AskReply](ctx, hostview.OpAsk, q.AskRequest)
		answered := err == nil || cli.FinalRefusal(err)
		if answered || time.Since(began) > outageDelay || tick.Sleep(ctx, time.Second) != nil {
			break
		}
	}
	if err != nil {
		return fmt.Errorf("asking this host's agent: %w", err)
	}
	if q.reply.Entry == nil {
		return fmt.Errorf("%s; the request may still be carried out", q.reply.Unanswered)
	}
	q.plan.Changed = true
	return nil
}

// Await follows a request that was sent, until it has taken effect.
func (q *hostRequest) Await(ctx context.Context, out io.Writer, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	began := time.Now()
	last := autonomy.Progress{Message: "the agent reports no progress"}
	for !last.Done && !last.Failed && tick.Sleep(ctx, hostPoll) == nil {
		now, err := cli.AskAgent[autonomy.Progress](ctx, hostview.OpProgress, q.reply)
		if err == nil && *now != last {
			last = *now
			_, _ = fmt.Fprintf(out, "%6.1fs  %s\n", time.Since(began).Seconds(), last.Message)
		}
	}
	q.plan.Done = last.Done
	if last.Done {
		return nil
	}
	q.plan.Message = last.Message
	return fmt.Errorf("%s: %s", q.plan.failed, last.Message)
}
