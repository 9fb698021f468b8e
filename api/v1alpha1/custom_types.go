package v1alpha1

// Custom is a resource that an out-of-tree driver manages. The driver is an executable that implements Quorate's driver protocol,
// and must be installed on every possible owner. It runs as root. The processes that it starts run in their own cgroup and survive
// a restart of the agent. The type requires functional level 2.
type Custom struct {
	// driver is the name of the executable in /opt/quorate/drivers or, if it is not there, in /usr/lib/quorate/drivers on the host.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9][A-Za-z0-9_.-]*$`
	Driver string `json:"driver"`
	// parameters of the driver, which it receives as QUORATE_PARAM_NAME. Names consist of letters, digits and underscores.
	// `quorate-agent driver describe` lists the parameters that a driver accepts.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=64
	Parameters []NameValue `json:"parameters,omitempty"`
	// secretParameters are parameters whose values come from Secrets, such as passwords. A change to a Secret takes effect at
	// the next start.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=16
	SecretParameters []SecretParameter `json:"secretParameters,omitempty"`
}
