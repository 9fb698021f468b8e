package apicache

import (
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// resourceGroupIndex finds the resources of a group in a cache.
const resourceGroupIndex = "spec.groupName"

// leftGroupIndex finds the resources that were moved out of a group and whose status still is that group's.
const leftGroupIndex = "status.groupName"

// ResourceIndexes maps each index of Resources to the function that computes its value.
var ResourceIndexes = map[string]func(*v1alpha1.Resource) string{
	resourceGroupIndex: func(r *v1alpha1.Resource) string { return r.Spec.GroupName },
	leftGroupIndex: func(r *v1alpha1.Resource) string {
		if !snapshot.Moving(r) {
			return ""
		}
		return r.Status.GroupName
	},
}

// DirectTimeout is the usual limit of a direct read. It is short because the reconciler applies no assignment meanwhile.
const DirectTimeout = 400 * time.Millisecond

// Reader reads the cluster's objects, from the API cache or from a journal's copy. Cached objects are shared and must not be
// modified.
type Reader struct {
	// Cache answers from memory and may lag. Server asks the API server for the current object.
	Cache  Cache
	Server Server
	// FromJournal is true if Cache is a journal's copy instead of the API cache.
	FromJournal bool
	// minTimeout is the time that the API server currently needs.
	minTimeout time.Duration
}

// Timeout returns the limit for a request: usual, or more while the API server is reachable but slow. w may be nil.
func (w *Reader) Timeout(usual time.Duration) time.Duration {
	if w == nil {
		return usual
	}
	return max(usual, w.minTimeout)
}

// Cache holds objects in memory: a kube.Cache, or a journal's copy. The argument of selects the kind and may be a nil
// pointer.
type Cache interface {
	// Get returns nil if there is no such object.
	Get(of kube.Object, key kube.Key) (kube.Object, error)
	List(of kube.Object) ([]kube.Object, error)
	// By returns the objects that one of ResourceIndexes has for a value.
	By(of kube.Object, index, namespace, value string) ([]kube.Object, error)
}

// Server reads an object directly from the API server.
type Server interface {
	Get(ctx context.Context, key kube.Key, into kube.Object) error
}

// known returns nil for an object that is not there.
func known[T kube.Object](c Cache, key kube.Key) (T, error) {
	var none T
	o, err := c.Get(none, key)
	if err != nil {
		return none, fmt.Errorf("reading %T %s: %w", none, key, err)
	}
	if o == nil {
		return none, nil
	}
	return o.(T), nil
}

// typed takes the objects of a kind out of what was found.
func typed[T kube.Object](found []kube.Object, err error) ([]T, error) {
	if err != nil {
		var none T
		return nil, fmt.Errorf("listing %T: %w", none, err)
	}
	out := make([]T, len(found))
	for i, o := range found {
		out[i] = o.(T)
	}
	return out, nil
}

// fresh asks the server, and returns nil for an object that is not there.
func fresh[T kube.Object](ctx context.Context, w *Reader, key kube.Key, into T) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, w.Timeout(DirectTimeout))
	defer cancel()
	err := w.Server.Get(ctx, key, into)
	if err == nil {
		return into, nil
	}
	var none T
	if apierrors.IsNotFound(err) {
		return none, nil
	}
	return none, fmt.Errorf("reading %T %s: %w", into, key, err)
}

// Node returns a Node, or nil if it does not exist.
func (w *Reader) Node(name string) (*v1alpha1.Node, error) {
	return known[*v1alpha1.Node](w.Cache, kube.Key{Name: name})
}

// Cluster returns a Cluster, or nil if it does not exist.
func (w *Reader) Cluster(name string) (*v1alpha1.Cluster, error) {
	return known[*v1alpha1.Cluster](w.Cache, kube.Key{Name: name})
}

// QuorumConfig returns a QuorumConfig, or nil if it does not exist.
func (w *Reader) QuorumConfig(name string) (*v1alpha1.QuorumConfig, error) {
	return known[*v1alpha1.QuorumConfig](w.Cache, kube.Key{Name: name})
}

// Group returns a ResourceGroup, or nil if it does not exist.
func (w *Reader) Group(key kube.Key) (*v1alpha1.ResourceGroup, error) {
	return known[*v1alpha1.ResourceGroup](w.Cache, key)
}

// Resource returns a Resource, or nil if it does not exist.
func (w *Reader) Resource(key kube.Key) (*v1alpha1.Resource, error) {
	return known[*v1alpha1.Resource](w.Cache, key)
}

// FreshCluster reads a Cluster from the API server, because the first formation must not rely on the cache (R11).
func (w *Reader) FreshCluster(ctx context.Context, name string) (*v1alpha1.Cluster, error) {
	return fresh(ctx, w, kube.Key{Name: name}, &v1alpha1.Cluster{})
}

