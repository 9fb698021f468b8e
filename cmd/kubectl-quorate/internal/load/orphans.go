package load

import (
	"context"
	"fmt"
	"io"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// pointers returns a pointer to each item.
func pointers[T any](items []T) []*T {
	list := make([]*T, len(items))
	for i := range items {
		list[i] = &items[i]
	}
	return list
}

// orphanCandidates lists the resources that may lack a group. A user who may not list resources gets none.
func (l *PartialReader) orphanCandidates(ctx context.Context, namespace string) ([]*v1alpha1.Resource, error) {
	found, err := l.resourcesNotOnline(ctx, namespace)
	if err != nil && !apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("listing Resources: %w", err)
	}
	return found, nil
}

// resourcesNotOnline returns the resources that are not Online, with only their names and those of their groups.
func (l *PartialReader) resourcesNotOnline(ctx context.Context, namespace string) ([]*v1alpha1.Resource, error) {
	type partialResource struct {
		Metadata struct {
			Namespace string `json:"namespace"`
			Name      string `json:"name"`
		} `json:"metadata"`
		Spec struct {
			GroupName string `json:"groupName"`
		} `json:"spec"`
		Status struct {
			State v1alpha1.ResourceState `json:"state"`
		} `json:"status"`
	}
	var found []*v1alpha1.Resource
	read := func(body io.Reader) error {
		return readItems(body, &metav1.ListMeta{}, func(p *partialResource) {
			if p.Status.State != v1alpha1.ResourceOnline {
				r := &v1alpha1.Resource{}
				r.Namespace, r.Name, r.Spec.GroupName = p.Metadata.Namespace, p.Metadata.Name, p.Spec.GroupName
				found = append(found, r)
			}
		})
	}
	notOnline := client.MatchingFieldsSelector{Selector: fields.OneTermNotEqualSelector("status.state", string(v1alpha1.ResourceOnline))}
	err := l.stream(ctx, "resources", []client.ListOption{client.InNamespace(namespace), notOnline}, read)
	if apierrors.IsBadRequest(err) { // the CRD is older than the selector
		err = l.stream(ctx, "resources", []client.ListOption{client.InNamespace(namespace)}, read)
	}
	return found, err
}

// completeGroups adds the groups that a summary skipped and that the search for orphans needs: those of no Cluster, and
// those that the inventory's resources name.
func (l *PartialReader) completeGroups(ctx context.Context, all *overview.Inventory, namespace string) error {
	add := func(by ...fields.Selector) error {
		var list v1alpha1.ResourceGroupList
		if err := l.selected(ctx, &list, namespace, by...); err != nil {
			return fmt.Errorf("listing ResourceGroups: %w", err)
		}
		all.Groups = append(all.Groups, pointers(list.Items)...)
		return nil
	}
	noCluster := make([]fields.Selector, 0, len(all.Clusters))
	for _, name := range all.Clusters {
		noCluster = append(noCluster, fields.OneTermNotEqualSelector("spec.clusterName", name))
	}
	if err := add(noCluster...); err != nil {
		return err
	}
	names := unknownGroups(all)
	if len(names) > maxSingleReads {
		return add()
	}
	for _, name := range names {
		if err := add(fields.OneTermEqualSelector("metadata.name", name)); err != nil {
			return err
		}
	}
	return nil
}

// unknownGroups returns the names of the groups that the inventory's resources name and that it lacks.
func unknownGroups(all *overview.Inventory) []string {
	known := make(map[model.GroupKey]bool, len(all.Groups))
	for _, g := range all.Groups {
		known[snapshot.Key(g)] = true
	}
	var names []string
	for _, r := range all.Resources {
		if !known[snapshot.GroupKeyOf(r)] {
			names = append(names, r.Spec.GroupName)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
