package replicateddisk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/stamp"
)

// findingInterval is how often an instance that waits for an operator is checked.
const findingInterval = 2 * time.Second

// Reconcile implements resourcetype.Promotable.
func (t *Type) Reconcile(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) (resourcetype.InstanceState, error) {
	state := resourcetype.InstanceState{Role: v1alpha1.RoleStopped}
	err := t.with(inst, goal, func(d *disk) (err error) {
		if goal.Promoted {
			d.verifier = nil
			state, err = d.reconcilePrimary(ctx)
		} else {
			state, err = d.reconcileReplica(ctx)
			hasNoMessage := err == nil && state.Message == ""
			if hasNoMessage && state.Ready && d.lacksSnapshots() {
				state.Message = noSnapshotsNote
			}
		}
		// After a failed call, the peer must still wait for this copy before it promotes its own without a comparison.
		_, isFinding := errors.AsType[*finding](err)
		if conclusive := err == nil || isFinding && !d.unread; conclusive && ctx.Err() == nil {
			d.started.Store(true)
		}
		return err
	})
	state.Guarantee = resourcetype.GuaranteeSynchronous
	if f, ok := errors.AsType[*finding](err); ok {
		state.Reason, state.Message, state.DataID, err = f.reason, f.message, f.dataID, nil
		if state.Again == 0 {
			state.Again = findingInterval
		}
	}
	return state, err
}

// localCopy is the data of an attached device.
type localCopy struct {
	drbd.Status
	// evidence and head are read only while the device is not connected.
	evidence
	head drbd.Content
	// failed and interrupted are the markers of those names. interrupted is read only while the device is not connected.
	failed, interrupted bool
	// reverted is true if the copy lacks data that it once had.
	reverted bool
	// defers is the result of defersToPeer.
	defers bool
}

func (c localCopy) empty() bool { return c.Generations.Fresh() && c.head.Blank }

// partial reports whether a synchronisation has begun and not finished. Such a copy mixes old and new blocks.
func (c localCopy) partial() bool { return c.Disk == drbd.Inconsistent && !c.Generations.Fresh() }

// intact reports whether the copy has every write that it has confirmed.
func (c localCopy) intact() bool {
	return (c.Disk == drbd.UpToDate || c.Disk == drbd.Consistent) && !c.failed && !c.reverted && !c.defers
}

func (c localCopy) state() resourcetype.InstanceState {
	state := resourcetype.InstanceState{Role: v1alpha1.RoleReplica, Ready: c.intact() || c.empty(), Empty: c.empty()}
	state.Forcible = !state.Ready && c.Attached() && !c.Connected() && !c.partial()
	switch {
	case !c.Attached():
		state.Role = v1alpha1.RoleStopped
	case c.Primary:
		state.Role = v1alpha1.RolePrimary
	case c.partial():
		state.Role, state.SyncPercent = v1alpha1.RoleSyncing, c.SyncPercent
	}
	if c.Generations.Current != 0 && !c.Generations.Fresh() {
		state.Position = position(c.Generations) + ", " + string(c.Disk)
		if c.Stamp.Count > 0 {
			state.Position += fmt.Sprint(", stamp ", c.Stamp.Count)
		}
	}
	return state
}

// localCopy examines the device. After an error, the copy may have any defect that the result does not show.
func (d *disk) localCopy(ctx context.Context) (c localCopy, err error) {
	if c.Status, err = d.device.Status(); err != nil {
		return c, err
	}
	if c.failed, err = d.marker(failed).isSet(); err != nil || !c.Attached() || c.Connected() {
		return c, err
	}
	if c.interrupted, err = d.marker(interrupted).isSet(); err != nil {
		return c, err
	}

	last, err := d.lastStamp()
	if err != nil {
		return c, err
	}
	if c.evidence, c.head, err = d.examine(ctx, last.Offset); err != nil {
		return c, err
	}
	if c.reverted, err = d.hasLostData(c, last); err != nil || !c.empty() {
		return c, err
	}

	if initialised, err := d.marker(discarded).isSet(); err != nil || initialised {
		return c, err
	}
	c.head, err = d.inspectBody(ctx)
	return c, err
}

// hasLostData reports whether the copy lacks data that it once had. last is the stamp that this host wrote last.
func (d *disk) hasLostData(c localCopy, last stamp.Stamp) (bool, error) {
	if c.Disk == drbd.Inconsistent {
		return false, nil
	}
	// A missing stamp proves nothing here: its file may have been deleted.
	olderStamp := c.Stamp.Count > 0 && predates(c.Stamp, last)
	wentBack, err := d.marker(rolledBack).isSet()
	if err != nil {
		return false, err
	}
	refused, err := d.marker(superseded).text()
	return olderStamp || wentBack || refused == c.id(), err
}