// FreshQuorumConfig reads a QuorumConfig from the API server, because forcing quorum must not rely on the cache.
func (w *Reader) FreshQuorumConfig(ctx context.Context, name string) (*v1alpha1.QuorumConfig, error) {
	return fresh(ctx, w, kube.Key{Name: name}, &v1alpha1.QuorumConfig{})
}

// FreshResource reads a Resource from the API server.
func (w *Reader) FreshResource(ctx context.Context, key kube.Key) (*v1alpha1.Resource, error) {
	return fresh(ctx, w, key, &v1alpha1.Resource{})
}

// FreshGroup reads a ResourceGroup from the API server.
func (w *Reader) FreshGroup(ctx context.Context, key kube.Key) (*v1alpha1.ResourceGroup, error) {
	return fresh(ctx, w, key, &v1alpha1.ResourceGroup{})
}

// ConfirmHolder returns an error unless the API server agrees with the cache about who holds a resource (O47).
// Each kind has its own watch, so a new assignment can overtake the report of a holder.
func (w *Reader) ConfirmHolder(ctx context.Context, cached *v1alpha1.Resource) error {
	current, err := w.FreshResource(ctx, kube.KeyOf(cached))
	if err != nil {
		return err
	}
	sameGroup := current != nil && current.Status.GroupName == cached.Status.GroupName
	if !sameGroup || snapshot.Released(&current.Status) != snapshot.Released(&cached.Status) {
		return fmt.Errorf("the cached Resource %s is outdated", kube.KeyOf(cached))
	}
	return nil
}

// Describes reports whether the Cluster is the one that a host with these settings belongs to. Any Cluster will do for a host that has
// not joined one. An API server that has lost its objects does not describe it, even if it has new ones with the same names (O31).
func (w *Reader) Describes(s *state.Settings) bool {
	if s == nil || s.ClusterID == "" {
		return true
	}
	cluster, err := w.Cluster(s.Cluster)
	return err == nil && cluster != nil && cluster.Status.ClusterID == s.ClusterID
}

// GroupDeleted asks the API server whether the group with this UID is really gone (O11).
func (w *Reader) GroupDeleted(ctx context.Context, key kube.Key, uid string) (bool, error) {
	g, err := w.FreshGroup(ctx, key)
	if err != nil {
		return false, err
	}
	return g == nil || g.Identity() != uid, nil
}

// ConfirmCluster returns an error unless the API server still has the Cluster of the cache. A caller that has just found an object
// missing there needs this to tell a deletion from the loss of etcd (O31).
func (w *Reader) ConfirmCluster(ctx context.Context, name string) error {
	cached, err := w.Cluster(name)
	if err != nil {
		return err
	}
	current, err := w.FreshCluster(ctx, name)
	if err == nil && (cached == nil || current == nil || current.UID != cached.UID) {
		return fmt.Errorf("the API server has lost the Cluster %s", name)
	}
	return err
}

// Nodes returns the Nodes of all clusters.
func (w *Reader) Nodes() ([]*v1alpha1.Node, error) {
	return typed[*v1alpha1.Node](w.Cache.List((*v1alpha1.Node)(nil)))
}

// Groups returns the groups of a cluster.
func (w *Reader) Groups(cluster string) ([]*v1alpha1.ResourceGroup, error) {
	all, err := typed[*v1alpha1.ResourceGroup](w.Cache.List((*v1alpha1.ResourceGroup)(nil)))
	return slices.DeleteFunc(all, func(g *v1alpha1.ResourceGroup) bool { return g.Spec.ClusterName != cluster }), err
}

// Resources returns the resources of a group.
func (w *Reader) Resources(group kube.Key) ([]*v1alpha1.Resource, error) {
	return w.resourcesBy(resourceGroupIndex, group)
}

// DepartedResources returns the resources that were moved out of the group but whose status still names it.
func (w *Reader) DepartedResources(group kube.Key) ([]*v1alpha1.Resource, error) {
	return w.resourcesBy(leftGroupIndex, group)
}

func (w *Reader) resourcesBy(index string, group kube.Key) ([]*v1alpha1.Resource, error) {
	return withoutLeftOut(typed[*v1alpha1.Resource](w.Cache.By((*v1alpha1.Resource)(nil), index, group.Namespace, group.Name)))
}

// AllResources returns the resources of all clusters.
func (w *Reader) AllResources() ([]*v1alpha1.Resource, error) {
	return withoutLeftOut(typed[*v1alpha1.Resource](w.Cache.List((*v1alpha1.Resource)(nil))))
}

// ClusterResources returns the resources of a cluster's groups.
func (w *Reader) ClusterResources(cluster string) ([]*v1alpha1.Resource, error) {
	groups, err := w.Groups(cluster)
	if err != nil {
		return nil, err
	}
	ours := map[kube.Key]bool{}
	for _, g := range groups {
		ours[kube.KeyOf(g)] = true
	}
	resources, err := w.AllResources()
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(resources, func(r *v1alpha1.Resource) bool {
		return !ours[kube.Key{Namespace: r.Namespace, Name: r.Spec.GroupName}]
	}), nil
}
