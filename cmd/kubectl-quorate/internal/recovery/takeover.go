package recovery

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/backup"
)

// takeOver creates the missing objects and gives all of them their identities. The Cluster's id comes last, because the manager and the
// agents resume their work when they see it (O31).
func (r *rebuilder) takeOver(ctx context.Context) error {
	all, err := readAll(ctx, r.api)
	if err != nil {
		return err
	}
	nodes := all.of(r.file.Cluster.Name).Nodes
	ids := nodeIDs(r.file, nodes)
	if err := r.markRecovering(ctx, true); err != nil {
		return err
	}
	for _, n := range nodes {
		if err := r.numberNode(ctx, n, ids[n.Name]); err != nil {
			return err
		}
	}
	missing := all.missing(r.file)
	if err := r.createAll(ctx, missing); err != nil {
		return err
	}
	if err := inParallel(ctx, saved(r.file), r.returnFields); err != nil {
		return err
	}
	r.say("The objects exist. Waiting for the manager to validate them.")
	if all, err = r.awaitVerdicts(ctx); err != nil {
		return err
	}
	if err := r.accept(r.refusals(all)); err != nil {
		return err
	}
	if err := inParallel(ctx, asObjects(r.file.Resources), r.identify); err != nil {
		return err
	}
	if err := inParallel(ctx, asObjects(r.file.Groups), r.identify); err != nil {
		return err
	}
	if err := r.identifyCluster(ctx, slices.Max(append(slices.Collect(maps.Values(ids)), 0))); err != nil {
		return err
	}
	return r.markRecovering(ctx, false)
}

// refusals lists the objects of placed groups that the manager does not accept now. A new object has no accepted spec to fall back on.
func (r *rebuilder) refusals(all contents) []string {
	placed := map[client.ObjectKey]bool{}
	var found []string
	note := func(o client.Object, group string) {
		if c := verdict(all[label(o)]); c != nil && c.Status == metav1.ConditionFalse && placed[client.ObjectKey{Namespace: o.GetNamespace(), Name: group}] {
			found = append(found, fmt.Sprintf("the manager refuses %s: %s", label(o), c.Message))
		}
	}
	for _, g := range r.file.Groups {
		placed[client.ObjectKeyFromObject(g)] = g.Status.Owner != "" || g.Status.Assignment != nil && g.Status.Assignment.Node != "" || len(g.Status.Members) > 0
		note(g, g.Name)
	}
	for _, resource := range r.file.Resources {
		note(resource, resource.Spec.GroupName)
	}
	return found
}

// verdict returns the condition Accepted for the current spec of a group or resource, or nil if the manager has not set it.
func verdict(o client.Object) *metav1.Condition {
	var c *metav1.Condition
	switch o := o.(type) {
	case *v1alpha1.ResourceGroup:
		c = meta.FindStatusCondition(o.Status.Conditions, v1alpha1.ConditionAccepted)
	case *v1alpha1.Resource:
		c = meta.FindStatusCondition(o.Status.Conditions, v1alpha1.ConditionAccepted)
	}
	if c == nil || c.ObservedGeneration < o.GetGeneration() {
		return nil
	}
	return c
}

// numberNode gives a Node its host's id, or none for id 0. An id is immutable, so a Node that has got a wrong one is created again.
func (r *rebuilder) numberNode(ctx context.Context, n *v1alpha1.Node, id int32) error {
	if n.Status.ID != 0 && n.Status.ID != id {
		if err := r.remove(ctx, n); err != nil {
			return err
		}
		if err := r.create(ctx, n); err != nil {
			return err
		}
	}
	return patchStatus(ctx, r.api, n, func(n *v1alpha1.Node) { r.file.IdentifyNode(n, id) })
}

// identify gives a group or resource its identity and saved status, unless an earlier run has done so.
func (r *rebuilder) identify(ctx context.Context, o client.Object) error {
	switch from := o.(type) {
	case *v1alpha1.Resource:
		return patchStatus(ctx, r.api, from, func(to *v1alpha1.Resource) { backup.IdentifyResource(to, from) })
	case *v1alpha1.ResourceGroup:
		return patchStatus(ctx, r.api, from, func(to *v1alpha1.ResourceGroup) { backup.IdentifyGroup(to, from) })
	}
	return nil
}

func (r *rebuilder) identifyCluster(ctx context.Context, lastNodeID int32) error {
	return patchStatus(ctx, r.api, r.file.Cluster, func(c *v1alpha1.Cluster) { r.file.IdentifyCluster(c, lastNodeID) })
}
