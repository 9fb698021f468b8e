package monitor

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

// Streams connect the two hosts of a live migration.
type Streams interface {
	// Dial opens a stream to a node that listens for the name.
	Dial(ctx context.Context, to model.NodeID, name string) (resourcetype.Stream, error)
	// Listen admits a node's streams of that name until stop is called.
	Listen(from model.NodeID, name string) (accept resourcetype.OpenStream, stop func())
}

// MigrationPhase is how far a live migration has come on this host (docs/design/migration.md).
type MigrationPhase string

// Phases on the source.
const (
	MigrationSending MigrationPhase = "Sending"
	// MigrationSent means that the resource is paused, and can still be resumed.
	MigrationSent MigrationPhase = "Sent"
	// MigrationCommitted means that the withdrawal was applied to the paused resource, which has not run since.
	MigrationCommitted MigrationPhase = "Committed"
	// MigrationAborted means that the resource goes on running here.
	MigrationAborted MigrationPhase = "Aborted"
)

// Phases on the target.
const (
	MigrationReceiving MigrationPhase = "Receiving"
	MigrationReceived  MigrationPhase = "Received"
	// MigrationReleased means that the group was assigned with the image, and its resource has yet to start.
	MigrationReleased   MigrationPhase = "Released"
	MigrationDiscarding MigrationPhase = "Discarding"
	MigrationDiscarded  MigrationPhase = "Discarded"
	// MigrationRestarted means that the group has arrived, but its resource has lost its memory.
	MigrationRestarted MigrationPhase = "Restarted"
)

// Migration is the latest live migration of a group on this host. The zero value means none.
type Migration struct {
	Image runstate.ImageID
	Phase MigrationPhase
	// Failure says why it was aborted or discarded.
	Failure string
	// Total and Remaining are bytes of memory, on the source.
	Total, Remaining int64
}

// migrationReport returns the state of the group's latest migration. The group is locked.
func (g *group) migrationReport() Migration {
	switch {
	case g.holdsReleasedImage():
		return Migration{Image: g.incoming.Image, Phase: MigrationReleased}
	case g.incoming != nil:
		return g.incoming.Migration
	case g.committed():
		return Migration{Image: g.desired.Image, Phase: MigrationCommitted}
	case g.outgoing != nil:
		return g.outgoing.Migration
	}
	return Migration{}
}

// admitImage checks an assignment against the migration under way, and completes d.Image. The group is locked.
func (g *group) admitImage(d *GroupDesired) error {
	switch {
	case d.Run:
		return g.admitReceived(d)
	case g.committed():
		d.Image = g.desired.Image // a later withdrawal changes nothing about the stop
	case !d.Image.IsZero() && !g.outgoing.holdsPaused(d.Image):
		return &lifecycle.RefusedError{Message: "the resource is no longer paused for its migration"} // O71
	}
	return nil
}

// followAssignment ends the migrations that the new assignment leaves no place for. The group is locked.
func (g *group) followAssignment(before *GroupDesired) {
	if g.outgoing != nil && !g.committed() {
		g.endOutgoing(before)
	}
	if before.Run && !g.holdsReleasedImage() {
		g.incoming.discard("the resource is no longer wanted on this node")
	}
	if in := g.incoming; g.desired.Run && in != nil && !in.exists() {
		g.incoming = nil
		if before.Epoch <= in.Image.Epoch { // no other assignment has come since its hand-over
			g.noteRestart(in.Image, in.Failure)
		}
	}
}

// endOutgoing aborts the migration from this host. Its failure stays in the report until the group moves again.
func (g *group) endOutgoing(before *GroupDesired) {
	g.outgoing.abort(errors.New("the group's assignment has changed"))
	returned := g.desired.Run && !before.Run
	movedAgain := !g.desired.Run && g.desired.Epoch > g.outgoing.Image.Epoch
	if returned || movedAgain {
		g.outgoing.Migration = Migration{}
	}
}

// noteRestart reports that the resource starts without its image, until the group leaves or migrates. The group is
// locked.
func (g *group) noteRestart(id runstate.ImageID, why string) {
	g.refuseMigration(id, why)
	g.outgoing.Phase = MigrationRestarted
}

// streamName binds a stream to one image, and to the parameters with which the resource runs.
func streamName(record *runstate.Resource, id runstate.ImageID) (string, error) {
	fingerprint, err := lifecycle.Fingerprint(record.Type, record.Spec, record.NetworkName)
	if err != nil {
		return "", fmt.Errorf("resource %s: %w", record.Resource, err)
	}
	return fmt.Sprintf("migration/%s/%d/%d/%d/%d/%s",
		id.Resource, id.Epoch, id.From.Generation, id.To.Generation, id.Attempt, fingerprint), nil
}

// migratorOf returns the type of a record if it can migrate on this host.
func (m *Monitor) migratorOf(record *runstate.Resource) (resourcetype.Migrator, error) {
	t, err := m.opts.Types.Get(record.Type)
	if err != nil {
		return nil, err
	}
	migrator, ok := t.(resourcetype.Migrator)
	if !ok || m.opts.Streams == nil {
		return nil, fmt.Errorf("type %s does not support live migration", record.Type)
	}
	return migrator, nil
}

// withStreams runs a type's call, and closes the streams that it has opened when it returns or ctx ends.
func withStreams(
	ctx context.Context, open resourcetype.OpenStream, call func(context.Context, resourcetype.OpenStream) error,
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return recovered(func() error {
		return call(ctx, func(opening context.Context) (resourcetype.Stream, error) {
			s, err := open(opening)
			if err == nil {
				context.AfterFunc(ctx, func() { _ = s.Close() })
			}
			return s, err
		})
	})
}

// recovered turns a panic of a type into its failure.
func recovered(call func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("the resource type panicked: %v", p)
		}
	}()
	return call()
}

// ImageID identifies a memory image to the monitor's callers, which do not use the run state.
type ImageID = runstate.ImageID
