package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Annotations of a Node with which an operator says that the host is off. They act together, once, and are removed. Whoever sets
// them needs the verb confirm-off on the Node.
const (
	// ConfirmOffAnnotation is GENERATION or GENERATION/TOKEN: the life of the node (status.generation) that is off.
	ConfirmOffAnnotation = "quorate.io/confirm-off"
	// ConfirmOffReasonAnnotation says how that is known.
	ConfirmOffReasonAnnotation = "quorate.io/confirm-off-reason"
	// ConfirmOffByAnnotation is the name of the user who confirms, as the API server knows it.
	ConfirmOffByAnnotation = "quorate.io/confirm-off-by"
	// ConfirmOffVerb is the verb on nodes of quorate.io that allows it.
	ConfirmOffVerb = "confirm-off"
)

// FencingPolicy selects the node failures that trigger power fencing.
// +kubebuilder:validation:Enum=WhenNeeded;Always
type FencingPolicy string

// Policies of fencing.
const (
	// FencingWhenNeeded cuts the power when a group waits for proof that no disk and no guarded address can give.
	FencingWhenNeeded FencingPolicy = "WhenNeeded"
	// FencingAlways cuts the power whenever the node is lost while it owns a group.
	FencingAlways FencingPolicy = "Always"
)

// PowerState is the power state that a node is left in after fencing.
// +kubebuilder:validation:Enum=On;Off
type PowerState string

// States of power.
const (
	// PowerOn has the host boot again.
	PowerOn PowerState = "On"
	// PowerOff leaves it off until somebody switches it on.
	PowerOff PowerState = "Off"
)

// FencingLevel is one way to power off a node: one device (driver), or several that must all be off together (devices). It
// succeeds when every device reports that the power is off.
// +kubebuilder:validation:XValidation:rule="has(self.driver) != has(self.devices)",message="set either driver or devices"
// +kubebuilder:validation:XValidation:rule="!has(self.devices) || !(has(self.parameters) || has(self.secretRef))",message="with devices, set parameters and secretRef on each device"
type FencingLevel struct {
	// level sets the order in which the levels are tried, lowest first.
	// +required
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=9
	Level int32 `json:"level"`
	// driver is the name of a ClusterLabs fence agent, such as fence_ipmilan. It must be installed on the nodes that will fence
	// this one. It must switch power: agents that only cut off storage or a network port are refused.
	// +optional
	// +kubebuilder:validation:MinLength=7
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^fence_[a-z0-9_]+$`
	Driver string `json:"driver,omitempty"`
	// parameters of the driver, named as in its metadata. Do not set action. Put credentials in secretRef.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:XValidation:rule="self.all(p, !(p.name in ['action', 'option', 'debug', 'debug_file', 'verbose', 'verbose_level', 'quiet']))",message="Quorate sets action itself, and refuses parameters that make the driver log its input"
	// +kubebuilder:validation:XValidation:rule="self.all(p, !has(p.value) || !p.value.contains('\\n'))",message="a value must not contain a line break"
	Parameters []NameValue `json:"parameters,omitempty"`
	// secretRef names a Secret whose data are additional parameters, such as password. Agents must be allowed to read it.
	// +optional
	SecretRef *SecretReference `json:"secretRef,omitempty"`
	// devices replaces driver, parameters and secretRef for a host with redundant power supplies. The node counts as fenced only
	// when all devices report off at the same time, and none is switched on before that. Agents of the first release
	// report such a level as unusable.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=2
	// +kubebuilder:validation:MaxItems=4
	Devices []FencingDevice `json:"devices,omitempty"`
	// timeout for the level, covering both the power-off and its confirmation; default 60s.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) > duration('0s') && duration(self) <= duration('10m')",message="timeout must be greater than 0s and at most 10m"
	Timeout *metav1.Duration `json:"timeout,omitempty"`
}

// AllDevices returns the level's devices, whether it names one in driver or several in devices.
func (l *FencingLevel) AllDevices() []FencingDevice {
	if len(l.Devices) > 0 {
		return l.Devices
	}
	return []FencingDevice{{Driver: l.Driver, Parameters: l.Parameters, SecretRef: l.SecretRef}}
}

// FencingDevice is one of several devices of a fencing level, such as the outlet for one power supply.
type FencingDevice struct {
	// driver is the name of a ClusterLabs fence agent that switches power, such as fence_apc_snmp.
	// +required
	// +kubebuilder:validation:MinLength=7
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^fence_[a-z0-9_]+$`
	Driver string `json:"driver"`
	// parameters of the driver, named as in its metadata. Do not set action. Put credentials in secretRef.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:XValidation:rule="self.all(p, !(p.name in ['action', 'option', 'debug', 'debug_file', 'verbose', 'verbose_level', 'quiet']))",message="Quorate sets action itself, and refuses parameters that make the driver log its input"
	// +kubebuilder:validation:XValidation:rule="self.all(p, !has(p.value) || !p.value.contains('\\n'))",message="a value must not contain a line break"
	Parameters []NameValue `json:"parameters,omitempty"`
	// secretRef names a Secret whose data are additional parameters, such as password. Agents must be allowed to read it.
	// +optional
	SecretRef *SecretReference `json:"secretRef,omitempty"`
}

