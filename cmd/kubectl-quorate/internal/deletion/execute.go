package deletion

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/snapshot"
)

const pollInterval = 200 * time.Millisecond

// ErrOutdated means that the deletion would now remove an object that is not in the plan. Make a new plan.
var ErrOutdated = errors.New("the plan is out of date")

// Check has the API server validate every deletion of the plan without making it. Call it before Execute, so that a missing
// permission is found before anything has stopped.
func (p *Plan) Check(ctx context.Context, api client.Client) error {
	for _, o := range p.Objects {
		meta := metav1.ObjectMeta{Namespace: p.Namespace, Name: o.Name}
		var object client.Object = &v1alpha1.Resource{ObjectMeta: meta}
		if o.Kind == Group {
			object = &v1alpha1.ResourceGroup{ObjectMeta: meta}
		}
		if err := api.Delete(ctx, object, client.DryRunAll); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("%s cannot be deleted: %w", o, err)
		}
	}
	return nil
}

// Execute deletes each object once its dependents are gone, and returns when the target is gone. It updates the Progress of the
// objects and calls onChange for each update. It retries failed requests until ctx ends, unless the API server refuses them.
//
// The target is deleted last, so a new plan for the same target continues an interrupted deletion. api must not read from a cache.
func (p *Plan) Execute(ctx context.Context, api client.Client, onChange func(Object)) error {
	for {
		done, err := p.advance(ctx, api, onChange)
		if done || permanent(err) {
			return err
		}
		if tick.Sleep(ctx, pollInterval) != nil {
			if errors.Is(err, ctx.Err()) {
				return err
			}
			return errors.Join(ctx.Err(), err)
		}
	}
}

func permanent(err error) bool {
	return errors.Is(err, ErrOutdated) || apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err)
}

// advance reads the current objects and deletes those that have no dependents left.
func (p *Plan) advance(ctx context.Context, api client.Client, onChange func(Object)) (done bool, err error) {
	g, err := p.read(ctx, api)
	if err != nil {
		return false, err
	}
	closure := g.closure(p.Target)
	p.updateProgress(g, closure, onChange)
	if p.Objects[len(p.Objects)-1].Progress == Deleted {
		return true, nil
	}
	for _, v := range closure {
		if p.object(v.object.GetUID()) == nil {
			return false, fmt.Errorf("%w: %s now %s", ErrOutdated, v, reason(v))
		}
	}
	for _, v := range deletable(closure, nil) {
		if v.object.GetDeletionTimestamp() != nil {
			continue
		}
		// The preconditions protect an object that was edited or re-created since it was read.
		unchanged := client.Preconditions{UID: new(v.object.GetUID()), ResourceVersion: new(v.object.GetResourceVersion())}
		switch err := api.Delete(ctx, v.object, unchanged); {
		case err == nil:
			p.object(v.object.GetUID()).set(Deleting, onChange)
		case !apierrors.IsConflict(err) && !apierrors.IsNotFound(err):
			return false, fmt.Errorf("deleting %s: %w", v, err)
		}
	}
	return false, nil
}

func (p *Plan) read(ctx context.Context, api client.Reader) (*graph, error) {
	var groups v1alpha1.ResourceGroupList
	var resources v1alpha1.ResourceList
	for _, list := range []client.ObjectList{&groups, &resources} {
		if err := api.List(ctx, list, client.InNamespace(p.Namespace)); err != nil {
			return nil, fmt.Errorf("reading namespace %s: %w", p.Namespace, err)
		}
	}
	o := &snapshot.Objects{Name: p.Cluster}
	for i := range groups.Items {
		o.Groups = append(o.Groups, &groups.Items[i])
	}
	for i := range resources.Items {
		o.Resources = append(o.Resources, &resources.Items[i])
	}
	return newGraph(o, p.Namespace), nil
}

func (p *Plan) updateProgress(g *graph, closure []*vertex, onChange func(Object)) {
	for i := range p.Objects {
		o := &p.Objects[i]
		switch v := g.find(o.Ref); {
		case v == nil || v.object.GetUID() != o.UID:
			o.set(Deleted, onChange)
		case v.object.GetDeletionTimestamp() != nil:
			o.set(Deleting, onChange)
		case !slices.ContainsFunc(closure, func(c *vertex) bool { return c.Ref == o.Ref }):
			o.set(Kept, onChange)
		}
	}
}

// object returns nil if the plan does not contain the UID.
func (p *Plan) object(uid types.UID) *Object {
	if i := slices.IndexFunc(p.Objects, func(o Object) bool { return o.UID == uid }); i >= 0 {
		return &p.Objects[i]
	}
	return nil
}

func (o *Object) set(progress Progress, onChange func(Object)) {
	if o.Progress != progress {
		o.Progress = progress
		onChange(*o)
	}
}
