package operation

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/tick"
)

// Hold follows a successful Await. It fails if a resource that the plan created stops, restarts or moves within the period.
func (r *Plan) Hold(ctx context.Context, api client.Reader, out io.Writer, period time.Duration) error {
	before, err := rereadResources(ctx, api, collect(r.created...).Resources)
	before = slices.DeleteFunc(before, func(res *v1alpha1.Resource) bool { return len(runsOf(res)) == 0 })
	if err != nil || len(before) == 0 || period == 0 {
		return err
	}
	if _, err := fmt.Fprintf(out, "Watching the new resources for %s.\n", period); err != nil {
		return err
	}
	if err := tick.Sleep(ctx, period); err != nil {
		return fmt.Errorf("the objects were created, but the watch was interrupted: %w", err)
	}
	after, err := rereadResources(ctx, api, before)
	var failures string
	for i, res := range after {
		now := runsOf(res)
		if slices.ContainsFunc(runsOf(before[i]), func(old run) bool { return !slices.Contains(now, old) }) {
			state, _ := await.DescribeResource(res, res.Spec.GroupName)
			failures += fmt.Sprintf(manual.Commands("\n  %s is now %s; see `kubectl quorate logs %s`"), Describe(res), state, reference(res))
		}
	}
	if failures != "" {
		return fmt.Errorf("the objects were created, but resources stopped or restarted within %s:%s", period, failures)
	}
	return err
}

// run identifies one uninterrupted run of a resource.
type run struct {
	node     string
	epoch    int64
	restarts int32
}

func runsOf(r *v1alpha1.Resource) []run {
	var runs []run
	for _, m := range r.Status.Members {
		if m.State == v1alpha1.ResourceOnline {
			runs = append(runs, run{m.Node, m.Epoch, m.Restarts})
		}
	}
	if len(r.Status.Members) == 0 && r.Status.State == v1alpha1.ResourceOnline {
		runs = append(runs, run{r.Status.Node, r.Status.Epoch, r.Status.Restarts})
	}
	return runs
}

func rereadResources(ctx context.Context, api client.Reader, resources []*v1alpha1.Resource) ([]*v1alpha1.Resource, error) {
	current := make([]*v1alpha1.Resource, len(resources))
	for i, r := range resources {
		current[i] = &v1alpha1.Resource{}
		if err := api.Get(ctx, client.ObjectKeyFromObject(r), current[i]); err != nil {
			return nil, fmt.Errorf("%s was created, but cannot be read: %w", Describe(r), err)
		}
	}
	return current, nil
}