// NodeFencing is the latest proof that a node generation has ended because the host was powered off.
type NodeFencing struct {
	// generation is the node generation that the proof applies to.
	// +required
	// +kubebuilder:validation:Minimum=1
	Generation int64 `json:"generation"`
	// proof is PowerFenced or ManualConfirmation.
	// +required
	// +kubebuilder:validation:XValidation:rule="self in ['PowerFenced', 'ManualConfirmation']",message="proof must be PowerFenced or ManualConfirmation"
	Proof ProofType `json:"proof"`
	// by is the node that powered off the host, or the user who confirmed that it is off.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	By string `json:"by,omitempty"`
	// level is the fencing level that powered off the host.
	// +optional
	Level int32 `json:"level,omitempty"`
	// driver is the fence agent that powered off the host.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Driver string `json:"driver,omitempty"`
	// reason is the justification that was given.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Reason string `json:"reason,omitempty"`
	// token of the annotation that confirmed the power-off.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Token string `json:"token,omitempty"`
	// time of the power-off or the confirmation.
	// +optional
	Time *metav1.MicroTime `json:"time,omitempty"`
}

// FencingState is the state of a power fencing operation.
// +kubebuilder:validation:Enum=Running;Fenced;Failed
type FencingState string

// States of a fencing.
const (
	// FencingRunning is under way.
	FencingRunning FencingState = "Running"
	// FencingFenced: a status said off. The node's generation is proven harmless.
	FencingFenced FencingState = "Fenced"
	// FencingFailed: no level could be confirmed. The host may be on.
	FencingFailed FencingState = "Failed"
)

// AgentFencing is a power fencing operation that this agent ran against another node.
type AgentFencing struct {
	// node is the name of the target node.
	// +required
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node"`
	// nodeID of that node.
	// +required
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=4095
	NodeID int32 `json:"nodeID"`
	// generation is the node generation that is being fenced.
	// +required
	// +kubebuilder:validation:Minimum=1
	Generation int64 `json:"generation"`
	// state of the fencing.
	// +required
	State FencingState `json:"state"`
	// level that succeeded.
	// +optional
	Level int32 `json:"level,omitempty"`
	// driver of that level.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Driver string `json:"driver,omitempty"`
	// failures is the number of failed attempts against this generation.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Failures int32 `json:"failures,omitempty"`
	// message explains why the node is being fenced, or why fencing failed.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`
	// time at which state last changed.
	// +optional
	Time *metav1.MicroTime `json:"time,omitempty"`
	// attempts are the times of the latest attempts to fence the node, oldest first.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	Attempts []metav1.MicroTime `json:"attempts,omitempty"`
	// cycles are the attempts after which the node was powered on again.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	Cycles []metav1.MicroTime `json:"cycles,omitempty"`
}

// AgentFenceTarget is a node that this agent can fence.
type AgentFenceTarget struct {
	// node is the name of a node that this host can fence.
	// +required
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node"`
	// levels are the target's fencing levels that this host can use: the driver is installed and accepts the parameters, and the
	// Secret is readable. This does not mean that the device responds.
	// +required
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=9
	Levels []int32 `json:"levels"`
}

// AgentConfirmation is an operator's confirmation, given on this host, that another host is powered off.
type AgentConfirmation struct {
	// node is the name of the node that is powered off.
	// +required
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node"`
	// nodeID of that node.
	// +required
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=4095
	NodeID int32 `json:"nodeID"`
	// generation is the node generation that has ended.
	// +required
	// +kubebuilder:validation:Minimum=1
	Generation int64 `json:"generation"`
	// by is the account on this host that gave the confirmation.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	By string `json:"by,omitempty"`
	// reason is the justification that was given.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Reason string `json:"reason,omitempty"`
	// time of the confirmation.
	// +optional
	Time *metav1.MicroTime `json:"time,omitempty"`
}
