package inventory

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Orphans is the name of the cluster of resources whose group does not exist.
const Orphans = ""

// Liveness tells whether the reporter of a cluster is heard.
type Liveness interface {
	// Fresh says that the reporter of the cluster has given a sign of life lately.
	Fresh(cluster string) bool
	// Heard is when that was, by this process's clock; zero when it is not known.
	Heard(cluster string) time.Time
	// Await waits, in the first moments of the process only, until a reporter can be told to be heard or not. viewKnown says that
	// there is a view at all: without one there is no reporter to wait for.
	Await(ctx context.Context, cluster string, viewKnown bool) error
	// Reporter is the name of the node that renews the reporter's Lease; empty when that is not known.
	Reporter(cluster string) string
	// Recall returns the Node with the newest that its agent has ever reported of the groups, which are asked for by uid if need be: an API server
	// that was restored shows less. The Node itself is not changed.
	Recall(n *v1alpha1.Node, groups func() map[string]bool) *v1alpha1.Node
	// HighestView is the highest number of a quorate view that was ever seen of the cluster; 0 for none.
	HighestView(cluster string) uint64
}

// Reader reads inventories.
type Reader struct {
	Client   client.Reader
	Liveness Liveness
	// Stored has the groups and resources of the cache that Client reads; nil: Client is asked for them, too.
	Stored *Stored

	// cordons has the last argument of ExpectCordons for each cluster. A pointer keeps Reader comparable.
	cordons atomic.Pointer[sync.Map]
}

// Read returns the objects of one cluster, ordered by name. They are shared with the cache and must not be changed. A Cluster that
// does not exist is no error: its nodes and groups may still be there.
func (r *Reader) Read(ctx context.Context, cluster string) (*snapshot.Objects, error) {
	o := &snapshot.Objects{Name: cluster}
	if cluster != Orphans {
		if err := r.readCluster(ctx, o); err != nil {
			return nil, err
		}
	}
	var err error
	if o.Groups, o.Resources, err = r.of(ctx, cluster); err != nil {
		return nil, err
	}
	uids := sync.OnceValue(func() map[string]bool {
		uids := make(map[string]bool, len(o.Groups))
		for _, g := range o.Groups {
			uids[g.Identity()] = true
		}
		return uids
	})
	for i, n := range o.Nodes {
		o.Nodes[i] = r.Liveness.Recall(n, uids)
	}
	r.applyCordons(o)
	if err := r.Liveness.Await(ctx, cluster, o.LastView() != nil); err != nil {
		return nil, err
	}
	o.Fresh, o.Heard, o.Reporter = r.Liveness.Fresh(cluster), r.Liveness.Heard(cluster), r.Liveness.Reporter(cluster)
	return o, nil
}

// of are the groups and resources of a cluster, by namespace and name.
func (r *Reader) of(ctx context.Context, cluster string) ([]*v1alpha1.ResourceGroup, []*v1alpha1.Resource, error) {
	if r.Stored != nil && r.Stored.synced() {
		groups, resources := r.Stored.of(cluster)
		return groups, resources, nil
	}
	groups, resources, err := r.All(ctx)
	if err != nil {
		return nil, nil, err
	}
	_, shares := deal(groups, resources)
	if mine := shares[cluster]; mine != nil {
		return mine.groups, mine.resources, nil
	}
	return nil, nil, nil
}

// All returns the groups and resources of all clusters, by namespace and name. They are shared with the cache and must not be changed.
func (r *Reader) All(ctx context.Context) ([]*v1alpha1.ResourceGroup, []*v1alpha1.Resource, error) {
	if r.Stored != nil && r.Stored.synced() {
		groups, resources := r.Stored.all()
		return groups, resources, nil
	}
	var groups v1alpha1.ResourceGroupList
	var resources v1alpha1.ResourceList
	if err := r.Client.List(ctx, &groups, client.UnsafeDisableDeepCopy); err != nil {
		return nil, nil, fmt.Errorf("listing groups: %w", err)
	}
	if err := r.Client.List(ctx, &resources, client.UnsafeDisableDeepCopy); err != nil {
		return nil, nil, fmt.Errorf("listing resources: %w", err)
	}
	return sorted(groups.Items), sorted(resources.Items), nil
}

// sorted has the objects by namespace and name.
func sorted[T any, P interface {
	*T
	client.Object
}](items []T) []P {
	list := make([]P, len(items))
	for i := range items {
		list[i] = &items[i]
	}
	slices.SortFunc(list, snapshot.ByName[P])
	return list
}

func (r *Reader) readCluster(ctx context.Context, o *snapshot.Objects) error {
	cluster := &v1alpha1.Cluster{}
	switch err := r.Client.Get(ctx, client.ObjectKey{Name: o.Name}, cluster); {
	case err == nil:
		o.Cluster = cluster
	case !apierrors.IsNotFound(err):
		return fmt.Errorf("reading cluster %s: %w", o.Name, err)
	}
	var quorums v1alpha1.QuorumConfigList
	if err := r.Client.List(ctx, &quorums, client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("listing quorum configurations: %w", err)
	}
	for _, q := range sorted(quorums.Items) {
		if q.Name == o.Name {
			o.Quorum = q
		} else {
			o.OtherQuorums = append(o.OtherQuorums, q)
		}
	}
	var nodes v1alpha1.NodeList
	if err := r.Client.List(ctx, &nodes, client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("listing nodes: %w", err)
	}
	for _, n := range sorted(nodes.Items) {
		if n.Spec.ClusterName == o.Name {
			o.Nodes = append(o.Nodes, n)
		}
	}
	return nil
}
