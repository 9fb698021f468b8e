package replicateddisk

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/stamp"
)

const (
	// compareLimit is how long a promotion waits for a peer that is up, but is slow or has not attached its disk yet.
	compareLimit = 20 * time.Second
	compareRetry = 100 * time.Millisecond
)

// evidence is what a copy's own blocks say about it. The replication record cannot know that a disk was wiped or restored.
type evidence struct {
	Generations drbd.Generations `json:"generations"`
	Stamp       stamp.Stamp      `json:"stamp,omitzero"`
	// Formatted is true if the device starts with the spec's file system. A raw device with a stamp may start with anything.
	Formatted bool `json:"formatted,omitempty"`
}

// id changes when the copy is replaced or synchronised.
func (e evidence) id() string {
	return fmt.Sprintf("%016X/%d/%t", e.Generations.Current, e.Stamp.Count, e.Formatted)
}

// verdict says what may happen to a copy without an operator's request.
type verdict int

const (
	// keep a copy that may have data which the source lacks.
	keep verdict = iota
	// copyChanges to a copy that lacks only the blocks that DRBD has tracked.
	copyChanges
	// copyAll to a copy that has lost data without DRBD's knowledge.
	copyAll
)

// judge decides whether source may overwrite target. Stamps in a file system must be from the same offset.
//
// A primary that is stopped by force while frozen starts a generation in which it acknowledges nothing. That fork is dropped only if
// the record says so too (mayRewind), and the source has gone on from the same generation and stamp.
func judge(target, source evidence, mayRewind bool) verdict {
	relation := target.Generations.RelationTo(source.Generations)
	replaceable := relation == drbd.Behind || relation == drbd.Forked && mayRewind
	lost := func(a, b evidence) bool { return predates(a.Stamp, b.Stamp) || !a.Formatted && b.Formatted }
	switch {
	case !replaceable, lost(source, target):
		return keep
	case lost(target, source):
		return copyAll
	}
	return copyChanges
}

// supersedes reports whether own may be promoted in preference to an in-sync peer. DRBD remembers few generations, so an old snapshot looks
// unrelated, and only the stamps show which copy is the old one.
func supersedes(own, peer evidence) bool {
	if own.Generations.Bitmap == 0 { // as after the promotion
		own.Generations.Bitmap = own.Generations.Current
	}
	return judge(peer, own, true) != keep || own.Formatted && predates(peer.Stamp, own.Stamp)
}

// examine reads the evidence of the attached device, and the content of its start.
func (d *disk) examine(ctx context.Context, stampOffset int64) (e evidence, head drbd.Content, err error) {
	if e.Generations, err = d.device.Generations(ctx); err != nil {
		return e, head, err
	}
	head, err = bounded.Do(ctx, d.spec.Device, blockio.Limit(ctx, inspectLimit), func() (drbd.Content, error) {
		return drbd.InspectHead(d.spec.Device)
	})
	if err != nil {
		return e, head, err
	}
	e.Formatted = d.spec.ReserveLastMiB || d.spec.FSType != "" && head.Kind == d.spec.FSType
	e.Stamp, err = d.readStamp(ctx, stampOffset)
	return e, head, err
}

// judgeReplica decides whether the primary may overwrite this copy.
func (d *disk) judgeReplica(ctx context.Context, c localCopy, primary offer) (verdict, error) {
	v, err := d.compareWithPrimary(ctx, c, primary)
	switch {
	case err != nil, v == keep:
		return keep, err
	case primary.Restored && c.Disk != drbd.Inconsistent:
		return keep, nil
	}
	if wentBack, err := d.marker(rolledBack).isSet(); err != nil || wentBack {
		return copyAll, err
	}
	return v, nil
}

func (d *disk) compareWithPrimary(ctx context.Context, c localCopy, primary offer) (v verdict, err error) {
	// Older agents offer only generations, and the blocks of an inconsistent copy mean nothing.
	if primary.Copy == nil || c.Disk == drbd.Inconsistent {
		return judge(evidence{Generations: c.Generations}, evidence{Generations: primary.Generations}, d.goal.MayRewind), nil
	}
	if c.Stamp, err = d.readStamp(ctx, primary.Copy.Stamp.Offset); err != nil {
		return keep, err
	}
	return judge(c.evidence, *primary.Copy, d.goal.MayRewind), nil
}

// yieldToPeer refuses the promotion if the in-sync peer may have data that this copy lacks. Connected copies were compared when
// they connected. A peer that does not answer is compared when it returns, and then keeps such data.
func (d *disk) yieldToPeer(ctx context.Context, c localCopy) (err error) {
	peer := d.peer()
	decided := c.Primary || c.Connected() || d.goal.Forced || d.goal.Create
	if decided || !peer.Up || !peer.Required {
		return nil
	}
	last, err := d.lastStamp()
	if err != nil {
		return err
	}
	theirs := d.awaitEvidence(ctx, last.Offset)
	if theirs == nil {
		return ctx.Err()
	}
	own := c.evidence
	if own.Stamp, err = d.readStamp(ctx, theirs.Stamp.Offset); err != nil {
		return err
	}
	if supersedes(own, *theirs) {
		return nil
	}
	if err := d.marker(superseded).set(c.id()); err != nil {
		return err
	}
	return &resourcetype.RefusedError{Better: []string{peer.Name}, Err: d.dataMissing()}
}

// awaitEvidence returns nil if the peer has no complete copy or does not answer.
func (d *disk) awaitEvidence(ctx context.Context, stampOffset int64) *evidence {
	ctx, cancel := context.WithTimeout(ctx, compareLimit)
	defer cancel()
	for ctx.Err() == nil {
		o, err := d.ask(ctx, request{Examine: true, StampOffset: stampOffset})
		if err == nil && !o.Starting {
			return o.Copy
		}
		d.inst.Report("waiting to compare %s with the copy on %s", d.spec.Device, d.peer().Name)
		time.Sleep(compareRetry)
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		d.inst.Log.Info("The peer has not answered in time, so the copies were not compared", "peer", d.peer().Name)
	}
	return nil
}

// acceptCopy forgets what was known about newer data, because this copy is about to be synchronised or was promoted by force.
func (d *disk) acceptCopy(stampOffset int64) error {
	if err := store(d.marker(stamped), stamp.Stamp{Offset: stampOffset}); err != nil {
		return err
	}
	return d.marker(superseded).clear()
}
