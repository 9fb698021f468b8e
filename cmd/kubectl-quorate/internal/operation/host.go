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

// HostRequest makes a Plan's change through the local agent, which stores it on all members until the API is back.
// Its JSON form is that of nodeagent.AskRequest; importing that would link the whole agent.
type HostRequest struct {
	ID        string       `json:"id"`
	Verb      replica.Verb `json:"verb"`
	Namespace string       `json:"namespace,omitempty"`
	Name      string       `json:"name"`
	Target    string       `json:"target,omitempty"`
	Failback  string       `json:"failback,omitempty"`

	plan  *Plan
	reply *hostReply
}

type hostReply struct {
	Entry      *replica.Entry `json:"entry,omitempty"`
	Unanswered string         `json:"unanswered,omitempty"`
	Bystanders string         `json:"bystanders,omitempty"`
}

// OnHost returns the plan as a request to the local agent, if the agents can make all of its changes.
func (r *Plan) OnHost() (*HostRequest, bool) {
	q := &HostRequest{ID: replica.RequestPrefix + strings.ToLower(rand.Text()), Verb: replica.Verb(r.Verb), plan: r}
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
func (q *HostRequest) Send(ctx context.Context) (err error) {
	for began := time.Now(); ; {
		q.reply, err = cli.AskAgent[hostReply](ctx, "cluster/ask", q)
		if err == nil || time.Since(began) > outageDelay || tick.Sleep(ctx, time.Second) != nil {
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
func (q *HostRequest) Await(ctx context.Context, out io.Writer, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	began := time.Now()
	last := autonomy.Progress{Message: "the agent reports no progress"}
	for !last.Done && !last.Failed && tick.Sleep(ctx, hostPoll) == nil {
		now, err := cli.AskAgent[autonomy.Progress](ctx, "cluster/progress", q.reply)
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
