package v1alpha1

// IPAddress is a virtual IP. The agent checks it for duplicates, adds it, announces it, and guards it with a lease in the
// kernel.
// +kubebuilder:validation:XValidation:rule="!has(self.sourceRoutes) || !has(self.sourceRoutes.gateway) || !isIP(self.sourceRoutes.gateway) || !isCIDR(self.address) || cidr(self.address).masked().containsIP(ip(self.sourceRoutes.gateway)) || (cidr(self.address).ip().family() == 6 && ip(self.sourceRoutes.gateway).isLinkLocalUnicast())",message="sourceRoutes.gateway must be in the address's own network",fieldPath=".sourceRoutes"
// +kubebuilder:validation:XValidation:rule="!has(self.sourceRoutes) || !has(self.sourceRoutes.outgoingTo) || !self.address.contains(':')",message="sourceRoutes.outgoingTo needs an IPv4 address",fieldPath=".sourceRoutes"
type IPAddress struct {
	// network is the name of the cluster's network that the address is on.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Network string `json:"network"`
	// address with its prefix length, IPv4 or IPv6, such as 192.168.7.50/24.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="isCIDR(self) && cidr(self).ip().isGlobalUnicast()",message="address must be a unicast IPv4 or IPv6 address with its prefix length, such as 192.168.7.50/24"
	Address string `json:"address"`
	// interface gets the address, and must have this name on every possible owner. It needs no address of the host.
	// Defaults to the interface that has the host's address on the network.
	// +optional
	// +kubebuilder:validation:MaxLength=15
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9_][A-Za-z0-9_.-]*$`
	Interface string `json:"interface,omitempty"`
	// whenIsolated selects what happens when the host's link is up but the host is cut off from the network or its
	// gateways, while another eligible node is not (docs/concepts/networks.md); built-in default Fail.
	// +optional
	WhenIsolated IsolationPolicy `json:"whenIsolated,omitempty"`
	// sourceRoutes routes traffic from the address through a gateway on the address's own network, regardless of the host's
	// default route, so that replies leave the way requests arrived. The routes and the routing rule are added and removed with
	// the address.
	// +optional
	SourceRoutes *SourceRoutes `json:"sourceRoutes,omitempty"`
	// connectionTracking selects what happens to the host's conntrack entries for the address, in both directions, when the
	// address is added or removed; built-in default Keep.
	// +optional
	ConnectionTracking ConnectionTracking `json:"connectionTracking,omitempty"`
	// tickleACKs makes the new owner of the address prompt the previous owner's TCP clients to reconnect, so that idle clients do
	// not wait for a timeout. The agents share up to 4096 connections per address. Changing it does not restart the address.
	// +optional
	TickleACKs bool `json:"tickleACKs,omitempty"`
}

// SourceRoutes configures source-based routing for one address.
type SourceRoutes struct {
	// gateway is the next hop. Defaults to the first gateway of the address's family that the Cluster lists for the network, or
	// else to the gateway of the host's own routes on the network's interface.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=45
	// +kubebuilder:validation:XValidation:rule="isIP(self)",message="gateway must be an address such as 192.168.7.1"
	Gateway string `json:"gateway,omitempty"`
	// outgoingTo makes the address the source of the owner's connections to an IPv4 network, such as 0.0.0.0/0. More
	// specific routes of the host take precedence. Connections that root or the kernel opens keep the host's address.
	// +optional
	// +kubebuilder:validation:MaxLength=18
	// +kubebuilder:validation:XValidation:rule="isCIDR(self) && cidr(self).ip().family() == 4",message="outgoingTo must be an IPv4 network such as 0.0.0.0/0 or 198.51.100.0/24"
	OutgoingTo string `json:"outgoingTo,omitempty"`
}

// ConnectionTracking selects what happens to the kernel's conntrack entries.
// +kubebuilder:validation:Enum=Keep;Clear
type ConnectionTracking string

// What becomes of entries of connections.
const (
	// ConnectionTrackingKeep leaves them alone.
	ConnectionTrackingKeep ConnectionTracking = "Keep"
	// ConnectionTrackingClear deletes them, so that no rule that goes by them speaks of an earlier owner's connections.
	ConnectionTrackingClear ConnectionTracking = "Clear"
)

// IsolationPolicy selects what happens when a host is isolated from a network.
// +kubebuilder:validation:Enum=Fail;Ignore
type IsolationPolicy string

// Isolation policies.
const (
	// IsolationFail fails the address, so that its group goes where clients can reach it.
	IsolationFail IsolationPolicy = "Fail"
	// IsolationIgnore leaves the address where it is: only the loss of the interface's link fails it.
	IsolationIgnore IsolationPolicy = "Ignore"
)
