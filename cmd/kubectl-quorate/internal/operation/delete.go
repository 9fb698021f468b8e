package operation

import (
	"context"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/deletion"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

// Delete deletes a group or a resource. Without cascade, Predict returns a *deletion.DependentsError if it has dependents.
func Delete(object client.Object, cascade bool) *Plan {
	r := &Plan{Verb: "delete", Object: Describe(object), args: "delete " + reference(object)}
	r.predict = func(o *snapshot.Objects, now time.Time, live bool) error {
		target := deletion.Ref{Kind: deletion.Kind(Kind(object)), Name: object.GetName()}
		p, err := deletion.NewPlan(o, deletion.Request{Namespace: object.GetNamespace(), Target: target, Cascade: cascade, Now: now, Live: live})
		if err == nil {
			r.adopt(o, p)
		}
		return err
	}
	r.write = func(ctx context.Context, api client.Client) error {
		if err := r.deletion.Check(ctx, api); err != nil {
			return fmt.Errorf("nothing was deleted: %w", err)
		}
		return nil
	}
	r.follow = r.delete
	return r
}

// DeleteCommand returns the command line that deletes a group or a resource with its dependents.
func DeleteCommand(object client.Object) string {
	return manual.Commands("kubectl quorate delete ") + reference(object) + " --cascade"
}

// adopt describes a deletion in the terms of a Plan.
func (r *Plan) adopt(o *snapshot.Objects, p *deletion.Plan) {
	r.deletion, r.Follows = p, whatif.Step{Event: r.Verb, Quorate: true, Actions: p.Follows}
	if len(p.Objects) > 1 {
		r.args += " --cascade"
	}
	for _, object := range p.Objects {
		meta := metav1.ObjectMeta{Namespace: p.Namespace, Name: object.Name}
		var like client.Object = &v1alpha1.Resource{ObjectMeta: meta}
		if object.Kind == deletion.Group {
			like = &v1alpha1.ResourceGroup{ObjectMeta: meta}
		}
		r.deleted = append(r.deleted, Find(o, like))
		r.events = append(r.events, whatif.Event{Text: r.Verb, Kind: whatif.Delete, Object: string(object.Kind), Namespace: p.Namespace, Name: object.Name})
	}
	r.findSideEffects()
}

func (r *Plan) delete(ctx context.Context, api client.Client, waiter await.Waiter) error {
	ctx, cancel := context.WithTimeout(ctx, waiter.Timeout)
	defer cancel()
	began := time.Now()
	err := r.deletion.Execute(ctx, api, func(object deletion.Object) {
		_, _ = fmt.Fprintf(waiter.Out, "%6.1fs  %s: %s\n", time.Since(began).Seconds(), object.Ref, object.Progress) // a closed pipe must not end the deletion
	})
	if err != nil {
		return fmt.Errorf("%s is not deleted yet: %w\n%srun the command again to continue", r.deletion.Target, err, unfinished(r.deletion))
	}
	return nil
}

// unfinished has a line for each object that still exists.
func unfinished(p *deletion.Plan) string {
	var b strings.Builder
	for _, o := range p.Objects {
		switch o.Progress {
		case deletion.Deleting:
			fmt.Fprintf(&b, manual.Commands("  %s will be gone when it has stopped; see kubectl quorate status\n"), o.Ref)
		case deletion.Planned:
			fmt.Fprintf(&b, "  %s is unchanged\n", o.Ref)
		case deletion.Deleted, deletion.Kept:
		}
	}
	return b.String()
}
