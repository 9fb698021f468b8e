package groups

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/validation"
)

// checkpointsOf returns the checkpoints of a group's resources by identity. The permission is checked here, because the manager
// only warns about a path that it has accepted earlier.
func checkpointsOf(w *apicache.Reader, g *v1alpha1.ResourceGroup, around *groupContext) (map[string]*monitor.Checkpoints, error) {
	hasCheckpoints := func(r *v1alpha1.Resource) bool { return len(r.Spec.Checkpoints) > 0 }
	if !slices.ContainsFunc(around.resources, hasCheckpoints) {
		return nil, nil
	}
	all, err := w.ClusterResources(around.cluster.Name)
	if err != nil {
		return nil, err
	}
	objects := &snapshot.Objects{Name: around.cluster.Name, Cluster: around.cluster, Groups: []*v1alpha1.ResourceGroup{g}}
	objects.Resources = slices.DeleteFunc(all, func(r *v1alpha1.Resource) bool { return !hasCheckpoints(r) && !typespec.TypeOf(&r.Spec).UsesPaths })
	found := map[string]*monitor.Checkpoints{}
	for _, r := range around.resources {
		if !hasCheckpoints(r) {
			continue
		}
		recorded := r.Status.Checkpoint != nil && r.Status.Checkpoint.Version != ""
		c := &monitor.Checkpoints{
			Inactive: validation.InactiveCheckpoints(objects, r),
			// A journal's copy of the objects may lack this part of the status.
			EverSaved: w.FromJournal || recorded,
			Expected:  recorded,
			Accept:    strings.TrimSpace(r.Annotations[v1alpha1.AcceptCheckpointAnnotation]),
		}
		for _, checkpoint := range r.Spec.Checkpoints {
			c.Paths = append(c.Paths, checkpoint.Path)
		}
		found[r.Identity()] = c
	}
	return found, nil
}
