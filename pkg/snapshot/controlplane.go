package snapshot

import (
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
