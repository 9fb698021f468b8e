package resourcetype

import (
	"bytes"
	"context"
	"encoding/json"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Resumer is a Type whose start or stop can outlive the agent. An exiting agent cancels the call with a cause that tells the type
// to leave its processes running. The next agent repeats the call with Instance.Resumed set, and the type continues to wait for
// the same processes. Terminate must end them too. Without this interface, an interrupted start is terminated and repeated.
type Resumer interface {
	// Resumes is a marker.
	Resumes()
}

// StrayFinder is a Type whose resources can be started outside the cluster's control. The agent calls it on nodes where the
// resource should be stopped, never concurrently with another call for that resource. The Instance has no Epoch, Data or SaveData.
type StrayFinder interface {
	// FindStray describes the copy of the resource that is active on this host, or returns "". It changes nothing that runs.
	FindStray(ctx context.Context, inst *Instance) (string, error)
	// StopStray stops that copy, gracefully if it can, and never deletes data.
	StopStray(ctx context.Context, inst *Instance) error
}

// Prober is a Type that runs the probes of spec.health itself, because they must run in the resource's own environment. For
// every other type, the monitor runs them on the host.
type Prober interface {
	// RunsProbes is a marker.
	RunsProbes()
}

// Probes returns the field health of a v1alpha1.ResourceSpec in JSON.
func Probes(spec json.RawMessage) v1alpha1.Health {
	var fields struct {
		Health v1alpha1.Health `json:"health"`
	}
	if bytes.Contains(spec, []byte(`"health"`)) { // spares most resources the decoding
		_ = json.Unmarshal(spec, &fields) // the type reports a spec that cannot be read
	}
	return fields.Health
}
