package replicateddisk

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
)

const (
	inspectLimit = 5 * time.Minute
	// inspectPause is the time between two inspections of a backing device, in multiples of the time that one takes.
	inspectPause = 10
	// reattachPause keeps a failing disk from being synchronised over and over.
	reattachPause = 30 * time.Second
)

// begin makes the observations that Reconcile and Promote start from.
func (d *disk) begin(ctx context.Context) (drbd.Status, error) {
	s, err := d.status(ctx)
	if err != nil {
		return s, err
	}
	return s, d.readDiscards()
}

// status returns the device's status. It loads the module if that is needed, except in maintenance.
func (d *disk) status(ctx context.Context) (drbd.Status, error) {
	s, err := d.device.Identify(ctx)
	if errors.Is(err, os.ErrNotExist) && !d.goal.Frozen {
		if err := drbd.LoadModule(ctx); err != nil {
			return s, moduleMissing(err)
		}
		s, err = d.device.Status()
	}
	switch {
	case errors.Is(err, os.ErrNotExist), errors.Is(err, drbd.ErrVersion):
		return s, moduleMissing(err)
	case errors.Is(err, drbd.ErrMinorInUse):
		return s, &finding{reasonMinorInUse, d.device.Path() + " belongs to another DRBD resource, and is left untouched. Stop that one and remove it " +
			"from /etc/drbd.d, or recreate the Resource with another minor.", ""}
	}
	return s, err
}

// attach brings up a device that is down or has lost its disk.
func (d *disk) attach(ctx context.Context, s drbd.Status) error {
	findTool := func() (string, error) { return exec.LookPath("drbdadm") }
	if _, err := outside.Observe("find program", "drbdadm", findTool); errors.Is(err, exec.ErrNotFound) {
		return moduleMissing(err)
	}
	if err := d.noteFailure(s); err != nil {
		return err
	}
	if err := d.down(ctx); err != nil {
		return err
	}
	hasFailed, err := d.marker(failed).isSet()
	if err != nil {
		return err
	}
	if hasFailed && time.Since(d.attachedAt) < reattachPause {
		return d.diskFailed()
	}
	if err := d.configure(ctx, drbd.Status{}, ""); err != nil {
		return err
	}
	content, current, err := d.inspect(ctx)
	if err != nil {
		return err
	}
	if !content.Metadata {
		d.lacksMetadata.Store(true)
		if err := d.prepare(ctx, content, current); err != nil {
			return err
		}
	}
	d.lacksMetadata.Store(false)
	d.attachedAt, d.inspectAfter, d.body = time.Now(), time.Time{}, nil
	return d.attachDevice(ctx)
}

// noteFailure backs up DRBD's own handler, which does not run if an administrator detaches the disk.
func (d *disk) noteFailure(s drbd.Status) error {
	if s.Attached() || s.PeerDisk != drbd.UpToDate {
		return nil
	}
	if set, _ := d.marker(failed).isSet(); set { // if that is unknown, a second write does no harm
		return nil
	}
	return d.marker(failed).set("")
}

// inspect returns what the backing device holds. current is false if that is from an earlier call.
func (d *disk) inspect(ctx context.Context) (content drbd.Content, current bool, err error) {
	began := time.Now()
	if began.Before(d.inspectAfter) {
		return d.content, false, nil
	}
	info, err := outside.Stat(d.spec.Device)
	if err == nil && info.Mode().Type() != os.ModeDevice {
		err = errors.New("it is not a block device")
	}
	if err == nil {
		searchErr := d.device.FindMetadata(ctx)
		content, err = bounded.Do(ctx, d.spec.Device, blockio.Limit(ctx, inspectLimit), func() (drbd.Content, error) {
			return drbd.Inspect(d.spec.Device)
		})
		if err == nil && !content.Metadata {
			err = searchErr // a device that has grown would look as if it had lost its copy
		}
	}
	if err != nil {
		d.unread = !errors.Is(err, os.ErrNotExist)
		return content, false, &finding{reasonDeviceUnusable, fmt.Sprintf(
			"%s cannot be used, and is left untouched: %v. It must be a block device that is not mounted or otherwise in use.", d.spec.Device, err), ""}
	}
	d.content, d.inspectAfter = content, time.Now().Add(inspectPause*time.Since(began))
	return content, true, nil
}

