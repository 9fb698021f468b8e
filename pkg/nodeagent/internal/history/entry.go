package history

import (
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
)

// Control says whether Quorate may stop a resource's unit, address or mount on this host, and prevent its start.
type Control int

// Only Managed gives that right.
const (
	// NeverRun means that the object is not known to have been online on any node.
	NeverRun Control = iota
	// Unchecked means that it has run on another node, and this host has not been checked for a copy since.
	Unchecked
	// HostOwned means that this host was running the object before Quorate had control of it here.
	HostOwned
	// Managed means that any copy on this host is a stray copy of the resource.
	Managed
)

// entry is the history of one resource. Objects are results of HostObject. Maps and slices are never changed in place.
type entry struct {
	// New is set from the creation of the resource until it is first online.
	New bool `json:"new,omitempty"`
	// Ran is the object that was last online on any node.
	Ran string `json:"ran,omitempty"`
	// Managed and HostOwned name the object that has that Control on this host.
	Managed   string `json:"managed,omitempty"`
	HostOwned string `json:"hostOwned,omitempty"`
	// Starts has the time of the last start that was seen on each node, in microseconds since 1970.
	Starts map[string]int64 `json:"starts,omitempty"`
	// Directories are those of the last start on any node, and HostDirectories those of the last start on this one.
	Directories     []string `json:"directories,omitempty"`
	HostDirectories []string `json:"hostDirectories,omitempty"`
}

func (e *entry) control(object string) Control {
	switch {
	case object != e.Ran:
		return NeverRun
	case object == e.Managed:
		return Managed
	case object == e.HostOwned:
		return HostOwned
	}
	return Unchecked
}

// observe learns from a resource's status. self is the name of this node.
func (e *entry) observe(r *v1alpha1.Resource, self string) {
	d := typespec.Describe(&r.Spec)
	status := &r.Status
	if e.Managed != d.HostObject() {
		e.Managed = "" // an edit gives the former object back to the host
	}
	if e.Ran == "" {
		untried := !status.Provisioned && status.Epoch == 0 && len(status.Members) == 0
		e.New = e.New || untried
		// A restored object also has generation 1, whatever edits preceded its backup.
		neverEdited := r.Generation == 1 && status.OriginalUID == ""
		if status.Provisioned && neverEdited {
			e.recordRun(d, false)
		}
	}
	owner := v1alpha1.ResourceMember{
		Node: status.Node, State: status.State, ObservedGeneration: status.ObservedGeneration, OnlineSince: status.OnlineSince,
	}
	for _, m := range append([]v1alpha1.ResourceMember{owner}, status.Members...) {
		online := m.State == v1alpha1.ResourceOnline && m.ObservedGeneration == r.Generation
		if online && e.recordStart(m.Node, m.OnlineSince) {
			e.recordRun(d, m.Node == self)
		}
	}
}

// recordStart reports whether a start is seen for the first time. Each start counts for one spec only: after an edit
// in maintenance, the status is Online with the new generation although the former object is still the one that runs.
func (e *entry) recordStart(node string, at *metav1.MicroTime) bool {
	if at == nil || e.Starts[node] == at.UnixMicro() {
		return false
	}
	starts := map[string]int64{}
	maps.Copy(starts, e.Starts)
	starts[node] = at.UnixMicro()
	e.Starts = starts
	return true
}

func (e *entry) recordRun(d *typespec.Description, here bool) {
	e.Ran = d.HostObject()
	e.Directories = d.Directories
	if here {
		e.HostDirectories = d.HostDirectories
	}
	// Bringing a new resource online hands its object to the cluster on all possible owners. Its package has usually
	// started it on each of them.
	if here || e.New {
		e.Managed = e.Ran
		e.HostOwned = ""
	}
	e.New = false
}

// checked takes the result of a search for a copy. A host keeps its own object even while that is stopped: otherwise
// a restart or a reboot would hand it to Quorate.
func (e *entry) checked(object string, found bool) {
	switch control := e.control(object); {
	case found && control != Managed:
		e.HostOwned = object
	case control == Unchecked:
		e.Managed = object
	}
}
