package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Annotations on a promotable Resource. Each names the state that the operator saw, so it applies only once.
const (
	// ForcePromotionAnnotation lets an instance be promoted although it may lack acknowledged writes. Its value is NODE/VERSION/USER,
	// where VERSION is that node's AgentInstance.RecordVersion and USER says who asked.
	ForcePromotionAnnotation = "quorate.io/force-promotion"
	// DiscardDataAnnotation lets an instance overwrite data that it has refused to touch. Its value is NODE/DATAID.
	DiscardDataAnnotation = "quorate.io/discard-data"
	// PrepareRestoreAnnotation makes an instance restore a backup beside its data, which stays as it is. Its value is NODE/ID/TARGET,
	// where ID is unique and TARGET is a time in RFC 3339 or the word latest. The suffix /other-database accepts a backup of another
	// database. The restored copy replaces the data only in a forced promotion whose VERSION has the suffix -restore-ID.
	PrepareRestoreAnnotation = "quorate.io/prepare-restore"
)

// Promotable reports whether the resource keeps an instance on each possible owner, of which at most one is promoted.
func (r *ResourceSpec) Promotable() bool {
	return r.PostgreSQL != nil || r.ReplicatedDisk != nil || r.OCF != nil && r.OCF.Promotable != nil
}

// PromoteAfter is what a failover waits for before it promotes a replica.
// +kubebuilder:validation:Enum=Stop;CutOff
type PromoteAfter string

// What a failover waits for.
const (
	// PromoteAfterStop waits for proof that the former primary has stopped.
	PromoteAfterStop PromoteAfter = "Stop"
	// PromoteAfterCutOff also accepts a former primary that may still run, but that its kernel keeps from acknowledging anything.
	PromoteAfterCutOff PromoteAfter = "CutOff"
)

// PromotesAfterCutOff reports whether the resource accepts the proof PrimaryCutOff.
func (r *ResourceSpec) PromotesAfterCutOff() bool {
	return r.PostgreSQL != nil && r.PostgreSQL.PromoteAfter == PromoteAfterCutOff ||
		r.ReplicatedDisk != nil && r.ReplicatedDisk.PromoteAfter == PromoteAfterCutOff
}

// InstanceRole is what an instance of a promotable resource does.
// +kubebuilder:validation:Enum=Stopped;Syncing;Replica;Primary
type InstanceRole string

// Roles of an instance.
const (
	// RoleStopped does not run.
	RoleStopped InstanceRole = "Stopped"
	// RoleSyncing copies data from the primary, and has no usable copy yet.
	RoleSyncing InstanceRole = "Syncing"
	// RoleReplica runs unpromoted.
	RoleReplica InstanceRole = "Replica"
	// RolePrimary is promoted.
	RolePrimary InstanceRole = "Primary"
)

// Reasons why an instance is not fit for promotion, or needs attention. A type may add its own.
const (
	// InstanceReasonNotReady means that the instance does not run, or has no usable data yet.
	InstanceReasonNotReady = "InstanceNotReady"
	// InstanceReasonOutOfSync means that the primary has acknowledged writes without this instance, or may have.
	InstanceReasonOutOfSync = "OutOfSync"
	// InstanceReasonUnrecorded means that the instance has data, but the cluster has no record of a primary.
	InstanceReasonUnrecorded = "UnrecordedData"
	// InstanceReasonDiverged means that the instance has writes that the primary lacks, and keeps them.
	InstanceReasonDiverged = "Diverged"
	// InstanceReasonForeignData means that other data is in the instance's place, and is kept.
	InstanceReasonForeignData = "ForeignData"
	// InstanceReasonDataDamaged means that the instance's own files are incomplete or have a wrong checksum.
	InstanceReasonDataDamaged = "DataDamaged"
	// InstanceReasonUnreplicatedData means that a healthy primary has data that its user has excluded from replication.
	InstanceReasonUnreplicatedData = "UnreplicatedData"
	// InstanceReasonFailed means that the last attempt to start or reconfigure the instance failed.
	InstanceReasonFailed = "InstanceFailed"
	// InstanceReasonRecordNotStored means that a node cannot store the replication record.
	InstanceReasonRecordNotStored = "RecordNotStored"
	// InstanceReasonMissingWrites means that the data lacks writes that may have been acknowledged, although the record lists it as in sync.
	InstanceReasonMissingWrites = "MissingWrites"
)

// MaxAgentInstances is the number of promotable resources that one node can have instances of.
const MaxAgentInstances = 64

// AgentInstance is a promotable resource's instance, as its node reports it.
type AgentInstance struct {
	// uid of the Resource.
	// +required
	// +kubebuilder:validation:MaxLength=64
	UID string `json:"uid"`
	// InstanceStatus is the instance's state.
	InstanceStatus `json:",inline"`
}

