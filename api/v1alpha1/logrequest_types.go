package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// LogRequest asks one node's agent for the last output of a Resource in the same namespace. kubectl quorate logs and the console
// create one, read the answer and delete it. The agent deletes a request that is left over after a minute.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:scope=Namespaced,shortName=qlog
// +kubebuilder:selectablefield:JSONPath=`.spec.nodeName`
// +kubebuilder:printcolumn:name="Resource",type=string,JSONPath=`.spec.resourceName`
// +kubebuilder:printcolumn:name="Node",type=string,JSONPath=`.spec.nodeName`
// +kubebuilder:printcolumn:name="Result",type=string,JSONPath=`.status.result`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type LogRequest struct {
	metav1.TypeMeta `json:",inline"`
	// metadata of the object.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`
	// spec is the request.
	// +required
	Spec LogRequestSpec `json:"spec"`
	// status is the agent's answer.
	// +optional
	Status LogRequestStatus `json:"status,omitzero"`
}

// LogRequestList is a list of LogRequests.
//
// +kubebuilder:object:root=true
type LogRequestList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []LogRequest `json:"items"`
}

// LogRequestSpec selects the output.
// +kubebuilder:validation:XValidation:rule="self.resourceName == oldSelf.resourceName && self.nodeName == oldSelf.nodeName && self.tailLines == oldSelf.tailLines",message="resourceName, nodeName and tailLines are immutable"
type LogRequestSpec struct {
	// resourceName is the name of a Resource in the request's namespace.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	ResourceName string `json:"resourceName"`
	// nodeName is the Node whose agent answers.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	NodeName string `json:"nodeName"`
	// tailLines is the number of lines to return. An answer holds at most 128 KiB of output.
	// +required
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=10000
	TailLines int32 `json:"tailLines"`
	// publicKey is the X25519 key for which the agent encrypts the output, so that etcd, its backups and audit logs never hold
	// readable output.
	// +required
	// +kubebuilder:validation:MinLength=44
	// +kubebuilder:validation:MaxLength=44
	PublicKey []byte `json:"publicKey"`
}

// Limits of a LogRequest.
const (
	MaxLogLines = 10000
	MaxLogBytes = 128 << 10
)

// LogResult is the outcome of a LogRequest.
// +kubebuilder:validation:Enum=Returned;Truncated;NotApplicable;Failed
type LogResult string

// Outcomes of a LogRequest.
const (
	LogReturned      LogResult = "Returned"
	LogTruncated     LogResult = "Truncated"
	LogNotApplicable LogResult = "NotApplicable"
	LogFailed        LogResult = "Failed"
)

// LogRequestStatus is the agent's answer.
type LogRequestStatus struct {
	// result is empty until the agent has answered. Truncated means that the size limit left out older lines. NotApplicable means
	// that the resource has no processes that write output.
	// +optional
	Result LogResult `json:"result,omitempty"`
	// message says why the request failed.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`
	// output is encrypted for spec.publicKey with HPKE (RFC 9180): DHKEM(X25519), HKDF-SHA256 and AES-256-GCM, with the request's
	// UID as info.
	// +optional
	// +kubebuilder:validation:MaxLength=180000
	Output []byte `json:"output,omitempty"`
}
