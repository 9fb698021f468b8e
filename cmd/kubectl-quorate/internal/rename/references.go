package rename

import (
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/deletion"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

// retarget replaces the old name in an object of the same namespace, and returns the fields that it has changed.
func (r *record) retarget(object client.Object) []string {
	var fields []string
	for _, reference := range references(object, r.Kind) {
		if *reference.Name == r.From {
			*reference.Name = r.To
			fields = append(fields, reference.Field)
		}
	}
	return slices.Compact(fields)
}

// references returns the fields in which an object names objects of a kind.
func references(object client.Object, kind deletion.Kind) []typespec.Reference {
	var all []typespec.Reference
	switch o := object.(type) {
	case *v1alpha1.Resource:
		if kind == deletion.Resource {
			return typespec.References(&o.Spec)
		}
		all = append(all, typespec.Reference{Field: "spec.groupName", Name: &o.Spec.GroupName})
	case *v1alpha1.ResourceGroup:
		if kind == deletion.Resource {
			return nil
		}
		for i := range o.Spec.DependsOn {
			all = append(all, typespec.Reference{Field: "spec.dependsOn", Name: &o.Spec.DependsOn[i].Name})
		}
		for i := range o.Spec.Affinity {
			all = append(all, typespec.Reference{Field: "spec.affinity", Name: &o.Spec.Affinity[i].Group})
		}
	}
	return all
}

// inNamespace returns the groups and resources of a namespace, or of all if it is empty.
func inNamespace(o *snapshot.Objects, namespace string) []client.Object {
	var all []client.Object
	for _, g := range o.Groups {
		all = append(all, g)
	}
	for _, r := range o.Resources {
		all = append(all, r)
	}
	return slices.DeleteFunc(all, func(object client.Object) bool {
		return namespace != "" && object.GetNamespace() != namespace
	})
}

// find returns nil if the object does not exist.
func find(objects []client.Object, ref deletion.Ref) client.Object {
	if i := slices.IndexFunc(objects, func(o client.Object) bool { return refOf(o) == ref }); i >= 0 {
		return objects[i]
	}
	return nil
}

func clone(object client.Object) client.Object { return object.DeepCopyObject().(client.Object) }
