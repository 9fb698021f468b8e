package operation

import (
	"context"
	"fmt"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/rename"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Rename renames a group or a resource. As for a deletion, Apply only checks the permissions and Await makes the
// change. With awaitRestarts, Await also waits until the stopped resources are online again.
func Rename(request rename.Request, awaitRestarts bool) *Plan {
	r := &Plan{
		Verb: "rename", Object: fmt.Sprintf("%s %s/%s", request.Target.Kind, request.Namespace, request.Target.Name),
		args: fmt.Sprintf("rename %s %s -n %s", request.Target, request.To, request.Namespace),
	}
	var p *rename.Plan
	r.predict = func(o *snapshot.Objects, now time.Time, live bool) (err error) {
		if p, err = rename.NewPlan(o, request, now, live); err == nil {
			r.describeRename(p)
		}
		return err
	}
	r.write = func(ctx context.Context, api client.Client) error {
		if err := p.Check(ctx, api); err != nil {
			return fmt.Errorf("nothing was changed: %w", err)
		}
		return nil
	}
	r.follow = func(ctx context.Context, api client.Client, waiter await.Waiter) error {
		err := p.Execute(ctx, api, waiter)
		if r.Changed = err == nil; err != nil {
			return err
		}
		_, _ = fmt.Fprintf(waiter.Out, "Renamed %s to %s.\n", request.Target, request.To)
		if !awaitRestarts {
			return nil
		}
		return p.AwaitRestarts(ctx, api, waiter)
	}
	return r
}

func (r *Plan) describeRename(p *rename.Plan) {
	r.renamed = p.Subjects
	r.Follows = p.Stops
	r.Waits = map[string]string{}
	r.edit("metadata.name", p.Target.Name, p.To)
	for _, field := range p.Edits {
		r.edit(replica.Field(field), p.Target.Name, p.To)
	}
	r.Warning = strings.Join(p.Effects, "; ")
	r.Unexpected = append([]string{}, p.Effects...)
	restarts := strings.Join(p.Restarts(), ", ")
	switch {
	case restarts == "":
		r.Note = "Nothing restarts."
	case p.Resumes:
		r.Note = "Finishes an interrupted rename, which restarts: " + restarts
	default:
		r.Note = "Restarts: " + restarts
	}
	if restarts != "" {
		r.Unexpected = append(r.Unexpected, "these resources restart: "+restarts)
	}
}
