package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// GroupState is aggregated from the states of the group's resources. Failed takes precedence over Pending, and Pending over
// the others. An empty group is Offline.
// +kubebuilder:validation:Enum=Online;Offline;PartialOnline;Pending;Failed
type GroupState string

// States of a group.
const (
	// GroupOnline has all resources online.
	GroupOnline GroupState = "Online"
	// GroupOffline has none online, or is empty.
	GroupOffline GroupState = "Offline"
	// GroupPartialOnline has some online.
	GroupPartialOnline GroupState = "PartialOnline"
	// GroupPending has one coming online or going offline.
	GroupPending GroupState = "Pending"
	// GroupFailed has one failed.
	GroupFailed GroupState = "Failed"
)

// Bounds of the lists that ResourceGroupStatus keeps.
const (
	// MaxUsedMoveTokens is how many tokens of MoveToAnnotation are remembered.
	MaxUsedMoveTokens = 32
	// MaxGroupFailures is how many failures are remembered.
	MaxGroupFailures = 32
)

// ResourceGroupStatus is the observed state of a group. Only the manager writes it.
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.assignment) || has(self.assignment)",message="assignment is never removed: withdraw it at a higher epoch",fieldPath=".assignment"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.originalUID) || (has(self.originalUID) && self.originalUID == oldSelf.originalUID)",message="originalUID is immutable"
type ResourceGroupStatus struct {
	// observedGeneration is the metadata.generation that this status is based on.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// state of the group.
	// +optional
	State GroupState `json:"state,omitempty"`
	// owner is the name of the node that the group is assigned to; empty for none.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Owner string `json:"owner,omitempty"`
	// since is when state or owner last changed.
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
	// assignment records which node owns the group. For a LoadBalanced group it names no node, and holds the highest epoch given
	// to a member and the reason.
	// +optional
	Assignment *Assignment `json:"assignment,omitempty"`
	// epochFloor is the highest epoch that any agent or disk has reported for the group. The next epoch will be higher.
	// +optional
	// +kubebuilder:validation:Minimum=0
	EpochFloor int64 `json:"epochFloor,omitempty"`
	// members are the nodes of a LoadBalanced group, including those that are still taking it offline.
	// +optional
	// +listType=map
	// +listMapKey=node
	// +kubebuilder:validation:MaxItems=64
	Members []GroupMember `json:"members,omitempty"`
	// membersOnline is the number of Online members out of those that should run the group, such as 2/3. Empty for mode
	// Failover.
	// +optional
	// +kubebuilder:validation:MaxLength=16
	MembersOnline string `json:"membersOnline,omitempty"`
	// departed lists the resources that were moved to other groups, oldest first. A node receives it together with the
	// assignment, so an owner with a stale cache does not start them. The old group releases only resources that are listed
	// here.
	// +optional
	// +listType=map
	// +listMapKey=uid
	// +kubebuilder:validation:MaxItems=256
	Departed []DepartedResource `json:"departed,omitempty"`

	// lastFailover is the group's latest unplanned move.
	// +optional
	LastFailover *FailoverRecord `json:"lastFailover,omitempty"`
	// lastMove is the group's latest planned move.
	// +optional
	LastMove *MoveRecord `json:"lastMove,omitempty"`
	// history lists the group's latest failovers and moves, oldest first: at most 10 of each kind, and about 8 KiB in total. No
	// decision depends on it.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=20
	History []HistoryEntry `json:"history,omitempty"`
	// ownerRecords lists the nodes that have run the group or failed to run it, by name. No decision depends on it.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	OwnerRecords []OwnerRecord `json:"ownerRecords,omitempty"`
	// usedMoveTokens are the quorate.io/move-to tokens that have been processed, oldest first.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=128
	UsedMoveTokens []string `json:"usedMoveTokens,omitempty"`
	// placedByOperator is true if an operator moved the group to its current node. Failback does not move such a group.
	// +optional
	PlacedByOperator bool `json:"placedByOperator,omitempty"`
	// failures are the latest failures that made the group leave a node, oldest first.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	Failures []GroupFailure `json:"failures,omitempty"`
	// failedSince is when the group was left Failed because it failed over too often.
	// +optional
	FailedSince *metav1.Time `json:"failedSince,omitempty"`
	// candidates lists the nodes with their eligibility for the group. It is kept while the group is unplaced and after a
	// decision.
	// +optional
	// +listType=map
	// +listMapKey=node
	// +kubebuilder:validation:MaxItems=64
	Candidates []Candidate `json:"candidates,omitempty"`
	// nextFailbackTime is when the group may next return to a more preferred node.
	// +optional
	NextFailbackTime *metav1.Time `json:"nextFailbackTime,omitempty"`
	// conditions describe the group's health.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=16
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// accepted is the last spec that passed validation. It stays in effect while a later edit is refused. Only the manager writes it.
	// +optional
	Accepted *AcceptedGroup `json:"accepted,omitempty"`
	// originalUID is the metadata.uid that the object had before the API server lost it. The hosts still know the object by this UID.
	// kubectl quorate recover and restore set it.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Pattern=`^[0-9A-Za-z][-0-9A-Za-z]*$`
	OriginalUID string `json:"originalUID,omitempty"`
}

