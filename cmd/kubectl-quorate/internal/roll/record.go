package roll

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/progress"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// annotation of the Cluster holds the record of an unfinished roll. Its presence is the lock. The lock never expires, because
// a host may still be down or half patched when its roll dies.
const annotation = overview.RollAnnotation

const recordVersion = 1

// phase is the step that a host has reached.
type phase string

const (
	// draining: the command has not started, or has failed.
	draining phase = "Draining"
	// running: the command may have started, and its result is unknown.
	running phase = "Running"
	// returning: the command has succeeded.
	returning phase = "Returning"
)

// record is the progress of a roll. It omits the command: that may contain a password, and whoever can edit the Cluster must not
// be able to choose what runs on the operator's machine.
type record struct {
	Version int `json:"version"`
	// Holder identifies the process that runs the roll. It is empty once that process has stopped.
	Holder string `json:"holder,omitempty"`
	// Reboot requires a new boot ID from each host.
	Reboot bool `json:"reboot,omitempty"`
	// Pending are the nodes that have not been started.
	Pending []string `json:"pending,omitempty"`
	Current *turn    `json:"current,omitempty"`
}

// turn is the progress of one host.
type turn struct {
	Node  string `json:"node"`
	Phase phase  `json:"phase"`
	// NodeID is the node's status.id. A host that replaces it under the same name gets another.
	NodeID int32 `json:"nodeID,omitempty"`
	// Availability is the node's spec.availability before the drain.
	Availability v1alpha1.Availability `json:"availability"`
	// BootID is the host's boot ID before the command.
	BootID string `json:"bootID,omitempty"`
	// Interrupted are the groups that may be down until the node has resumed.
	Interrupted []string `json:"interrupted,omitempty"`
}

func decodeRecord(text string) (record, error) {
	var r record
	err := json.Unmarshal([]byte(text), &r)
	switch {
	case err != nil:
	case r.Version != recordVersion:
		err = fmt.Errorf("it has version %d, and this program reads version %d", r.Version, recordVersion)
	case r.Current != nil && !r.Current.valid():
		err = errors.New("the entry of the current node is incomplete")
	default:
		return r, nil
	}
	return record{}, fmt.Errorf(manual.Commands("cannot read the Cluster's annotation %s: %w; remove it with `kubectl quorate roll --abort --force`"), annotation, err)
}

func (t *turn) valid() bool {
	started := slices.Contains([]phase{running, returning}, t.Phase) && t.BootID != ""
	return t.Node != "" && t.Availability != "" && (t.Phase == draining || started)
}

// encode returns the annotation's value, which is empty if no work is left.
func (r *record) encode() string {
	if r.Current == nil && len(r.Pending) == 0 {
		return ""
	}
	text, _ := json.Marshal(r) // cannot fail for these types
	return string(text)
}

// forgetReplaced begins the current turn again if its node is another host by now. The recorded phase, boot ID and
// availability say nothing about that host.
func (r *record) forgetReplaced(o *snapshot.Objects) {
	t := r.Current
	if t == nil || o.Node(t.Node) == nil {
		return
	}
	tie := progress.Tie{Subject: "the node", Recorded: idText(t.NodeID), Present: idText(o.Node(t.Node).Status.ID)}
	if progress.Check(tie) != nil {
		r.Pending = r.remaining()
		r.Current = nil
	}
}

func idText(id int32) string {
	if id == 0 {
		return ""
	}
	return strconv.Itoa(int(id))
}

// remaining returns the nodes that are not done.
func (r *record) remaining() []string {
	if r.Current == nil {
		return r.Pending
	}
	return append([]string{r.Current.Node}, r.Pending...)
}

func heldBy(text, holder string) bool {
	r, err := decodeRecord(text)
	return err == nil && r.Holder == holder
}