// prepare creates metadata on a backing device that is blank, or whose data an operator has discarded.
func (d *disk) prepare(ctx context.Context, content drbd.Content, current bool) error {
	wiped, unfinished, err := d.marker(wiping).read()
	if err != nil {
		return err
	}
	givenUp := d.goal.Discard == d.dataID(content.Fingerprint) || unfinished && wiped == content.Fingerprint
	if !content.Blank && !givenUp {
		return d.foreign(content)
	}
	if err := d.checkSize(ctx); err != nil {
		return err
	}
	if !current {
		d.inspectAfter = time.Time{}
		now, _, err := d.inspect(ctx)
		if err != nil {
			return err
		}
		if now != content {
			return fmt.Errorf("%s has changed since it was inspected", d.spec.Device)
		}
	}
	return d.initialize(ctx, content.Blank)
}

// checkSize refuses a backing device that does not match the peer's. One that replaces a replica's may be larger.
func (d *disk) checkSize(ctx context.Context) error {
	peer := d.peer()
	if peer.Name == "" {
		return d.noAddress()
	}
	o, err := d.ask(ctx, request{})
	if err != nil {
		return &finding{reasonWaitingForPeer, fmt.Sprintf("%s is initialised once %s reports the size of its device: %v.", d.spec.Device, peer.Name, err), ""}
	}
	size, err := filesystem.DeviceSize(d.spec.Device)
	if err == nil && (size < o.Size || size > o.Size && d.goal.Primary != peer.Name) {
		return d.unequalSizes(size, o.Size)
	}
	return err
}

// initialize destroys what the backing device holds.
func (d *disk) initialize(ctx context.Context, blank bool) error {
	d.inst.Log.Info("Initialising a backing device", "device", d.spec.Device)
	d.inspectAfter, d.verifier = time.Time{}, nil
	if !blank {
		if err := d.announceWipe(ctx); err != nil {
			return err
		}
	}
	if err := d.device.Wipe(ctx); err != nil {
		return err
	}

	// The metadata comes last, so that an interrupted attempt is repeated as a whole.
	discards := rand.Text()
	if err := d.marker(discarded).set(discards); err != nil {
		return err
	}
	d.discards = discards
	if err := d.clearMarkers(failed, formatting, verified, interrupted, serial, rolledBack, restored); err != nil {
		return err
	}
	return d.device.CreateMetadata(ctx)
}

// announceWipe lets a later attempt recognise what a wipe leaves, which would otherwise look like another program's data.
// The marker names the content, so it does not apply to data that somebody puts on the device in between.
func (d *disk) announceWipe(ctx context.Context) error {
	fingerprint, err := bounded.Do(ctx, d.spec.Device, blockio.Limit(ctx, inspectLimit), func() (string, error) {
		return drbd.FingerprintAfterWipe(d.spec.Device)
	})
	if err != nil {
		return err
	}
	return d.marker(wiping).set(fingerprint)
}

// keepOrDiscard returns the finding, unless an operator has discarded the data that it is about.
func (d *disk) keepOrDiscard(ctx context.Context, f *finding) error {
	if d.goal.Discard != f.dataID {
		return f
	}
	return d.startOver(ctx)
}

// startOver replaces an attached copy with an empty one.
func (d *disk) startOver(ctx context.Context) error {
	if err := d.checkSize(ctx); err != nil {
		return err
	}
	if err := d.down(ctx); err != nil {
		return err
	}
	if err := d.initialize(ctx, false); err != nil {
		return err
	}
	return d.attachDevice(ctx)
}

func (d *disk) attachDevice(ctx context.Context) error {
	if err := d.marker(wiping).clear(); err != nil {
		return err
	}
	if err := d.recordHistory(ctx); err != nil {
		return err
	}
	return d.device.Attach(ctx)
}
