package kube

import (
	"bytes"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Object is any single object of the API.
type Object interface {
	metav1.Object
	runtime.Object
}

// Key is where an object is; the namespace is empty for the kinds of the whole cluster.
type Key = types.NamespacedName

// KeyOf is where this object is.
func KeyOf(o metav1.Object) Key { return Key{Namespace: o.GetNamespace(), Name: o.GetName()} }

// Secret is what an agent reads of a Secret of v1.
type Secret struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`

	Data map[string][]byte `json:"data,omitempty"`
}

// DeepCopyObject implements runtime.Object.
func (s *Secret) DeepCopyObject() runtime.Object {
	return &Secret{TypeMeta: s.TypeMeta, ObjectMeta: *s.ObjectMeta.DeepCopy(), Data: cloned(s.Data)}
}

// ConfigMap is what an agent reads and writes of a ConfigMap of v1.
type ConfigMap struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`

	// Immutable: nobody can change BinaryData any more.
	Immutable  bool              `json:"immutable,omitempty"`
	BinaryData map[string][]byte `json:"binaryData,omitempty"`
}

// DeepCopyObject implements runtime.Object.
func (m *ConfigMap) DeepCopyObject() runtime.Object {
	return &ConfigMap{
		TypeMeta: m.TypeMeta, ObjectMeta: *m.ObjectMeta.DeepCopy(), Immutable: m.Immutable, BinaryData: cloned(m.BinaryData),
	}
}

// ConfigMapList is a list of them.
type ConfigMapList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`

	Items []ConfigMap `json:"items"`
}

// DeepCopyObject implements runtime.Object.
func (l *ConfigMapList) DeepCopyObject() runtime.Object {
	out := &ConfigMapList{TypeMeta: l.TypeMeta, ListMeta: *l.ListMeta.DeepCopy(), Items: make([]ConfigMap, len(l.Items))}
	for i := range l.Items {
		out.Items[i] = *l.Items[i].DeepCopyObject().(*ConfigMap)
	}
	return out
}

func cloned(data map[string][]byte) map[string][]byte {
	if data == nil {
		return nil
	}
	out := make(map[string][]byte, len(data))
	for name, value := range data {
		out[name] = bytes.Clone(value)
	}
	return out
}

// served is where the API has the objects of a kind.
type served struct {
	group      schema.GroupVersion
	resource   string
	namespaced bool
}

var core = schema.GroupVersion{Version: "v1"}

// kinds are those that the package knows.
var kinds = map[string]served{
	"Cluster":       {group: v1alpha1.SchemeGroupVersion, resource: "clusters"},
	"Node":          {group: v1alpha1.SchemeGroupVersion, resource: "nodes"},
	"QuorumConfig":  {group: v1alpha1.SchemeGroupVersion, resource: "quorumconfigs"},
	"ResourceGroup": {group: v1alpha1.SchemeGroupVersion, resource: "resourcegroups", namespaced: true},
	"Resource":      {group: v1alpha1.SchemeGroupVersion, resource: "resources", namespaced: true},
	"LogRequest":    {group: v1alpha1.SchemeGroupVersion, resource: "logrequests", namespaced: true},
	"Secret":        {group: core, resource: "secrets", namespaced: true},
	"ConfigMap":     {group: core, resource: "configmaps", namespaced: true},
	"Lease":         {group: coordinationv1.SchemeGroupVersion, resource: "leases", namespaced: true},
}

func newScheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	scheme.AddKnownTypes(core, &Secret{}, &ConfigMap{}, &ConfigMapList{})
	metav1.AddToGroupVersion(scheme, core)
	add := runtime.NewSchemeBuilder(v1alpha1.AddToScheme, coordinationv1.AddToScheme)
	return scheme, add.AddToScheme(scheme)
}
