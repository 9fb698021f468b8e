package hostview

import (
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/quorate/quorate/api/v1alpha1"
)

// OfKind returns copies of the objects of one of Quorate's kinds.
func (s *State) OfKind(kind string) []runtime.Object {
	switch o := s.Objects; kind {
	case "Cluster":
		return copies(kind, o.Cluster)
	case "QuorumConfig":
		return copies(kind, o.Quorum)
	case "Node":
		return copies(kind, o.Nodes...)
	case "ResourceGroup":
		return copies(kind, o.Groups...)
	case "Resource":
		return copies(kind, o.Resources...)
	}
	return nil
}

func copies[T runtime.Object](kind string, objects ...T) []runtime.Object {
	var list []runtime.Object
	for _, o := range objects {
		if copied := o.DeepCopyObject(); copied != nil {
			copied.GetObjectKind().SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind(kind))
			list = append(list, copied)
		}
	}
	return list
}
