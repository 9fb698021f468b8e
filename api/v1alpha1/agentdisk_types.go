package v1alpha1

import "k8s.io/apimachinery/pkg/api/resource"

// ReservationKind is how a disk prevents other hosts from writing.
// +kubebuilder:validation:Enum=Enforced;Advisory;None
type ReservationKind string

// Kinds of reservations.
const (
	// ReservationEnforced is kept by the disk itself: a proof.
	ReservationEnforced ReservationKind = "Enforced"
	// ReservationAdvisory is kept by agreement: no proof.
	ReservationAdvisory ReservationKind = "Advisory"
	// ReservationNone is not there.
	ReservationNone ReservationKind = "None"
)

// AgentDisk is a disk as one host sees it.
type AgentDisk struct {
	// device or backing file, as the Resource names it.
	// +required
	// +kubebuilder:validation:MaxLength=256
	Device string `json:"device"`
	// visible is true if the host sees the disk.
	// +optional
	Visible bool `json:"visible,omitempty"`
	// reservation is how the disk prevents other hosts from writing.
	// +optional
	Reservation ReservationKind `json:"reservation,omitempty"`
	// holder is the id of the node that holds the reservation; 0 for none.
	// +optional
	Holder int32 `json:"holder,omitempty"`
	// epoch is the highest epoch of this cluster found on the disk.
	// +optional
	Epoch int64 `json:"epoch,omitempty"`
	// identity identifies the disk across hosts: the WWID of a disk, or the UUID of the file system in a backing file.
	// +optional
	// +kubebuilder:validation:MaxLength=128
	Identity string `json:"identity,omitempty"`
	// paths is the number of paths from the host to the disk; 0 if unknown.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Paths int32 `json:"paths,omitempty"`
	// queuesForever is true if the host's multipath device holds I/O without a time limit when it has no path.
	// +optional
	QueuesForever bool `json:"queuesForever,omitempty"`
	// size of the disk, or of the part that the resource uses. For a backing file, the size that its resource requests.
	// +optional
	Size *resource.Quantity `json:"size,omitempty"`
	// message describes any problem with the disk.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`
}

// AgentUnusedDisk is a disk that a host sees but does not use.
type AgentUnusedDisk struct {
	// device is the disk's name under /dev/disk/by-id, which is the same on all hosts.
	// +required
	// +kubebuilder:validation:MaxLength=256
	Device string `json:"device"`
	// identity of the disk, as in disks.
	// +required
	// +kubebuilder:validation:MaxLength=128
	Identity string `json:"identity"`
	// size of the disk.
	// +optional
	Size *resource.Quantity `json:"size,omitempty"`
	// reservations is true if the disk supports persistent reservations, which are required to share it safely.
	// +optional
	Reservations bool `json:"reservations,omitempty"`
	// holds describes the disk's contents. Empty if the start of the disk is blank and no reservation key is registered.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	Holds string `json:"holds,omitempty"`
}