// ResourceInstance is a promotable resource's instance on one node.
type ResourceInstance struct {
	// node is the node's name.
	// +required
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node"`
	// InstanceStatus is the instance's state.
	InstanceStatus `json:",inline"`
}

// InstanceStatus is the state of one instance of a promotable resource.
type InstanceStatus struct {
	// role is what the instance does.
	// +optional
	Role InstanceRole `json:"role,omitempty"`
	// fit is true if the instance is promoted or may be promoted now.
	// +optional
	Fit bool `json:"fit,omitempty"`
	// empty is true if the node holds no data of the resource. An empty instance is fit only for the first promotion, which also
	// requires that all other instances are empty.
	// +optional
	Empty bool `json:"empty,omitempty"`
	// score orders the fit instances; higher is better.
	// +optional
	Score int32 `json:"score,omitempty"`
	// reason is a CamelCase identifier for why the instance is not fit or needs attention.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	Reason string `json:"reason,omitempty"`
	// message is a human-readable explanation.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`
	// syncPercent is the progress of the copy while the role is Syncing.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=100
	SyncPercent int32 `json:"syncPercent,omitempty"`
	// position describes how far the instance's data goes. It is reported only while no primary is up.
	// +optional
	// +kubebuilder:validation:MaxLength=128
	Position string `json:"position,omitempty"`
	// dataID identifies data that the instance refuses to overwrite without an operator's request.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	DataID string `json:"dataID,omitempty"`
	// recordVersion identifies the newest replication record that the node has, or is none.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	RecordVersion string `json:"recordVersion,omitempty"`
	// primary is the node that was last promoted, according to that record.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Primary string `json:"primary,omitempty"`
	// inSync is true if that record lists this node as having every acknowledged write.
	// +optional
	InSync bool `json:"inSync,omitempty"`
	// outOfSyncSince is when the primary stopped waiting for this node. The node may lack any write since then.
	// +optional
	OutOfSyncSince *metav1.Time `json:"outOfSyncSince,omitempty"`
	// manualFailover is true if replication is not synchronous: the instance stays fit for a move, but not once the primary is lost.
	// +optional
	ManualFailover bool `json:"manualFailover,omitempty"`
	// cutOff is true if that record says that the primary is cut off when its host is lost. A failover then needs no
	// self-fence wait. See promoteAfter.
	// +optional
	CutOff bool `json:"cutOff,omitempty"`
	// lastForced is the latest forced promotion in that record.
	// +optional
	LastForced *ForcedPromotion `json:"lastForced,omitempty"`
	// lagBytes is how much of the primary's log a replica has not applied yet, rounded down to a power of two. Less than 1 MiB is
	// reported as 0. Only PostgreSQL reports it.
	// +optional
	LagBytes int64 `json:"lagBytes,omitempty"`
	// archive is the state of log archiving. Only a primary that archives reports it.
	// +optional
	Archive *ArchiveStatus `json:"archive,omitempty"`
	// restore is the state of the restore that the annotation quorate.io/prepare-restore requests from this node.
	// +optional
	Restore *RestoreStatus `json:"restore,omitempty"`
}

// ArchiveStatus is the state of a primary's log archiving.
type ArchiveStatus struct {
	// pending is the number of files that wait to be archived, rounded down to a power of two.
	// +optional
	Pending int32 `json:"pending,omitempty"`
	// failing is true if archiving fails or hangs, or if the archive has a gap.
	// +optional
	Failing bool `json:"failing,omitempty"`
	// message explains a failure, or names files that should be checked.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`
}

// RestorePhase is how far a restore has come.
// +kubebuilder:validation:Enum=Preparing;Prepared;Confirmed;Applied;Failed
type RestorePhase string

// Phases of a restore.
const (
	// RestorePreparing fetches the backup and replays the archive.
	RestorePreparing RestorePhase = "Preparing"
	// RestorePrepared has a complete copy, and waits for the request to promote it.
	RestorePrepared RestorePhase = "Prepared"
	// RestoreConfirmed replaces the data at the instance's next promotion.
	RestoreConfirmed RestorePhase = "Confirmed"
	// RestoreApplied has replaced the instance's data.
	RestoreApplied RestorePhase = "Applied"
	// RestoreFailed has changed no data, and is not retried.
	RestoreFailed RestorePhase = "Failed"
)

// RestoreStatus is the state of one restore.
type RestoreStatus struct {
	// id is the identifier in the request.
	// +required
	// +kubebuilder:validation:MaxLength=64
	ID string `json:"id"`
	// phase is how far the restore has come.
	// +required
	Phase RestorePhase `json:"phase"`
	// message names the current step, or explains a failure.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`
}

// ForcedPromotion records that an operator promoted an instance that may have lacked acknowledged writes.
type ForcedPromotion struct {
	// node that was promoted.
	// +required
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node"`
	// user is who asked for it, as the request says.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	User string `json:"user,omitempty"`
	// time of the promotion.
	// +required
	Time metav1.Time `json:"time"`
}