// inspectBody looks for data behind a blank start, on a device that Quorate has not initialised.
func (d *disk) inspectBody(ctx context.Context) (drbd.Content, error) {
	if d.body == nil {
		body, err := bounded.Do(ctx, d.spec.Device, blockio.Limit(ctx, inspectLimit), func() (drbd.Content, error) {
			return drbd.InspectBody(d.spec.Device)
		})
		if err != nil {
			return body, err
		}
		d.body = &body
	}
	return *d.body, nil
}

func (d *disk) reconcileReplica(ctx context.Context) (resourcetype.InstanceState, error) {
	stopped := resourcetype.InstanceState{Role: v1alpha1.RoleStopped}
	s, err := d.begin(ctx)
	if err != nil {
		return stopped, err
	}
	if !d.goal.Frozen {
		if err := d.runUnpromoted(ctx, s); err != nil {
			return stopped, err
		}
	}
	c, err := d.localCopy(ctx)
	if err != nil { // a copy that could not be examined is neither ready nor empty
		return resourcetype.InstanceState{Role: c.state().Role}, err
	}
	c.defers = d.defersToPeer(ctx, c)
	if c.Attached() && !d.goal.Frozen {
		err = d.follow(ctx, c)
	}
	if err == nil && !c.Connected() {
		err = d.explain(c)
	}
	state := c.state()
	mirrors := c.Mirrored() && c.Disk == drbd.UpToDate && c.PeerPrimary && d.goal.Primary == d.peer().Name
	if err != nil || !mirrors || d.goal.Frozen {
		d.verifier = nil
		return state, err
	}
	size, err := d.device.Size()
	if err == nil {
		err = d.verify(ctx, size, &state)
	}
	return state, err
}

// runUnpromoted leaves the device attached, secondary and configured.
func (d *disk) runUnpromoted(ctx context.Context, s drbd.Status) (err error) {
	if err := d.device.AllowAlone(false); err != nil {
		return err
	}
	if s.Primary && s.Attached() {
		if err := d.demote(ctx, orderly); err != nil {
			return err
		}
		if s, err = d.device.Status(); err != nil {
			return err
		}
	}
	if !s.Attached() {
		return d.attach(ctx, s)
	}
	return d.configure(ctx, s, "")
}

// follow connects an attached replica to the primary, if that loses no data.
func (d *disk) follow(ctx context.Context, c localCopy) error {
	switch peer := d.peer(); {
	case c.Connected() && c.Disk == drbd.UpToDate:
		return errors.Join(d.clearMarkers(failed, formatting, interrupted, restored), d.device.AllowResync(false))
	case c.Connected():
		return nil
	case c.Generations.Fresh() && !c.empty():
		return d.keepOrDiscard(ctx, d.unadopted(c.head))
	case peer.Name == "" || d.goal.Primary != peer.Name:
		return d.device.Disconnect(ctx)
	case !c.StandAlone():
		return nil
	}
	return d.join(ctx, c)
}

func (d *disk) join(ctx context.Context, c localCopy) error {
	if !d.endpoint(d.inst.NodeName).IsValid() || !d.endpoint(d.goal.Primary).IsValid() {
		return d.noAddress()
	}
	primary, err := d.ask(ctx, request{StampOffset: c.Stamp.Offset})
	if err != nil {
		return &finding{reasonWaitingForPeer, "The primary " + d.goal.Primary + " does not answer: " + err.Error() + ".", ""}
	}
	if primary.Secret == "" {
		return nil
	}
	if c.empty() {
		if err := d.checkSize(ctx); err != nil {
			return err
		}
	}
	return d.resynchronise(ctx, c, primary)
}

// resynchronise lets the primary overwrite this copy, unless that may lose data.
func (d *disk) resynchronise(ctx context.Context, c localCopy, primary offer) error {
	relation := c.Generations.RelationTo(primary.Generations)
	verdict, err := d.judgeReplica(ctx, c, primary)
	if err != nil {
		return err
	}
	if verdict == keep {
		return d.keepOrDiscard(ctx, d.diverged(c.Generations, relation))
	}
	if err := d.keepBeforeResync(ctx, c, verdict == copyChanges && relation == drbd.Behind); err != nil {
		return err
	}
	if verdict == copyAll {
		d.inst.Log.Info("The backing device has lost data that the primary has; copying all of it", "device", d.spec.Device)
		return d.startOver(ctx)
	}
	if err := d.acceptCopy(cmp.Or(primary.Copy, &c.evidence).Stamp.Offset); err != nil {
		return err
	}
	if err := d.configure(ctx, c.Status, primary.Secret); err != nil {
		return err
	}
	if err := d.device.AllowResync(true); err != nil {
		return err
	}
	return d.connect(ctx, relation == drbd.Forked)
}
