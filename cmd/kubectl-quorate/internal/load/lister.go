package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nearest"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Lister lists the objects of clusters, several kinds concurrently.
type Lister struct {
	API client.Reader
	// Cluster and Namespace restrict the result. Empty means all.
	Cluster, Namespace string
	// AllResources lists the resources of all groups, not only of unhealthy ones.
	AllResources bool
	// Summary, if set, reads in full only the groups that fit on one screen or have a finding.
	Summary *PartialReader
	// Omitted is set by List. It counts the groups that Summary skipped, by cluster.
	Omitted map[string]*overview.Others
	// OrphanReader, if set, makes List set Orphans, the findings about objects that name a missing Cluster or group.
	OrphanReader *PartialReader
	Orphans      []overview.Finding
}

// List returns the clusters sorted by name. It fails if there is none, or if the selected one is missing.
func (g *Lister) List(ctx context.Context) ([]*snapshot.Objects, error) {
	var (
		clusters  v1alpha1.ClusterList
		quorums   v1alpha1.QuorumConfigList
		nodes     v1alpha1.NodeList
		groups    v1alpha1.ResourceGroupList
		resources v1alpha1.ResourceList
	)
	if err := g.API.List(ctx, &clusters); err != nil {
		return nil, listError("Clusters", cli.ExplainClusterList(err))
	}
	found, err := pickClusters(pointers(clusters.Items), g.Cluster)
	if err != nil {
		return nil, err
	}
	work, parallel := errgroup.WithContext(ctx)
	list := func(what string, into client.ObjectList, opts ...client.ListOption) {
		work.Go(func() error {
			if err := g.API.List(parallel, into, opts...); err != nil {
				return listError(what, err)
			}
			return nil
		})
	}
	list("QuorumConfigs", &quorums)
	list("Nodes", &nodes)
	work.Go(func() error {
		if err := g.readGroups(parallel, found, &groups); err != nil {
			return listError("ResourceGroups", err)
		}
		return nil
	})
	if g.AllResources {
		list("Resources", &resources, client.InNamespace(g.Namespace), client.UnsafeDisableDeepCopy)
	}
	all := &overview.Inventory{Clusters: Names(pointers(clusters.Items))}
	if g.OrphanReader != nil && !g.AllResources {
		work.Go(func() (err error) {
			all.Resources, err = g.OrphanReader.orphanCandidates(parallel, g.Namespace)
			return err
		})
	}
	if err := work.Wait(); err != nil {
		return nil, err
	}
	if g.OrphanReader != nil {
		all.Quorums, all.Nodes, all.Groups = pointers(quorums.Items), pointers(nodes.Items), pointers(groups.Items)
		if g.AllResources {
			all.Resources = pointers(resources.Items)
		}
		if g.Omitted != nil {
			if err := g.Summary.completeGroups(ctx, all, g.Namespace); err != nil {
				return nil, err
			}
		}
		g.Orphans = all.Orphans()
	}
	attachObjects(found, pointers(quorums.Items), pointers(nodes.Items), pointers(groups.Items))
	if !g.AllResources {
		if resources.Items, err = g.notableResources(ctx, found); err != nil {
			return nil, err
		}
	}
	attachResources(found, pointers(resources.Items))
	return found, nil
}

// maxExplained is in how many namespaces resources are read that may say why a group is not as it is wanted.
const maxExplained = 4

func (g *Lister) unhealthyResources(ctx context.Context, clusters []*snapshot.Objects) ([]v1alpha1.Resource, error) {
	var all []v1alpha1.Resource
	var namespaces []string
	for _, o := range clusters {
		namespaces = append(namespaces, overview.Wanting(o.Groups)...)
	}
	slices.Sort(namespaces)
	namespaces = slices.Compact(namespaces)
	for _, namespace := range namespaces[:min(len(namespaces), maxExplained)] {
		var list v1alpha1.ResourceList
		if err := g.API.List(ctx, &list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("listing Resources: %w", err)
		}
		all = append(all, list.Items...)
	}
	return all, nil
}

// pickClusters returns the named cluster, or all clusters sorted by name if name is empty.
func pickClusters(clusters []*v1alpha1.Cluster, name string) ([]*snapshot.Objects, error) {
	var found []*snapshot.Objects
	for _, c := range clusters {
		if name == "" || name == c.Name {
			found = append(found, &snapshot.Objects{Name: c.Name, Cluster: c})
		}
	}
	switch {
	case len(clusters) == 0:
		return nil, errors.New("no Cluster found: create one, or select another API server with --kubeconfig or --context; " +
			"after a loss of etcd, see " + manual.URL + "how-to/recover.md")
	case len(found) == 0:
		return nil, fmt.Errorf("flag --cluster: there is no Cluster %q%s", name, nearest.Hint(name, Names(clusters)))
	}
	slices.SortFunc(found, func(a, b *snapshot.Objects) int { return strings.Compare(a.Name, b.Name) })
	return found, nil
}

// attachObjects gives each cluster its objects.
func attachObjects(clusters []*snapshot.Objects, quorums []*v1alpha1.QuorumConfig, nodes []*v1alpha1.Node, groups []*v1alpha1.ResourceGroup) {
	byName := map[string]*snapshot.Objects{}
	for _, o := range clusters {
		byName[o.Name] = o
	}
	for _, q := range quorums {
		if o := byName[q.Name]; o != nil {
			o.Quorum = q
		}
	}
	for _, n := range nodes {
		if o := byName[n.Spec.ClusterName]; o != nil {
			o.Nodes = append(o.Nodes, n)
		}
	}
	for _, g := range groups {
		if o := byName[g.Spec.ClusterName]; o != nil {
			o.Groups = append(o.Groups, g)
		}
	}
	for _, o := range clusters {
		o.Sort()
	}
}

// attachResources gives resources to the clusters of their groups.
func attachResources(clusters []*snapshot.Objects, resources []*v1alpha1.Resource) {
	of := map[model.GroupKey]*snapshot.Objects{}
	for _, o := range clusters {
		for _, g := range o.Groups {
			of[snapshot.Key(g)] = o
		}
	}
	for _, r := range resources {
		if o := cmp.Or(of[snapshot.GroupKeyOf(r)], of[snapshot.GroupKeyOf(snapshot.InEffect(r))]); o != nil {
			o.Resources = append(o.Resources, r)
		}
	}
	for _, o := range clusters {
		o.Sort()
	}
}

// Extent says whether ListWhole has read all Resources, or why not.
type Extent int

// The extents.
const (
	Whole Extent = iota
	Shortened
	Unreadable
)

// ListWhole is List with complete objects, if always is set or the clusters are small, and if the user may list Resources.
func (g *Lister) ListWhole(ctx context.Context, api client.Reader, always bool) (clusters []*snapshot.Objects, extent Extent, err error) {
	var all v1alpha1.ClusterList
	if err := api.List(ctx, &all); err != nil {
		return nil, Unreadable, listError("Clusters", cli.ExplainClusterList(err))
	}
	large := slices.ContainsFunc(all.Items, func(c v1alpha1.Cluster) bool { return c.Status.GroupsTotal > firstGroups })
	extent = Shortened
	if always || !large {
		full := Lister{API: api, Cluster: g.Cluster, Namespace: g.Namespace, AllResources: true, OrphanReader: g.OrphanReader}
		if clusters, err = full.List(ctx); err == nil {
			g.Orphans = full.Orphans
			return clusters, Whole, nil
		}
		extent = Unreadable
	}
	clusters, err = g.List(ctx)
	return clusters, extent, err
}
