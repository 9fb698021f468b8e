package apicache

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Objects returns the objects of a cluster, sorted and with their accepted specs.
func Objects(w *Reader, cluster string) (*snapshot.Objects, error) {
	o := &snapshot.Objects{Name: cluster}
	var err error
	if o.Cluster, err = w.Cluster(cluster); err != nil {
		return nil, err
	}
	if o.Quorum, err = w.QuorumConfig(cluster); err != nil {
		return nil, err
	}
	if o.Nodes, err = w.Nodes(); err != nil {
		return nil, err
	}
	o.Nodes = slices.DeleteFunc(o.Nodes, func(n *v1alpha1.Node) bool { return n.Spec.ClusterName != cluster })
	if o.Groups, err = w.Groups(cluster); err != nil {
		return nil, err
	}
	if o.Resources, err = w.AllResources(); err != nil {
		return nil, err
	}
	dropPendingChanges(o)
	mine := make(map[model.GroupKey]bool, len(o.Groups))
	for _, g := range o.Groups {
		mine[snapshot.Key(g)] = true
	}
	o.Resources = slices.DeleteFunc(o.Resources, func(r *v1alpha1.Resource) bool { return !mine[snapshot.GroupKeyOf(r)] })
	o.Sort()
	return o, nil
}
