package drbd

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/tick"
)

const drainPoll = 5 * time.Millisecond

// AwaitPeer holds new I/O back until the peer has confirmed the writes in flight or is lost. Abandon must follow.
func (d Device) AwaitPeer(ctx context.Context) error {
	if d.aloneAllowed() {
		return nil
	}
	_, err := d.suspendUntil(ctx, "the peer", func(s Status) bool { return !s.PeerPending || !s.Connected() })
	return err
}

// Abandon makes all further I/O fail, even while the device is open or frozen. It leaves the backing device as a power
// cut would. The device must go down before it is used again.
//
// DRBD reports the writes that it has stored locally as successful (drbd_req_complete). If a required peer lacks any,
// Abandon first calls silence, and leaves the device frozen if that fails.
func (d Device) Abandon(ctx context.Context, silence func() error) error {
	if err := d.Disconnect(ctx); err != nil {
		return err
	}
	// DRBD takes a primary's last disk only by force. That aborts the local requests in flight, and the kernel panics
	// if one of them succeeds later (drbd_request_endio). A suspended device starts no request, so after this wait
	// there is none to abort. A slow disk cannot be told from a dead one, so no timeout skips the wait.
	s, err := d.suspendUntil(ctx, d.Backing, func(s Status) bool { return !s.Attached() || s.Frozen && !s.LocalPending })
	if err == nil && s.PeerPending && !d.aloneAllowed() {
		err = silence()
	}
	if err == nil && s.Attached() {
		err = d.setup(ctx, "detach", "--force")
	}
	if err == nil && s.Frozen {
		err = d.Resume(ctx)
	}
	return err
}

// suspendUntil also suspends a frozen device, because the fence-peer handler may end that freeze at any time.
func (d Device) suspendUntil(ctx context.Context, awaited string, done func(Status) bool) (Status, error) {
	s, err := d.Status()
	if err != nil || !s.Attached() {
		return s, err
	}
	if err := d.setup(ctx, "suspend-io"); err != nil {
		return s, err
	}
	ctx, cancel := context.WithTimeout(ctx, commandLimit)
	defer cancel()
	for {
		if s, err = d.Status(); err != nil || done(s) {
			return s, err
		}
		if err := tick.Sleep(ctx, drainPoll); err != nil {
			return s, fmt.Errorf("waiting for %s to complete the I/O of %s: %w", awaited, d.Path(), err)
		}
	}
}
