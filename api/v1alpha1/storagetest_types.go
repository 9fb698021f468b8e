package v1alpha1

const (
	// StorageTestAnnotation of a Node asks its agent for one step of `kubectl quorate validate --storage`. Only that command sets it.
	StorageTestAnnotation = "quorate.io/storage-test"
	// StorageTestVerb is the verb on nodes of quorate.io that a user needs to set StorageTestAnnotation.
	StorageTestVerb = "test-storage"
)

// AgentStorageTest is this agent's result for the latest step of `kubectl quorate validate --storage`.
type AgentStorageTest struct {
	// id identifies the run of the command.
	// +required
	// +kubebuilder:validation:Minimum=1
	ID int32 `json:"id"`
	// sequence is the number of the step within the run.
	// +required
	// +kubebuilder:validation:Minimum=1
	Sequence int32 `json:"sequence"`
	// result of the step. Unknown means that an error kept the step from testing the disk.
	// +required
	Result ValidationResult `json:"result"`
	// message says what the step did, or why it failed.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`
	// identity is the disk's unique identifier, if it has one.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	Identity string `json:"identity,omitempty"`
	// sizeBytes is the size of the disk.
	// +optional
	// +kubebuilder:validation:Minimum=0
	SizeBytes int64 `json:"sizeBytes,omitempty"`
	// active is true until the agent has removed the test's keys and data from the disk and closed it.
	// +optional
	Active bool `json:"active,omitempty"`
}
