package replicateddisk

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
)

// maxSerialGap tells an earlier serial number from the random one of new metadata.
const maxSerialGap = 1 << 32

// recordHistory notes how the last use of a detached device has ended. Attaching it erases that evidence.
func (d *disk) recordHistory(ctx context.Context) error {
	_, err := bounded.Do(ctx, d.spec.Device, blockio.Limit(ctx, inspectLimit), func() (none struct{}, err error) {
		last, err := drbd.ReadSuperblock(d.spec.Device)
		if err == nil && (last.Connected || last.Primary) {
			err = d.requireVerification(time.Now()) // a snapshot of a device in use looks like a crash
		}
		if err == nil && last.Connected && !last.Primary {
			err = d.marker(interrupted).set("")
		}
		if err == nil && !d.hasStamp() {
			err = d.advanceSerial(last.Serial)
		}
		return none, err
	})
	return err
}

func (d *disk) hasStamp() bool { return d.spec.MountPath != "" && !d.place().ReadOnly }

// advanceSerial makes every earlier state of a device without a stamp recognisable. It writes the device before the
// marker, so a crash never leaves an undamaged device behind its marker.
func (d *disk) advanceSerial(found uint64) error {
	text, err := d.marker(serial).text()
	if err != nil {
		return err
	}
	expected, err := strconv.ParseUint(text, 10, 64)
	wentBack := err == nil && found != expected && expected-found < maxSerialGap
	if wentBack {
		if err := d.marker(rolledBack).set(""); err != nil {
			return err
		}
		found = expected
	}
	if err := drbd.WriteSerial(d.spec.Device, found+1); err != nil {
		return err
	}
	return d.marker(serial).set(strconv.FormatUint(found+1, 10))
}

// mayHaveMissedWrites reports whether the copy was a connected replica when its host or disk failed, and has not met
// its peer since. DRBD completes a write that the replica's disk has refused (NEG_ACKED) before the cluster can record
// that. If the replica then loses power, it cannot tell this from a plain power cut.
func (c localCopy) mayHaveMissedWrites() bool { return c.Disk == drbd.Consistent && c.interrupted }

// defersToPeer reports whether such a copy must leave the promotion to its peer. Once the peer has answered that its
// own copy is no better, waiting would protect nothing.
func (d *disk) defersToPeer(ctx context.Context, c localCopy) bool {
	if !c.mayHaveMissedWrites() {
		return false
	}
	o, err := d.ask(ctx, request{Examine: true})
	return err != nil || o.Starting || o.Complete
}

// acceptHistory makes a promoted copy the reference, whatever has happened to it.
func (d *disk) acceptHistory() error {
	wentBack, err := d.marker(rolledBack).isSet()
	if err != nil {
		return err
	}
	if wentBack {
		if err := d.marker(restored).set(""); err != nil {
			return err
		}
	}
	return d.clearMarkers(rolledBack, interrupted, formatting, failed)
}

func (d *disk) clearMarkers(names ...string) (err error) {
	for _, name := range names {
		err = errors.Join(err, d.marker(name).clear())
	}
	return err
}
