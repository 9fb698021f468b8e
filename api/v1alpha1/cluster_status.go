package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// NetworkState is how well a network connects the nodes.
// +kubebuilder:validation:Enum=Up;Partitioned;Down;Unknown
type NetworkState string

// States of a network.
const (
	// NetworkUp connects all nodes of the view.
	NetworkUp NetworkState = "Up"
	// NetworkPartitioned connects some pairs and not others.
	NetworkPartitioned NetworkState = "Partitioned"
	// NetworkDown connects none.
	NetworkDown NetworkState = "Down"
	// NetworkUnknown is not reported, or carries no heartbeats.
	NetworkUnknown NetworkState = "Unknown"
)

// ClusterStatus is the observed state of a cluster.
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.clusterID) || (has(self.clusterID) && self.clusterID == oldSelf.clusterID)",message="clusterID is immutable"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.lastNodeID) || (has(self.lastNodeID) && self.lastNodeID >= oldSelf.lastNodeID)",message="lastNodeID must not decrease: node ids are never reused"
type ClusterStatus struct {
	// observedGeneration is the metadata.generation that this status is based on.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// clusterID is 16 hexadecimal digits, generated when the cluster first forms. It never changes. Agents, disks and witnesses
	// also store it.
	// +optional
	// +kubebuilder:validation:MaxLength=16
	// +kubebuilder:validation:Pattern=`^([0-9a-f]{16})?$`
	ClusterID string `json:"clusterID,omitempty"`
	// functionalLevel selects the features that the cluster uses. It rises only to a level that every agent and manager
	// supports, and never decreases. A node whose agent does not support it accepts no groups (docs/upgrade.md).
	// +optional
	// +kubebuilder:validation:Minimum=0
	FunctionalLevel int32 `json:"functionalLevel,omitempty"`
	// upgradedVersion is the version of all components while the condition Upgraded is True.
	// +optional
	// +kubebuilder:validation:MaxLength=128
	UpgradedVersion string `json:"upgradedVersion,omitempty"`
	// formation records the initial formation of the cluster.
	// +optional
	Formation *Formation `json:"formation,omitempty"`
	// lastNodeID is the highest node id assigned so far. Ids are never reused.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=4095
	LastNodeID int32 `json:"lastNodeID,omitempty"`
	// membership is the newest quorate view that any node has reported.
	// +optional
	Membership *Membership `json:"membership,omitempty"`
	// quorate is true while an agent reports a view with quorum.
	// +optional
	Quorate bool `json:"quorate,omitempty"`
	// failuresLeft is the number of further node failures, one at a time, that the cluster can survive without losing quorum.
	// +optional
	FailuresLeft int32 `json:"failuresLeft,omitempty"`
	// lossEndsQuorum lists each node (or "witness") whose failure alone would now cause the cluster to lose quorum.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=65
	// +kubebuilder:validation:items:MaxLength=63
	LossEndsQuorum []string `json:"lossEndsQuorum,omitempty"`
	// networks is the state of each network that carries heartbeats.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=16
	Networks []ClusterNetworkStatus `json:"networks,omitempty"`
	// nodesUp is the number of nodes in the quorate view.
	// +optional
	NodesUp int32 `json:"nodesUp,omitempty"`
	// nodesTotal is the number of nodes in the cluster.
	// +optional
	NodesTotal int32 `json:"nodesTotal,omitempty"`
	// groupsOnline is the number of groups that are Online.
	// +optional
	GroupsOnline int32 `json:"groupsOnline,omitempty"`
	// groupsTotal is the number of groups in the cluster.
	// +optional
	GroupsTotal int32 `json:"groupsTotal,omitempty"`
	// protectedNamespaces lists the namespaces that have a group with spec.deletionProtection. The API server refuses to delete
	// them and this Cluster.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=4096
	// +kubebuilder:validation:items:MaxLength=63
	ProtectedNamespaces []string `json:"protectedNamespaces,omitempty"`
	// access reports the state and location of the cluster's own address and name.
	// +optional
	Access *ClusterAccessStatus `json:"access,omitempty"`
	// validation is the result of the latest check of the prerequisites for failover.
	// +optional
	Validation *ClusterValidation `json:"validation,omitempty"`
	// journalWritten is the token of the last journal page (status.agent.journal of the reporter's Node) that the manager has
	// applied to the API objects. The journal holds the decisions that agents made while the API server was unreachable.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	JournalWritten string `json:"journalWritten,omitempty"`
	// rollCall is a random token that a manager writes when it starts to lead, and when it detects a restored API server.
	// Agents copy it to status.agent.rollCall of their Nodes, which shows that their reports do not come from a backup.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	RollCall string `json:"rollCall,omitempty"`
	// conditions describe the cluster's health.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=16
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// Formation is the initial formation of a cluster. Only its members may create the first vote record.
type Formation struct {
	// token uniquely identifies the formation.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	Token string `json:"token,omitempty"`
	// members are the ids of the nodes that form the cluster.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=64
	Members []int32 `json:"members,omitempty"`
	// completed is true once a view has been reported. From then on, a node without a vote record has no vote until it is added
	// to one.
	// +optional
	Completed bool `json:"completed,omitempty"`
}

// Membership is a view as the cluster controller publishes it.
type Membership struct {
	// viewID identifies the view.
	// +required
	ViewID ViewID `json:"viewID"`
	// members are the names of the nodes in the view.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=63
	Members []string `json:"members,omitempty"`
	// coordinator is the name of the node that assigned the view's number.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Coordinator string `json:"coordinator,omitempty"`
	// witnessHeld is true if a member of the view holds the witness.
	// +optional
	WitnessHeld bool `json:"witnessHeld,omitempty"`
	// reporter is the name of the node that reported the view.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Reporter string `json:"reporter,omitempty"`
	// since is when the view was installed, by the reporter's clock.
	// +optional
	Since *metav1.MicroTime `json:"since,omitempty"`
}

// ClusterAccessStatus is the state of the core group, which holds the cluster's own address and name.
type ClusterAccessStatus struct {
	// namespace of the core group.
	// +optional
	// +kubebuilder:validation:MaxLength=127
	Group string `json:"group,omitempty"`
	// state of the core group.
	// +optional
	State GroupState `json:"state,omitempty"`
	// node is the name of the node that holds the address; empty if none does.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node,omitempty"`
	// address that the node holds, without a prefix length.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	Address string `json:"address,omitempty"`
	// networkName that is online with the address.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	NetworkName string `json:"networkName,omitempty"`
	// message explains why the address or the name is not online.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`
}

// ClusterNetworkStatus is the state of one network.
type ClusterNetworkStatus struct {
	// name of the network.
	// +required
	// +kubebuilder:validation:MaxLength=63
	Name string `json:"name"`
	// state of the network.
	// +required
	State NetworkState `json:"state"`
	// message lists the first few pairs of nodes that cannot reach each other on the network.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	Message string `json:"message,omitempty"`
}
