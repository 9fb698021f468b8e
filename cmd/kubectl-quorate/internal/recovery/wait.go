package recovery

import (
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
)

const (
	pollInterval = 250 * time.Millisecond
	// refusalWait is how long a refusal must last to count. The manager refuses an object while it has not seen the related ones yet.
	refusalWait = 3 * time.Second
)

// await reads all objects until pending returns nothing, or until its result has not shrunk for the given time.
func (r *rebuilder) await(ctx context.Context, patience time.Duration, pending func(contents) []client.Object) (contents, []client.Object, error) {
	fewest, since := -1, time.Now()
	for {
		all, err := readAll(ctx, r.api)
		if err != nil {
			return nil, nil, err
		}
		left := pending(all)
		if fewest < 0 || len(left) < fewest {
			fewest, since = len(left), time.Now()
		}
		if len(left) == 0 || time.Since(since) > patience {
			return all, left, nil
		}
		if tick.Sleep(ctx, pollInterval) != nil {
			return nil, nil, context.Cause(ctx)
		}
	}
}

// awaitReports returns the Nodes once all agents have reported, or after the timeout.
func (r *rebuilder) awaitReports(ctx context.Context) ([]*v1alpha1.Node, error) {
	all, _, err := r.await(ctx, r.timeout, func(all contents) []client.Object {
		nodes := all.of(r.file.Cluster.Name).Nodes
		if hostConflict(r.file, nodes) != nil {
			return nil
		}
		return asObjects(slices.DeleteFunc(nodes, func(n *v1alpha1.Node) bool { return n.Status.Agent != nil }))
	})
	return all.of(r.file.Cluster.Name).Nodes, err
}

// awaitVerdicts waits until the manager has created the core group and validated every group and resource.
func (r *rebuilder) awaitVerdicts(ctx context.Context) (contents, error) {
	without := func(done func(*metav1.Condition) bool) func(contents) []client.Object {
		return func(all contents) []client.Object {
			return slices.DeleteFunc(append(asObjects(r.file.Groups), asObjects(r.file.Resources)...), func(o client.Object) bool {
				return done(verdict(all[label(o)]))
			})
		}
	}
	_, left, err := r.await(ctx, r.timeout, without(func(c *metav1.Condition) bool { return c != nil }))
	if err != nil {
		return nil, err
	}
	if len(left) > 0 {
		return nil, fmt.Errorf("no manager has validated these objects within %s; check that one is running:%s", r.timeout, list(labels(left)))
	}
	all, _, err := r.await(ctx, refusalWait, without(func(c *metav1.Condition) bool { return c != nil && c.Status == metav1.ConditionTrue }))
	return all, err
}
