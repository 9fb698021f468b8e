package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// BalancerMode says how packets reach all members.
// +kubebuilder:validation:Enum=Unicast;Multicast;IGMP
type BalancerMode string

// Modes of a balancer.
const (
	BalancerUnicast   BalancerMode = "Unicast"
	BalancerMulticast BalancerMode = "Multicast"
	BalancerIGMP      BalancerMode = "IGMP"
)

// NetworkLoadBalancer shares one address among all nodes of its group: every node receives every packet, and one member
// serves each client. The group must have mode LoadBalanced. The balancer's dependencies are its backends: when one fails on
// a node, that node's clients move to other members.
// +kubebuilder:validation:XValidation:rule="!has(self.alsoHost) || !self.alsoHost || has(self.containers)",message="alsoHost requires containers: without containers, the hosts always serve clients",fieldPath=".alsoHost"
type NetworkLoadBalancer struct {
	// network is the name of the cluster's network that the address is on.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Network string `json:"network"`
	// clusterIP is the shared address with its prefix length.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="isCIDR(self) && cidr(self).ip().isGlobalUnicast()",message="clusterIP must be a unicast IPv4 or IPv6 address with its prefix length, such as 192.168.7.50/24"
	ClusterIP string `json:"clusterIP"`
	// mode selects how packets reach all members; default Unicast, which works with every router.
	// +optional
	// +kubebuilder:default=Unicast
	Mode BalancerMode `json:"mode,omitempty"`
	// containers names the Container resources of the group, with network Private or Bridged, that serve clients instead of
	// their hosts. Each container is a member on each node.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=63
	Containers []string `json:"containers,omitempty"`
	// alsoHost makes the hosts serve clients in addition to their containers.
	// +optional
	AlsoHost bool `json:"alsoHost,omitempty"`
	// portRules define which ports are balanced, and how.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=64
	PortRules []PortRule `json:"portRules,omitempty"`
	// members overrides settings for individual members. Every node that runs the group is a member, with default settings if it
	// is not listed.
	// +optional
	// +listType=map
	// +listMapKey=node
	// +listMapKey=container
	// +kubebuilder:validation:MaxItems=64
	Members []BalancerMember `json:"members,omitempty"`
	// drainTimeout is how long existing connections may continue when a member is stopped gracefully; they are then closed. New
	// connections go to other members immediately.
	// +optional
	// +kubebuilder:default="30s"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s')",message="drainTimeout must not be negative"
	DrainTimeout *metav1.Duration `json:"drainTimeout,omitempty"`
}

// PortRuleMode selects which members receive a rule's packets.
// +kubebuilder:validation:Enum=Multiple;Single;Disabled
type PortRuleMode string

// Modes of a port rule.
const (
	// PortRuleMultiple shares among all members.
	PortRuleMultiple PortRuleMode = "Multiple"
	// PortRuleSingle gives all to the member of the best priority.
	PortRuleSingle PortRuleMode = "Single"
	// PortRuleDisabled drops them.
	PortRuleDisabled PortRuleMode = "Disabled"
)

// Affinity selects which packets go to the same member.
// +kubebuilder:validation:Enum=None;Single;Network
type Affinity string

// Affinities.
const (
	// AffinityNone hashes address and port.
	AffinityNone Affinity = "None"
	// AffinitySingle hashes the client's address.
	AffinitySingle Affinity = "Single"
	// AffinityNetwork hashes the client's network.
	AffinityNetwork Affinity = "Network"
)

// PortRule configures load balancing for a range of ports.
// +kubebuilder:validation:XValidation:rule="!has(self.endPort) || self.endPort >= self.startPort",message="endPort must not be below startPort",fieldPath=".endPort"
type PortRule struct {
	// name of the rule.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Name string `json:"name"`
	// startPort is the first port.
	// +required
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=65535
	StartPort int32 `json:"startPort"`
	// endPort is the last port; default startPort.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=65535
	EndPort *int32 `json:"endPort,omitempty"`
	// protocol of the rule; both when empty.
	// +optional
	Protocol Protocol `json:"protocol,omitempty"`
	// mode selects which members receive the packets; default Multiple.
	// +optional
	// +kubebuilder:default=Multiple
	Mode PortRuleMode `json:"mode,omitempty"`
	// affinity selects which packets go to the same member; default Single.
	// +optional
	// +kubebuilder:default=Single
	Affinity Affinity `json:"affinity,omitempty"`
	// affinityTimeout keeps a client on its member for this long after the client's last packet, even if members join or weights
	// change.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) > duration('0s')",message="affinityTimeout must be greater than 0s"
	AffinityTimeout *metav1.Duration `json:"affinityTimeout,omitempty"`
	// members overrides settings of individual members for this rule. Values that are not set here come from the balancer's
	// members.
	// +optional
	// +listType=map
	// +listMapKey=node
	// +listMapKey=container
	// +kubebuilder:validation:MaxItems=64
	Members []RuleMember `json:"members,omitempty"`
}

// BalancerMember holds the settings of one member of a balancer.
type BalancerMember struct {
	RuleMember `json:",inline"`
	// suspended stops the member from accepting new clients; it keeps serving existing ones. kubectl quorate nlb suspend and
	// resume set this field.
	// +optional
	Suspended bool `json:"suspended,omitempty"`
}

// RuleMember holds the settings of one member, for one rule or for all rules.
type RuleMember struct {
	// node is the member's name.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node"`
	// container is the balancer container that the entry applies to; empty for every member on the node.
	// +optional
	// +default=""
	// +kubebuilder:default=""
	// +kubebuilder:validation:MaxLength=63
	Container string `json:"container"`
	// weight is the member's share in rules of mode Multiple, 0 to 100; default 50. The member gets weight divided by the sum of
	// all weights; 0 gets no clients.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=100
	Weight *int32 `json:"weight,omitempty"`
	// priority of the member, 1 being the highest, for rules of mode Single and for traffic that no rule covers. Priorities must
	// be unique. Members without a priority come last, in node order. For a given rule, the members that it lists come before
	// all others.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=32
	Priority *int32 `json:"priority,omitempty"`
}

// BalancerStatus reports the part of a balancer's traffic that one node serves.
type BalancerStatus struct {
	// shares are this node's shares of the rules of mode Multiple and Single, and of the traffic that no rule covers (rule "").
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=256
	Shares []BalancerShare `json:"shares,omitempty"`
	// connections is the number of established connections on the node. It is updated at most every 10 s.
	// +optional
	Connections int32 `json:"connections,omitempty"`
}

// BalancerShare is the part of a rule's clients that one member serves.
type BalancerShare struct {
	// rule is the rule's name; empty for traffic that no rule covers.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Rule string `json:"rule,omitempty"`
	// container that serves the clients; empty for the host.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Container string `json:"container,omitempty"`
	// buckets is the number of hash buckets that the member serves, out of 4096.
	// +required
	Buckets int32 `json:"buckets"`
}
