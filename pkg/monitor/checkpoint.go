package monitor

import (
	"context"
	"reflect"
	"slices"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

// Checkpoints are the host files that follow a resource.
type Checkpoints struct {
	Paths []string `json:"paths"`
	// Inactive says why the files must be neither saved nor restored; empty if they may.
	Inactive string `json:"inactive,omitempty"`
	// EverSaved is false only if the resource's status shows that it has never had a save.
	EverSaved bool `json:"everSaved,omitempty"`
	// Expected is true only if the resource's status shows that it has had a save.
	Expected bool `json:"expected,omitempty"`
	// Accept is the value of v1alpha1.AcceptCheckpointAnnotation.
	Accept string `json:"accept,omitempty"`
}

// Checkpointer saves and restores checkpoints. It is told about every resource, because a running one may get checkpoints later.
type Checkpointer interface {
	// Configure takes the checkpoints of an assigned resource, nil for none. It must not block.
	Configure(id resourcetype.Identity, c *Checkpoints)
	// Restore is called before Online, which is skipped if it fails.
	Restore(ctx context.Context, inst *resourcetype.Instance) error
	// Adopted is called for a resource that was running before the agent started, or that was starting if unfinished is
	// set. An error fails the adoption. It may be called more than once.
	Adopted(inst *resourcetype.Instance, unfinished bool) error
	// Stopped is called after Offline and Terminate. It may block briefly if wait is set.
	Stopped(ctx context.Context, uid string, wait bool)
}

// CheckpointAdviser is a Checkpointer that remembers with which files a resource has worked. Its methods do not block.
type CheckpointAdviser interface {
	// Started is called when a resource has come online.
	Started(uid string)
	// Advice says how to undo the changes that may have made the resource fail, or returns "".
	Advice(uid string) string
}

// cameOnline completes an Online that has ended with err.
func (g *group) cameOnline(uid string, err error) error {
	if adviser, ok := g.checkpointer().(CheckpointAdviser); ok && err == nil {
		adviser.Started(uid)
	}
	return err
}

func (g *group) withCheckpointAdvice(uid, message string) string {
	if adviser, ok := g.checkpointer().(CheckpointAdviser); ok {
		if advice := adviser.Advice(uid); advice != "" {
			return message + "; " + advice
		}
	}
	return message
}

// noCheckpoints is the Checkpointer of a monitor that has none.
type noCheckpoints struct{}

func (noCheckpoints) Configure(resourcetype.Identity, *Checkpoints)         {}
func (noCheckpoints) Restore(context.Context, *resourcetype.Instance) error { return nil }
func (noCheckpoints) Adopted(*resourcetype.Instance, bool) error            { return nil }
func (noCheckpoints) Stopped(context.Context, string, bool)                 {}

// configureCheckpoints passes on the checkpoints of an assignment that is about to replace the current one. The group is locked.
func (g *group) configureCheckpoints(d GroupDesired) {
	for _, r := range d.Resources {
		g.checkpointer().Configure(r.Resource, r.Checkpoints)
	}
	same := func(a, b ResourceDesired) bool { return reflect.DeepEqual(a.Checkpoints, b.Checkpoints) }
	if !slices.EqualFunc(d.Resources, g.desired.Resources, same) {
		g.saved = nil // the next agent may have to continue from the record alone
	}
}

// resumeCheckpoints reports a resource that had come online under the previous agent. It needs a final save even if it is never
// adopted, because it was already stopping or has died since.
func (g *group) resumeCheckpoints(record *runstate.Resource) {
	if record.Machine.OnlineSince != 0 {
		_ = g.checkpointer().Adopted(instanceOf(record), false) // only an unfinished start is refused
	}
}

// adopted completes an adoption that has ended with err.
func (g *group) adopted(inst *resourcetype.Instance, unfinished bool, err error) error {
	if err != nil {
		return err
	}
	if err := g.adoptRole(inst, unfinished); err != nil {
		return err
	}
	return g.checkpointer().Adopted(inst, unfinished)
}

// wentOffline completes an Offline that has ended with err. After a failure, Terminate follows and makes the final save.
func (g *group) wentOffline(ctx context.Context, inst *resourcetype.Instance, err error) error {
	if err == nil {
		g.checkpointer().Stopped(ctx, inst.Resource.UID, !inst.Migrated) // a migration has carried the files
	}
	return err
}

func (g *group) checkpointer() Checkpointer {
	if c := g.monitor.opts.Checkpointer; c != nil {
		return c
	}
	return noCheckpoints{}
}
