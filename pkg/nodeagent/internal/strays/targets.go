package strays

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/history"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/snapshot"
)

// target is a resource that this node could run, with the objects that decide what to do about a copy of it.
type target struct {
	resource *v1alpha1.Resource
	siblings []*v1alpha1.Resource
	group    *v1alpha1.ResourceGroup
	cluster  *v1alpha1.Cluster
	node     *v1alpha1.Node
	finder   resourcetype.StrayFinder
	history  *history.History
}

// exemption says why a copy may start and keep running, or is "" if it must not. otherManager names another cluster manager on
// this host. It is called only if the answer depends on it.
func (t *target) exemption(otherManager func() string) string {
	switch {
	case t.cluster.Spec.Maintenance:
		return "the cluster is in maintenance"
	case t.node.Spec.Maintenance:
		return "the node is in maintenance"
	case t.group.Spec.Maintenance:
		return "the group is in maintenance"
	case !t.resource.Status.Provisioned:
		// The copy may be the only one that serves: it was imported, or installed before the Resource was created.
		return "the resource has not been online under Quorate yet"
	}
	switch t.history.Control(t.resource) {
	case history.NeverRun:
		return "this node has not seen the resource online with its current parameters"
	case history.Unchecked, history.HostOwned:
		return "it may be the host's own: Quorate has not started it on this node"
	case history.Managed:
	}
	offline := t.group.Spec.DesiredState == v1alpha1.DesiredOffline || t.resource.Spec.DesiredState == v1alpha1.DesiredOffline
	if !offline {
		return ""
	}
	if name := otherManager(); name != "" {
		return "the resource is Offline, and " + name + " may have taken it back"
	}
	return ""
}

// reasonToLeave says why a copy that runs is not stopped, or is "". It is stricter than exemption next to another cluster manager:
// a group may be set Online by mistake while that manager still runs it, and then its copy is the only one that serves.
func (t *target) reasonToLeave(otherManager func() string) string {
	if why := t.exemption(otherManager); why != "" || t.resource.Status.State == v1alpha1.ResourceOnline {
		return why
	}
	if name := otherManager(); name != "" {
		return "the resource is not Online under Quorate, and " + name + " may be running it"
	}
	return ""
}

// listTargets returns the targets in the order in which their copies can be stopped: disks last. It leaves out groups that cannot
// run here, because the host may use their units and paths for something else.
func (w *Watcher) listTargets(objects *apicache.Reader) ([]*target, error) {
	cluster, err := objects.Cluster(w.cfg.Cluster)
	if err != nil || cluster == nil {
		return nil, err
	}
	node, err := objects.Node(w.cfg.NodeName)
	if err != nil || node == nil {
		return nil, err
	}
	groups, err := objects.Groups(w.cfg.Cluster)
	if err != nil {
		return nil, err
	}
	resources, err := objects.AcceptedResources(w.cfg.Cluster)
	if err != nil {
		return nil, err
	}
	byGroup := make(map[model.GroupKey][]*v1alpha1.Resource, len(groups))
	for _, r := range resources {
		byGroup[snapshot.GroupKeyOf(r)] = append(byGroup[snapshot.GroupKeyOf(r)], r)
	}
	var targets []*target
	for _, g := range groups {
		siblings := byGroup[snapshot.Key(g)]
		if !snapshot.HasInstance(g, siblings, node) {
			continue
		}
		for _, r := range siblings {
			if finder := w.finderOf(r); finder != nil {
				targets = append(targets, &target{
					resource: r, siblings: siblings, group: g, cluster: cluster, node: node, finder: finder,
					history: w.cfg.History,
				})
			}
		}
	}
	slices.SortFunc(targets, func(a, b *target) int {
		return cmp.Or(cmp.Compare(stopRank(a), stopRank(b)), cmp.Compare(a.resource.UID, b.resource.UID))
	})
	return targets, nil
}

// updateHistory catches up with changes that were not reported, and releases the resources that cannot run here.
func (w *Watcher) updateHistory(objects *apicache.Reader, targets []*target) error {
	resources, err := objects.AllResources()
	if err != nil {
		return err
	}
	isTarget := make(map[string]bool, len(targets))
	for _, t := range targets {
		isTarget[t.resource.Identity()] = true
	}
	for _, r := range resources {
		w.cfg.History.Observe(snapshot.InEffect(r))
		if !isTarget[r.Identity()] {
			w.cfg.History.Release(r)
		}
	}
	w.cfg.History.Retain(resources)
	return nil
}

// finderOf returns nil for a resource that is not checked. The instances of a promotable resource belong on every possible owner.
func (w *Watcher) finderOf(r *v1alpha1.Resource) resourcetype.StrayFinder {
	t, _ := w.cfg.Types.Get(string(r.Spec.Type)) // validation reports an unknown type
	finder, _ := t.(resourcetype.StrayFinder)
	if r.Spec.Promotable() {
		return nil
	}
	return finder
}

func stopRank(t *target) int {
	if snapshot.MountPath(t.resource) != "" {
		return 1
	}
	return 0
}