// Assignment records which node owns a group. An assignment without a node is a withdrawal: the previous owner must stop the
// group.
// +kubebuilder:validation:XValidation:rule="self.epoch > oldSelf.epoch || (self.epoch == oldSelf.epoch && (has(self.node) ? self.node : '-') == (has(oldSelf.node) ? oldSelf.node : '-') && (has(self.nodeID) ? self.nodeID : 0) == (has(oldSelf.nodeID) ? oldSelf.nodeID : 0) && (has(self.generation) ? self.generation : 0) == (has(oldSelf.generation) ? oldSelf.generation : 0))",message="epoch must not decrease, and an epoch has one owner: change the owner at a higher epoch",fieldPath=".epoch"
type Assignment struct {
	// node is the owner's name; empty for a withdrawal.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node,omitempty"`
	// nodeID is the owner's id.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=4095
	NodeID int32 `json:"nodeID,omitempty"`
	// generation is the owner's node generation that the assignment applies to.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Generation int64 `json:"generation,omitempty"`
	// epoch is the sequence number of the assignment, used as a fencing token. It only increases and has 28 bits.
	// +required
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=268435455
	Epoch int64 `json:"epoch"`
	// viewID is the view in which the decision was made. An agent applies the decision only in that view or a later one.
	// +optional
	ViewID ViewID `json:"viewID,omitzero"`
	// reason for the decision, such as NodeDown.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	Reason string `json:"reason,omitempty"`
	// target is the group's next node after a withdrawal; empty if the group stays offline.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Target string `json:"target,omitempty"`
	// unproven are the previous owners that have not yet been fenced or confirmed stopped.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	Unproven []UnprovenOwner `json:"unproven,omitempty"`
	// time of the decision.
	// +optional
	Time *metav1.MicroTime `json:"time,omitempty"`
}

// MaxDeparted bounds ResourceGroup.status.departed.
const MaxDeparted = 256

// DepartedResource is a resource that was moved to another group.
type DepartedResource struct {
	// uid of the Resource.
	// +required
	// +kubebuilder:validation:MaxLength=64
	UID string `json:"uid"`
	// generation is the Resource's metadata.generation at which it was seen in another group. An older generation does not show
	// which group it belongs to.
	// +required
	// +kubebuilder:validation:Minimum=0
	Generation int64 `json:"generation"`
}

// UnprovenOwner is a node generation that has owned a group and has not yet been fenced or confirmed stopped.
type UnprovenOwner struct {
	// node is the node's name.
	// +required
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node"`
	// nodeID is the node's id.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=4095
	NodeID int32 `json:"nodeID,omitempty"`
	// generation is the node generation that owned the group.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Generation int64 `json:"generation,omitempty"`
	// epoch at which it owned the group.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Epoch int64 `json:"epoch,omitempty"`
}

// GroupMember is the assignment of a LoadBalanced group to one node. Its epoch is unique among the group's members.
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.epoch) || (has(self.epoch) && self.epoch >= oldSelf.epoch)",message="the epoch of a member must not decrease",fieldPath=".epoch"
type GroupMember struct {
	// node is the member's name.
	// +required
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node"`
	// state of the group on the node.
	// +optional
	State GroupState `json:"state,omitempty"`
	// epoch of the member's assignment, or of its withdrawal.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=268435455
	Epoch int64 `json:"epoch,omitempty"`
	// nodeID is the node's id.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=4095
	NodeID int32 `json:"nodeID,omitempty"`
	// generation is the node generation that the assignment applies to.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Generation int64 `json:"generation,omitempty"`
	// withdrawn is true if the node must take the group offline. The entry is removed once the node has done so or is considered
	// stopped.
	// +optional
	Withdrawn bool `json:"withdrawn,omitempty"`
	// viewID is the view in which the decision was made. An agent applies the decision only in that view or a later one.
	// +optional
	ViewID ViewID `json:"viewID,omitzero"`
	// reason for the decision, such as MemberAdded or NodeDown.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	Reason string `json:"reason,omitempty"`
	// time of the decision.
	// +optional
	Time *metav1.MicroTime `json:"time,omitempty"`
}

