package snapshot

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

const (
	// ControlPlaneGroup is the group in v1alpha1.SystemNamespace that runs the API server of a standalone cluster.
	ControlPlaneGroup = "control-plane"
	// ControlPlaneLabel marks that group and its resources.
	ControlPlaneLabel = "quorate.io/control-plane"
)

// IsControlPlane reports whether the object is a standalone cluster's control plane group, or one of its resources.
func IsControlPlane(o metav1.Object) bool {
	return o.GetNamespace() == v1alpha1.SystemNamespace && o.GetLabels()[ControlPlaneLabel] != ""
}

// ControlPlaneHost returns the only node that can run the control plane. It is empty if the control plane can fail over, or if the
// cluster is not standalone.
func (o *Objects) ControlPlaneHost() string {
	for _, r := range o.Resources {
		if IsControlPlane(r) && len(r.Spec.PossibleOwners) == 1 {
			return r.Spec.PossibleOwners[0]
		}
	}
	return ""
}

// Standalone reports whether the cluster runs its own API server. It looks for the control plane's protected entry in the Cluster,
// because the groups may have been read only in part.
func (o *Objects) Standalone() bool {
	return o.Cluster != nil && slices.ContainsFunc(o.Cluster.Spec.AllowedResourceTypes, func(a v1alpha1.AllowedResourceTypes) bool {
		return a.Name == ControlPlaneGroup && slices.Contains(a.Namespaces, v1alpha1.SystemNamespace)
	})
}
