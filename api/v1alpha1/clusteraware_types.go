package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ClusterAware configures the socket of a cluster-aware application. Changes to its fields take effect without a restart.
type ClusterAware struct {
	// healthTimeout is the longest time that the application may go without reporting its health while it is Online. The
	// resource fails when it expires. By default reports are optional.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1s')",message="healthTimeout must be at least 1s"
	HealthTimeout *metav1.Duration `json:"healthTimeout,omitempty"`
	// prepareTimeout is the longest time that a planned move or stop waits for the application to confirm that it is prepared.
	// By default the application is notified, but nothing waits for it.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) <= duration('10m')",message="prepareTimeout must be at most 10m"
	PrepareTimeout *metav1.Duration `json:"prepareTimeout,omitempty"`
}
