package recovery

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/pkg/snapshot"
)

// contents are the objects of all clusters, by label.
type contents map[string]client.Object

// label names an object with its kind.
func label(o client.Object) string { return reflect.TypeOf(o).Elem().Name() + " " + backup.Name(o) }

func readAll(ctx context.Context, api client.Reader) (contents, error) {
	all := contents{}
	for _, list := range []client.ObjectList{
		&v1alpha1.ClusterList{}, &v1alpha1.QuorumConfigList{}, &v1alpha1.NodeList{}, &v1alpha1.ResourceGroupList{}, &v1alpha1.ResourceList{},
	} {
		err := api.List(ctx, list)
		if meta.IsNoMatchError(err) {
			return nil, errors.New("the API server does not have Quorate's CRDs: install Quorate first")
		}
		if err != nil {
			return nil, fmt.Errorf("listing the objects: %w", err)
		}
		items, err := meta.ExtractList(list)
		if err != nil {
			return nil, err
		}
		for _, item := range items {
			if o, ok := item.(client.Object); ok {
				all[label(o)] = o
			}
		}
	}
	return all, nil
}

// of returns the objects of one cluster.
func (all contents) of(cluster string) *snapshot.Objects {
	o := &snapshot.Objects{Name: cluster}
	o.Cluster, _ = all["Cluster "+cluster].(*v1alpha1.Cluster)
	o.Quorum, _ = all["QuorumConfig "+cluster].(*v1alpha1.QuorumConfig)
	for _, object := range all {
		if all.clusterOf(object) != cluster {
			continue
		}
		switch object := object.(type) {
		case *v1alpha1.Node:
			o.Nodes = append(o.Nodes, object)
		case *v1alpha1.ResourceGroup:
			o.Groups = append(o.Groups, object)
		case *v1alpha1.Resource:
			o.Resources = append(o.Resources, object)
		}
	}
	o.Sort()
	return o
}

// clusterOf returns the name of an object's Cluster, or "" for a Resource whose group does not exist.
func (all contents) clusterOf(o client.Object) string {
	switch o := o.(type) {
	case *v1alpha1.Node:
		return o.Spec.ClusterName
	case *v1alpha1.ResourceGroup:
		return o.Spec.ClusterName
	case *v1alpha1.Resource:
		if g := all["ResourceGroup "+o.Namespace+"/"+o.Spec.GroupName]; g != nil {
			return all.clusterOf(g)
		}
		return ""
	}
	return o.GetName()
}

// saved returns the objects of a backup in the order in which they are created.
func saved(f *backup.File) []client.Object {
	all := slices.Concat(asObjects(f.Nodes), []client.Object{f.Cluster})
	if f.Quorum != nil {
		all = append(all, f.Quorum)
	}
	return slices.Concat(all, asObjects(f.Groups), asObjects(f.Resources))
}

func asObjects[T client.Object](typed []T) []client.Object {
	out := make([]client.Object, len(typed))
	for i, o := range typed {
		out[i] = o
	}
	return out
}

// missing returns the saved objects that the API lacks. The manager creates those of the core group itself.
func (all contents) missing(f *backup.File) []client.Object {
	return slices.DeleteFunc(saved(f), func(o client.Object) bool { return all[label(o)] != nil || isCore(o) })
}

// blank returns an object of the same kind and name, to read into.
func blank(o client.Object) client.Object {
	out, _ := reflect.New(reflect.TypeOf(o).Elem()).Interface().(client.Object)
	out.SetNamespace(o.GetNamespace())
	out.SetName(o.GetName())
	return out
}

// specOf returns the Spec of one of Quorate's objects.
func specOf(o client.Object) reflect.Value {
	return reflect.ValueOf(o).Elem().FieldByName("Spec")
}

// recreated returns an object with the spec and the lasting metadata of o.
func recreated(o client.Object) client.Object {
	original, _ := o.DeepCopyObject().(client.Object)
	out := blank(o)
	specOf(out).Set(specOf(original))
	metadata := backup.Metadata(original)
	out.SetLabels(metadata.Labels)
	out.SetAnnotations(metadata.Annotations)
	return out
}

// isCore reports whether a saved object belongs to a core group. It has no owner reference, so only its label tells.
func isCore(o client.Object) bool { return o.GetLabels()[v1alpha1.CoreGroupLabel] != "" }