// FailoverRecord is an unplanned move with its evidence.
type FailoverRecord struct {
	// from is the name of the old owner.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	From string `json:"from,omitempty"`
	// to is the name of the new owner.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	To string `json:"to,omitempty"`
	// epoch of the new assignment.
	// +optional
	Epoch int64 `json:"epoch,omitempty"`
	// reason of the failover, such as NodeDown or ResourceFailed.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	Reason string `json:"reason,omitempty"`
	// time of the decision.
	// +optional
	Time *metav1.Time `json:"time,omitempty"`
	// proofs are the evidence that the previous owner had stopped or was fenced, by resource.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	Proofs []Proof `json:"proofs,omitempty"`
	// phases are the durations of the phases of the failover.
	// +optional
	Phases FailoverPhases `json:"phases,omitzero"`
}

// FailoverPhases are the durations of the phases of a failover.
type FailoverPhases struct {
	// detect is the time from the last heartbeat to the new view.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	Detect *metav1.Duration `json:"detect,omitempty"`
	// decide is the time from the new view to the assignment.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	Decide *metav1.Duration `json:"decide,omitempty"`
	// fence is the time from the assignment to the last proof.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	Fence *metav1.Duration `json:"fence,omitempty"`
	// online is the time from the last proof until the last resource is online.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	Online *metav1.Duration `json:"online,omitempty"`
	// total is the sum of the phases.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	Total *metav1.Duration `json:"total,omitempty"`
}

// MoveRecord is a planned move.
type MoveRecord struct {
	// from is the name of the old owner.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	From string `json:"from,omitempty"`
	// to is the name of the new owner, or of the target that a failed move did not reach.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	To string `json:"to,omitempty"`
	// epoch of the new assignment.
	// +optional
	Epoch int64 `json:"epoch,omitempty"`
	// time of the decision.
	// +optional
	Time *metav1.Time `json:"time,omitempty"`
	// token of the annotation that requested the move.
	// +optional
	// +kubebuilder:validation:MaxLength=128
	Token string `json:"token,omitempty"`
	// outcome of the move.
	// +optional
	Outcome MoveOutcome `json:"outcome,omitempty"`
	// message explains why the move was refused or failed.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`
}

// MoveOutcome is how a planned move went.
// +kubebuilder:validation:Enum=Pending;Completed;Refused;Failed
type MoveOutcome string

// Outcomes of a move.
const (
	// MovePending is under way.
	MovePending MoveOutcome = "Pending"
	// MoveCompleted is online at its target.
	MoveCompleted MoveOutcome = "Completed"
	// MoveRefused was not begun.
	MoveRefused MoveOutcome = "Refused"
	// MoveFailed ended elsewhere.
	MoveFailed MoveOutcome = "Failed"
)

// FailureKind distinguishes a node failure from a resource failure.
// +kubebuilder:validation:Enum=NodeDown;ResourceFailed
type FailureKind string

// Kinds of failures.
const (
	// FailureNodeDown is the death of the owner.
	FailureNodeDown FailureKind = "NodeDown"
	// FailureResourceFailed is a resource that failed past its restart threshold.
	FailureResourceFailed FailureKind = "ResourceFailed"
)

// GroupFailure is one failure that made a group leave a node.
type GroupFailure struct {
	// kind of failure.
	// +required
	Kind FailureKind `json:"kind"`
	// node that the group left.
	// +required
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node"`
	// resource that failed.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Resource string `json:"resource,omitempty"`
	// time of the failure.
	// +required
	Time metav1.Time `json:"time"`
	// precondition that was missing on the node, such as StorageUnavailable. Such a failure does not count toward
	// failover.threshold, and only the latest one of each node is kept.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	Precondition string `json:"precondition,omitempty"`
	// attempts is the number of times that the group has left the node because of a missing precondition since it last stayed
	// online. For any other failure, it is 1 once a retry has succeeded; the failure is dropped when the group stays online.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Attempts int32 `json:"attempts,omitempty"`
	// specHash identifies the parameters and dependencies that the group's resources had. The failure stops counting when they change.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	SpecHash string `json:"specHash,omitempty"`
}

// Candidate describes a node's eligibility for a group.
type Candidate struct {
	// node is the node's name.
	// +required
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node"`
	// eligible is true if the group may be placed on the node.
	// +optional
	Eligible bool `json:"eligible"`
	// rank among the eligible nodes, 1 being the best.
	// +optional
	Rank int32 `json:"rank,omitempty"`
	// reasons why the node is not eligible, such as NodeDown.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MaxLength=64
	Reasons []string `json:"reasons,omitempty"`
	// message is a human-readable explanation.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`
}
