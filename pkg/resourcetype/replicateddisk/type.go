package replicateddisk

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
)

// Name is the type's name in Resource.spec.type.
const Name = string(v1alpha1.TypeReplicatedDisk)

// Type is the resource type ReplicatedDisk.
type Type struct {
	mu sync.Mutex
	// memories are by the Resource's UID.
	memories map[string]*memory
}

var (
	_ resourcetype.Type       = (*Type)(nil)
	_ resourcetype.Promotable = (*Type)(nil)
	_ resourcetype.Watcher    = (*Type)(nil)
	_ resourcetype.Maintainer = (*Type)(nil)
	_ resourcetype.Flusher    = (*Type)(nil)
	_ resourcetype.Staller    = (*Type)(nil)
	_ resourcetype.Checker    = (*Type)(nil)
	_ resourcetype.Resumer    = (*Type)(nil)
)

// New returns the type.
func New() *Type { return &Type{memories: map[string]*memory{}} }

// memory is what this process remembers about an instance. Losing it costs only time.
type memory struct {
	// link keeps Reconcile from reconnecting a primary that Terminate abandons.
	link sync.Mutex
	// peerUp is Peer.Up in the primary's previous goal.
	peerUp bool
	// content is the last inspection of the backing device, which stands until inspectAfter.
	content      drbd.Content
	inspectAfter time.Time
	attachedAt   time.Time
	// started is true once a Reconcile has attached the device, or has found out why it cannot.
	started atomic.Bool
	// lacksMetadata is true from an inspection that finds no DRBD metadata until the device is attached.
	lacksMetadata atomic.Bool
	// body is the inspection of an attached device whose metadata an administrator has created.
	body *drbd.Content

	// freeze times the freeze of a primary.
	freeze freezeTimer

	// stamping is held while the stamp's file is open, and while the file system is being unmounted.
	stamping     lock
	stampRunning atomic.Bool
	stampedAt    time.Time
	stampFailure atomic.Pointer[finding]
	verifier     *verifier

	// snapshotting is held while LVM works, which may outlast a call.
	snapshotting lock
}

// lock is a mutex that is held during outside calls. Unlike a sync.Mutex, it lets the clock of a test run meanwhile.
type lock chan struct{}

func (l lock) Lock()   { l <- struct{}{} }
func (l lock) Unlock() { <-l }

// disk is an instance for the duration of one call.
type disk struct {
	*memory
	inst   *resourcetype.Instance
	spec   *v1alpha1.ReplicatedDisk
	device drbd.Device
	// goal is empty in the methods of resourcetype.Type.
	goal resourcetype.Goal
	// discards is the text of the marker discarded, once readDiscards has read it.
	discards string
	// unread is true if this call has failed to read a backing device that exists.
	unread bool
	// killed are the processes that this call has killed.
	killed []int
}

func params(raw json.RawMessage) (*v1alpha1.ReplicatedDisk, error) {
	var spec v1alpha1.ResourceSpec
	if err := json.Unmarshal(raw, &spec); err != nil {
		return nil, fmt.Errorf("reading the spec: %w", err)
	}
	switch p := spec.ReplicatedDisk; {
	case p == nil || !filepath.IsAbs(p.Device):
		return nil, errors.New("the spec has no replicatedDisk with an absolute device")
	case p.MountPath != "" && (!filepath.IsAbs(p.MountPath) || p.FSType == ""):
		return nil, errors.New("mountPath must be absolute, and needs fsType")
	}
	return spec.ReplicatedDisk, nil
}

func (t *Type) open(inst *resourcetype.Instance, goal resourcetype.Goal) (*disk, error) {
	spec, err := params(inst.Spec)
	if err != nil {
		return nil, fmt.Errorf("resource %s: %w", inst.Resource, err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	uid := inst.Resource.UID
	if t.memories[uid] == nil {
		t.memories[uid] = &memory{stamping: make(lock, 1), snapshotting: make(lock, 1)}
	}
	return &disk{
		memory: t.memories[uid], inst: inst, spec: spec, goal: goal,
		device: drbd.Device{Name: "quorate-" + uid, Minor: spec.Minor, Backing: spec.Device, Dir: filepath.Join(inst.RunDir, "drbd")},
	}, nil
}

// with calls f for the instance.
func (t *Type) with(inst *resourcetype.Instance, goal resourcetype.Goal, f func(*disk) error) error {
	d, err := t.open(inst, goal)
	if err != nil {
		return err
	}
	return f(d)
}

// Promotes implements resourcetype.Promotable.
func (*Type) Promotes(json.RawMessage) bool { return true }

// Resumes implements resourcetype.Resumer.
func (*Type) Resumes() {}

// Stalls implements resourcetype.Staller.
func (*Type) Stalls() {}

// Check implements resourcetype.Checker. Reconcile reports a missing module or device.
func (*Type) Check(_ context.Context, raw json.RawMessage) []resourcetype.Problem {
	if raw == nil {
		return nil
	}
	spec, err := params(raw)
	if err != nil {
		return []resourcetype.Problem{{Reason: resourcetype.ReasonInvalidSpec, Message: err.Error()}}
	}
	tools := drbd.Tools()
	if fs, err := filesystem.Of(spec.FSType); err == nil {
		tools = append(tools, fs.Tools(true, spec.Resize == v1alpha1.ResizeGrow)...)
	}
	var problems []resourcetype.Problem
	for _, tool := range tools {
		if _, err := exec.LookPath(tool); err != nil {
			problems = append(problems, resourcetype.Problem{Reason: resourcetype.ReasonToolMissing, Object: tool, Message: tool + " is not installed: " + err.Error()})
		}
	}
	device := drbd.Device{Minor: spec.Minor}
	if _, err := device.Status(); errors.Is(err, drbd.ErrVersion) {
		problems = append(problems, resourcetype.Problem{
			Reason: typespec.ProblemUnsupported, Object: "drbd", Message: err.Error() + ": load the module that comes with the kernel",
		})
	}
	return append(problems, (&disk{spec: spec, device: device}).faults().Problems()...)
}
