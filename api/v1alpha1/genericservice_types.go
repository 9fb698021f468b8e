package v1alpha1

// GenericService is a systemd unit, started and stopped over D-Bus. While it is online, a drop-in in /run overrides its
// Restart= setting, so that only the cluster decides when and where it runs.
// +kubebuilder:validation:XValidation:rule="!has(self.useNetworkName) || !self.useNetworkName || self.unit.endsWith('.service')",message="useNetworkName needs a unit that is a service"
type GenericService struct {
	// unit is the name of the systemd service, such as postgresql.service or postgresql@17-main.service. It must be installed on
	// every possible owner, and disabled so that only the cluster starts it. It may also be a timer or a socket: the
	// service that it triggers then runs only on the owner, and stops with the resource.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9:_.\\@-]+$`
	// +kubebuilder:validation:XValidation:rule="self.matches('[.](service|timer|socket)$')",message="unit must be a service, timer or socket: its name ends in .service, .timer or .socket"
	// +kubebuilder:validation:XValidation:rule="!self.matches('@[.](service|timer|socket)$')",message="unit must not be a template: name an instance of it, such as NAME@main.service"
	Unit string `json:"unit"`
	// startParameters are passed to the unit in the variable QUORATE_START_PARAMETERS, which its ExecStart= may use. A change
	// restarts the resource.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	StartParameters string `json:"startParameters,omitempty"`
	// useNetworkName sets the host name of the unit's processes to the network name that the resource depends on, and makes that
	// name resolve to the group's addresses. The host keeps its own name. The unit gets a mount namespace and ProtectHostname=yes,
	// for which systemd 252 sets NoNewPrivileges=yes if the unit has User=. A change restarts the resource.
	// +optional
	UseNetworkName bool `json:"useNetworkName,omitempty"`
}
