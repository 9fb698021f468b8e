package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// NetworkName is a name that clients use for the group's addresses. It must depend on an IPAddress, directly or indirectly,
// and be unique in the cluster. A process with useNetworkName gets it as its host name. Without dns or service, that is its
// only effect.
type NetworkName struct {
	// name that clients use, one DNS label.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	Name string `json:"name"`
	// dns registers the name by dynamic DNS update (RFC 2136): A and AAAA records for the addresses, and PTR records if the
	// server has their reverse zone.
	// +optional
	DNS *DNSRegistration `json:"dns,omitempty"`
	// service creates a Kubernetes Service without a selector, and EndpointSlices with the addresses, which follow the owner.
	// +optional
	Service *NameService `json:"service,omitempty"`
}

// DNSRegistration registers a name by dynamic update (RFC 2136).
// +kubebuilder:validation:XValidation:rule="!has(self.kerberos) || !has(self.tsigSecretRef)",message="an update has one signature: set either kerberos or tsigSecretRef",fieldPath=".kerberos"
type DNSRegistration struct {
	// server is the address or name of the zone's primary DNS server, with an optional port (default 53): 192.0.2.1, [2001:db8::1]:5353,
	// ns1.example.org.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9.])?(:[0-9]{1,5})?|\[[0-9A-Fa-f:.]+\](:[0-9]{1,5})?|[0-9A-Fa-f:]*:[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*)$`
	Server string `json:"server"`
	// zone that the name is in, such as example.org.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=180
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9]([-A-Za-z0-9_]{0,62})(\.[A-Za-z0-9]([-A-Za-z0-9_]{0,62}))*\.?$`
	Zone string `json:"zone"`
	// ttl of the records; default 30s.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1s')",message="ttl must be at least 1s"
	TTL *metav1.Duration `json:"ttl,omitempty"`
	// tsigSecretRef names the Secret with the key (RFC 8945) that signs the updates. Its data keys: name of the key, secret in base64, and
	// algorithm (default hmac-sha256). Agents need a Role that lets them get it.
	// +optional
	TSIGSecretRef *LocalSecretReference `json:"tsigSecretRef,omitempty"`
	// kerberos signs the updates as an Active Directory account (GSS-TSIG, RFC 3645), which zones with secure updates require.
	// server must be a writable domain controller. Hosts need kinit and nsupdate.
	// +optional
	Kerberos *DNSKerberos `json:"kerberos,omitempty"`
	// required keeps the name from coming online until it is registered, and fails it when a thorough check (isAliveInterval)
	// finds it unregistered. By default, DNS errors do not affect the resource's state and are reported in the Registered
	// condition.
	// +optional
	Required bool `json:"required,omitempty"`
}

// DNSKerberos is the Active Directory account that registers a name.
type DNSKerberos struct {
	// realm is the DNS name of the domain, such as ad.example.org. Defaults to the zone.
	// +optional
	// +kubebuilder:validation:MaxLength=180
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9]([-A-Za-z0-9]{0,62})(\.[A-Za-z0-9]([-A-Za-z0-9]{0,62}))*$`
	Realm string `json:"realm,omitempty"`
	// secretRef names a Secret with the keys username and password. Every host stores it, so use an account without other rights.
	// Agents need a Role that lets them get it.
	// +required
	SecretRef LocalSecretReference `json:"secretRef"`
}

// NameService is the Kubernetes Service of a network name.
type NameService struct {
	// name of the Service; default: the network name.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	Name string `json:"name,omitempty"`
	// ports of the Service.
	// +required
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	Ports []ServicePort `json:"ports"`
}

// Protocol of a port.
// +kubebuilder:validation:Enum=TCP;UDP
type Protocol string

// Protocols.
const (
	ProtocolTCP Protocol = "TCP"
	ProtocolUDP Protocol = "UDP"
)

// ServicePort is a port of a Service.
type ServicePort struct {
	// name of the port.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	Name string `json:"name"`
	// port number.
	// +required
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port"`
	// protocol; default TCP.
	// +optional
	// +kubebuilder:default=TCP
	Protocol Protocol `json:"protocol,omitempty"`
}
