package replicateddisk

import (
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
	"github.com/quorate/quorate/pkg/resourcetype/internal/diskfault"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
)

// primaryInterval bounds how long a freeze goes unnoticed.
const primaryInterval = 250 * time.Millisecond

// Promote implements resourcetype.Promotable.
func (t *Type) Promote(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) error {
	return t.with(inst, goal, func(d *disk) error {
		err := d.promote(blockio.AllowPendingTimeout(ctx, inst))
		_, refused := errors.AsType[*resourcetype.RefusedError](err)
		if _, ok := errors.AsType[*finding](err); ok && !refused {
			return resourcetype.Unmet(model.PreconditionPromotable, err)
		}
		return err
	})
}

func (d *disk) promote(ctx context.Context) error {
	s, err := d.begin(ctx)
	if err != nil {
		return err
	}
	if s.Attached() {
		err = d.configure(ctx, s, "")
	} else {
		err = d.attach(ctx, s)
	}
	if err != nil {
		return err
	}
	c, err := d.localCopy(ctx)
	if err != nil {
		return err
	}
	c.defers = d.defersToPeer(ctx, c)
	if err := c.mayPromote(d.goal); err != nil {
		return resourcetype.Unmet(model.PreconditionPromotable, fmt.Errorf("%s: %w", d.spec.Device, err))
	}
	if err := d.yieldToPeer(ctx, c); err != nil {
		return err
	}
	if err := d.takeRole(ctx, c); err != nil {
		return err
	}
	if c.reverted || c.empty() {
		if err := d.acceptCopy(c.Stamp.Offset); err != nil {
			return err
		}
	}
	d.peerUp = d.peer().Up
	d.stampFailure.Store(nil)
	if err := d.format(ctx); err != nil {
		return err
	}
	if err := d.acceptHistory(); err != nil {
		return err
	}
	return d.keepBeforeFsck(ctx, c)
}

// mayPromote refuses a copy that DRBD knows to be incomplete, whatever the replication record says.
func (c localCopy) mayPromote(goal resourcetype.Goal) error {
	switch {
	case c.empty() && !goal.Create:
		return errors.New("the device is blank, but the resource has had data")
	case c.empty(), c.intact(), goal.Forced && !c.partial():
		return nil
	case c.reverted:
		return errors.New("the device lacks data that it once had")
	case c.defers:
		return errors.New("the replica has crashed, and may lack the last writes of the former primary")
	case c.failed:
		return errors.New("the device has failed, and may lack acknowledged writes")
	}
	return fmt.Errorf("the copy is %s, and may lack acknowledged writes", c.Disk)
}

// replicates reports whether a primary in this state would have each write stored by the peer.
func replicates(s drbd.Status, peer resourcetype.Peer) bool {
	return peer.Up && s.Mirrored() && s.Disk == drbd.UpToDate && !s.PeerPrimary
}

// takeRole makes the device primary.
func (d *disk) takeRole(ctx context.Context, c localCopy) error {
	required, mirrored := d.required(), replicates(c.Status, d.peer())
	if err := d.device.AllowAlone(len(required) == 0); err != nil {
		return err
	}
	if len(required) > 0 && !mirrored {
		return &resourcetype.UnreachableError{Nodes: required}
	}
	if c.Primary {
		return d.release(ctx, c.Status)
	}
	if !mirrored { // do not wait for DRBD to notice a dead peer
		if err := d.device.Disconnect(ctx); err != nil {
			return err
		}
	}
	if c.empty() {
		if err := d.marker(formatting).set(""); err != nil {
			return err
		}
	}
	if err := d.inst.MayStart(); err != nil {
		return err
	}
	// Forcing a Consistent copy would start a generation that drops the record of what the peer lacks.
	err := d.device.Promote(ctx, c.Disk == drbd.Inconsistent || c.Disk == drbd.Outdated)
	s, unknown := d.device.Status()
	if unknown == nil && len(required) > 0 && !s.Mirrored() {
		return &resourcetype.UnreachableError{Nodes: required}
	}
	if err := errors.Join(err, unknown); err != nil {
		return err
	}
	return d.release(ctx, s)
}

// release resumes frozen I/O unless the peer is required.
func (d *disk) release(ctx context.Context, s drbd.Status) error {
	if !s.Frozen || len(d.required()) > 0 {
		return nil
	}
	return d.device.Resume(ctx)
}

// format creates the file system at the first promotion of a blank device, or after that was interrupted.
func (d *disk) format(ctx context.Context) error {
	if !d.goal.Create || d.spec.FSType == "" {
		return nil
	}
	if unformatted, err := d.marker(formatting).isSet(); err != nil || !unformatted {
		return err
	}
	fs, err := diskfault.FileSystem(d.inst, d.spec.FSType)
	if err != nil {
		return err
	}
	size, err := filesystem.DeviceSize(d.device.Path())
	if err != nil {
		return err
	}
	d.inst.Report("formatting %s with %s", d.device.Path(), d.spec.FSType)
	if err := fs.Format(ctx, d.device.Path(), size, uuid.NewV4().String(), d.inst.Report); err != nil {
		return err
	}
	return blockio.Flush(ctx, d.device.Path())
}

func (d *disk) reconcilePrimary(ctx context.Context) (resourcetype.InstanceState, error) {
	d.link.Lock()
	defer d.link.Unlock()
	state := resourcetype.InstanceState{Role: v1alpha1.RoleStopped, Again: primaryInterval}
	// The peer counts as in sync only if it is seen connected after it became required.
	if err := d.device.AllowAlone(len(d.required()) == 0); err != nil {
		return state, err
	}
	s, err := d.device.Identify(ctx)
	if err != nil || !s.Primary {
		return state, err
	}
	state.Role, state.Ready = v1alpha1.RolePrimary, s.Disk == drbd.UpToDate
	state.CutOff = d.spec.PromoteAfter == v1alpha1.PromoteAfterCutOff // DRBD freezes a primary that loses a required replica
	peer := d.peer()
	if peer.Name != "" {
		state.Replicas = map[string]resourcetype.ReplicaState{peer.Name: replicaState(s, peer)}
	}
	if !state.Ready {
		return state, errors.Join(d.noteFailure(s), d.diskFailed())
	}
	if err := d.release(ctx, s); err != nil {
		return state, err
	}
	if err := d.maintainLink(ctx, s, peer); err != nil || d.goal.Frozen || !s.Mirrored() {
		return state, err
	}
	return state, errors.Join(d.marker(restored).clear(), d.keepStamping())
}

func replicaState(s drbd.Status, peer resourcetype.Peer) resourcetype.ReplicaState {
	switch {
	case s.Mirrored() && peer.Required:
		return resourcetype.ReplicaInSync
	case s.Mirrored():
		return resourcetype.ReplicaNear
	case s.Connected() && s.PeerDisk == drbd.Inconsistent:
		return resourcetype.ReplicaBehind
	}
	return resourcetype.ReplicaLost
}

// maintainLink keeps the primary listening. It drops the connection to a peer that has left the view, before DRBD's own timeout.
func (d *disk) maintainLink(ctx context.Context, s drbd.Status, peer resourcetype.Peer) error {
	if d.goal.Frozen {
		return nil
	}
	if !peer.Required {
		left := d.peerUp && !peer.Up
		if d.peerUp = peer.Up; left && s.Connected() {
			return d.device.Disconnect(ctx)
		}
	} else {
		d.peerUp = true
	}
	if err := d.configure(ctx, s, ""); err != nil || !s.StandAlone() {
		return err
	}
	return d.connect(ctx, false)
}
