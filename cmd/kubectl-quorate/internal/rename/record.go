// Package rename renames a group or a resource. Kubernetes cannot rename an object, so the steps replace it:
//
//  1. Take the old object offline.
//  2. Create the new object offline, and change all references. A group's resources move to it as in a regroup (O47).
//     A resource is deleted first, and its successor inherits the identity under which the hosts keep its data.
//  3. Bring the new object online once the old one is gone. The manager releases a deleted object only when no host
//     can run it any more (O11), so nothing runs under both names.
//
// An annotation records the rename until its last step, and every step can be repeated.
package rename

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/deletion"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/pkg/overview"
)

// annotation holds a record. It is on the old and the new object, and on a resource's group while neither exists.
const annotation = overview.RenameAnnotation

// record is what a repeated command needs to finish a rename.
type record struct {
	Kind deletion.Kind `json:"kind"`
	From string        `json:"from"`
	To   string        `json:"to"`
	// UID is the old object's.
	UID types.UID `json:"uid"`
	// Online is the old object's desired state, and Node the owner of a group.
	Online bool   `json:"online,omitempty"`
	Node   string `json:"node,omitempty"`
	// Restarts are the running resources that the rename stops, by their old names.
	Restarts []string `json:"restarts,omitempty"`
	// Resource is the new resource with the status that it inherits. It is set before the old one is deleted.
	Resource *v1alpha1.Resource `json:"resource,omitempty"`
}

// recordOf returns nil if the object has no record.
func recordOf(object client.Object) (*record, error) {
	text, found := object.GetAnnotations()[annotation]
	if !found {
		return nil, nil
	}
	r := &record{}
	err := json.Unmarshal([]byte(text), r)
	knownKind := r.Kind == deletion.Group || r.Kind == deletion.Resource
	if err != nil || !knownKind || r.From == "" || r.To == "" || r.UID == "" {
		return nil, fmt.Errorf("the annotation %s of %s is invalid: remove it", annotation, refOf(object))
	}
	return r, nil
}

// isOn reports whether the object has a record of the same rename.
func (r *record) isOn(object client.Object) bool {
	other, _ := recordOf(object)
	return other != nil && other.UID == r.UID && other.To == r.To
}

func (r *record) writeTo(object client.Object) {
	text, _ := json.Marshal(r) // API objects and strings always encode
	annotations := map[string]string{}
	maps.Copy(annotations, object.GetAnnotations())
	annotations[annotation] = string(text)
	object.SetAnnotations(annotations)
}

func (r *record) ref(name string) deletion.Ref { return deletion.Ref{Kind: r.Kind, Name: name} }

func refOf(object client.Object) deletion.Ref {
	if _, isGroup := object.(*v1alpha1.ResourceGroup); isGroup {
		return deletion.Ref{Kind: deletion.Group, Name: object.GetName()}
	}
	return deletion.Ref{Kind: deletion.Resource, Name: object.GetName()}
}

// desiredState points into a group or a resource.
func desiredState(object client.Object) *v1alpha1.DesiredState {
	if g, isGroup := object.(*v1alpha1.ResourceGroup); isGroup {
		return &g.Spec.DesiredState
	}
	return &object.(*v1alpha1.Resource).Spec.DesiredState
}

// successor returns an offline copy of an object under another name. It leaves out Quorate's annotations, which are
// requests that the new object would carry out again.
func successor(old client.Object, namespace, name string) client.Object {
	meta := metav1.ObjectMeta{
		Namespace: namespace, Name: name, Labels: old.GetLabels(), OwnerReferences: old.GetOwnerReferences(),
		Annotations: maps.Clone(old.GetAnnotations()),
	}
	maps.DeleteFunc(meta.Annotations, func(key, _ string) bool {
		isRequest := strings.HasPrefix(key, "quorate.io/") && key != backup.HeldDataAnnotation
		return isRequest || key == corev1.LastAppliedConfigAnnotation
	})
	var next client.Object
	switch old := old.(type) {
	case *v1alpha1.ResourceGroup:
		next = &v1alpha1.ResourceGroup{ObjectMeta: meta, Spec: *old.Spec.DeepCopy()}
	case *v1alpha1.Resource:
		next = &v1alpha1.Resource{ObjectMeta: meta, Spec: *old.Spec.DeepCopy()}
	}
	*desiredState(next) = v1alpha1.DesiredOffline
	return next
}
