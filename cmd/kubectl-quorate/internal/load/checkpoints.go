package load

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// notableResources returns the resources of unhealthy groups, those whose checkpoint is not Saved, and those with instances.
func (g *Lister) notableResources(ctx context.Context, clusters []*snapshot.Objects) ([]v1alpha1.Resource, error) {
	unsaved, err := g.unsavedResources(ctx, clusters)
	if err != nil {
		return nil, err
	}
	if len(unsaved) > 0 && slices.ContainsFunc(clusters, func(o *snapshot.Objects) bool { return g.omitted(o) > 0 }) {
		if err := g.readOmittedGroups(ctx, clusters); err != nil {
			return nil, err
		}
	}
	list, err := g.unhealthyResources(ctx, clusters)
	for i := range unsaved {
		if !slices.ContainsFunc(list, func(r v1alpha1.Resource) bool {
			return r.Namespace == unsaved[i].Namespace && r.Name == unsaved[i].Name
		}) {
			list = append(list, unsaved[i])
		}
	}
	return list, err
}

// unsavedResources returns the resources whose checkpoint is not Saved, and those with instances or disk trouble. They are usually Online in a Ready
// group, and no field selector finds them. A user who may not list resources gets none.
func (g *Lister) unsavedResources(ctx context.Context, clusters []*snapshot.Objects) ([]v1alpha1.Resource, error) {
	options := []client.ListOption{client.InNamespace(g.Namespace), client.UnsafeDisableDeepCopy}
	switch {
	case slices.ContainsFunc(clusters, g.searchesCheckpoints), slices.ContainsFunc(clusters, hasInstances), slices.ContainsFunc(clusters, mayHaveDiskTrouble):
	case slices.ContainsFunc(clusters, (*snapshot.Objects).Standalone):
		options = append(options, client.HasLabels{snapshot.ControlPlaneLabel})
	default:
		return nil, nil
	}
	api := g.API
	if partial, ok := api.(*PartialReader); ok {
		api = partial.Reader // the partial list leaves out Online resources
	}
	var list v1alpha1.ResourceList
	if err := api.List(ctx, &list, options...); err != nil && !apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("listing Resources: %w", err)
	}
	return slices.DeleteFunc(list.Items, func(r v1alpha1.Resource) bool {
		if r.Status.Migration != nil {
			return false
		}
		if snapshot.IsControlPlane(&r) { // its spec says whether the API is pinned
			return false
		}
		return !onlineWithTrouble(&r) && len(r.Status.Instances) == 0 && (r.Status.Checkpoint == nil || r.Status.Checkpoint.State == v1alpha1.CheckpointSaved)
	}), nil
}

// searchesCheckpoints spares a large cluster the list of all resources if it allows no checkpoints: any that it has are Inactive.
func (g *Lister) searchesCheckpoints(o *snapshot.Objects) bool {
	return len(o.Groups)+g.omitted(o) <= firstGroups ||
		slices.ContainsFunc(o.Cluster.Spec.AllowedResourceTypes, func(e v1alpha1.AllowedResourceTypes) bool { return len(e.CheckpointRoots) > 0 })
}

// mayHaveDiskTrouble reports whether a node misses a disk, or the cluster may have one with shared writers.
func mayHaveDiskTrouble(o *snapshot.Objects) bool {
	missesDisk := func(n *v1alpha1.Node) bool { return snapshot.HasProblem(n.Status.Agent, v1alpha1.ProblemMissingDevice) }
	allowsDisks := func(e v1alpha1.AllowedResourceTypes) bool { return len(e.Devices) > 0 }
	mayShare := slices.ContainsFunc(o.Groups, snapshot.Balanced) && slices.ContainsFunc(o.Cluster.Spec.AllowedResourceTypes, allowsDisks)
	return mayShare || slices.ContainsFunc(o.Nodes, missesDisk)
}

// onlineWithTrouble reports whether an Online resource shows a reason, such as a storage pause. Its group stays Ready.
func onlineWithTrouble(r *v1alpha1.Resource) bool {
	onMember := slices.ContainsFunc(r.Status.Members, func(m v1alpha1.ResourceMember) bool { return m.Reason != "" })
	return r.Status.State == v1alpha1.ResourceOnline && (r.Status.Reason != "" || onMember)
}

func hasInstances(o *snapshot.Objects) bool {
	return slices.ContainsFunc(o.Nodes, func(n *v1alpha1.Node) bool { return n.Status.Agent != nil && len(n.Status.Agent.Instances) > 0 })
}

func (g *Lister) omitted(o *snapshot.Objects) int {
	if others := g.Omitted[o.Name]; others != nil {
		return others.Groups
	}
	return 0
}

// readOmittedGroups replaces the summaries with all groups.
func (g *Lister) readOmittedGroups(ctx context.Context, clusters []*snapshot.Objects) error {
	var groups v1alpha1.ResourceGroupList
	if err := g.API.List(ctx, &groups, client.InNamespace(g.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("listing ResourceGroups: %w", err)
	}
	g.Omitted = nil
	for _, o := range clusters {
		o.Groups = nil
	}
	attachObjects(clusters, nil, nil, pointers(groups.Items))
	return nil
}
