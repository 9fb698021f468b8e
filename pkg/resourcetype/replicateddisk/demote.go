package replicateddisk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
	"github.com/quorate/quorate/pkg/resourcetype/internal/diskfault"
	"github.com/quorate/quorate/pkg/resourcetype/internal/gate"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
)

// demoteInterval is the pause between two attempts to demote a device that udev or an exiting process has open.
const demoteInterval = 50 * time.Millisecond

// gateLimit is how long a demotion waits for gates. Their writers are gone by then, so little I/O can be pending.
const gateLimit = time.Second

// stallPoll is how often a demotion checks for progress.
const stallPoll = 5 * time.Millisecond

// patience says when a demotion gives up and abandons the device.
type patience struct {
	// shutdown is how long a freeze or the peer may hold up the file system's shutdown.
	shutdown time.Duration
	attempts int
}

var (
	orderly = patience{shutdown: 10 * time.Second, attempts: 6}
	// hurried does not wait for DRBD to notice a lost peer, which takes longer than a node without quorum has.
	hurried = patience{shutdown: 100 * time.Millisecond, attempts: 1}
)

// Terminate shuts the file system down and ends the primary role.
func (t *Type) Terminate(ctx context.Context, inst *resourcetype.Instance) error {
	return t.with(inst, resourcetype.Goal{}, func(d *disk) error { return d.demote(ctx, hurried) })
}

// Demote implements resourcetype.Promotable.
func (t *Type) Demote(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) error {
	return t.with(inst, goal, func(d *disk) error { return d.demote(blockio.AllowPendingTimeout(ctx, inst), orderly) })
}

// StopInstance implements resourcetype.Promotable.
func (t *Type) StopInstance(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) error {
	return t.with(inst, goal, func(d *disk) error {
		before, err := d.ownStatus(ctx)
		if err != nil {
			return err
		}
		if err := d.down(ctx); err != nil {
			return err
		}
		if before.Attached() && !d.hasStamp() {
			if err := d.recordHistory(ctx); err != nil {
				d.inst.Log.Error(err, "Failed to mark a stopped disk; a recent snapshot of it will not be recognised")
			}
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.memories, inst.Resource.UID)
		return d.device.Forget()
	})
}

// ownStatus is the device's status for a stop. If this resource cannot have created a device, it is that of a missing one.
func (d *disk) ownStatus(ctx context.Context) (drbd.Status, error) {
	s, err := d.device.Identify(ctx)
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, drbd.ErrVersion) || errors.Is(err, drbd.ErrMinorInUse) {
		return drbd.Status{}, nil
	}
	return s, err
}

// demote returns once the device takes no writes, and no tool works on it. A tool keeps the device open, so it is killed first. But
// on a frozen device it exits only when the role has ended.
func (d *disk) demote(ctx context.Context, p patience) error {
	d.freeze.observe(false, time.Now())
	jobs := diskfault.Jobs(d.inst)
	limited, cancel := context.WithTimeout(ctx, p.shutdown)
	defer cancel()
	_ = jobs.Kill(limited)
	if err := d.endRole(ctx, p); err != nil {
		return err
	}
	return jobs.Kill(ctx)
}

// endRole returns once the device takes no writes. It abandons a device that is frozen or stays open.
func (d *disk) endRole(ctx context.Context, p patience) error {
	if s, err := d.ownStatus(ctx); err != nil || !s.Primary {
		return err
	}
	if err := d.takeAway(ctx, p.shutdown); err != nil {
		return errors.Join(err, d.abandon(ctx))
	}
	if d.tryDemote(ctx, p.attempts) {
		return nil
	}
	closed := func() bool {
		lingers := d.spec.MountPath != "" && d.place().Lingers()
		stamps := d.spec.ReserveLastMiB && d.stampRunning.Load()

		// ext4 disappears from sysfs before its last writes, and keeps the device open until they end.
		s, err := d.device.Status()
		writesBack := err == nil && waitsForDisk(s)
		return !d.killRawWriters() && !lingers && !stamps && !writesBack
	}
	idle := !d.frozen() && d.await(ctx, hurried.shutdown, waitsForDisk, closed)
	if idle && d.closeGates(ctx) == nil && d.tryDemote(ctx, p.attempts) {
		return nil
	}
	return d.abandon(ctx)
}

// closeGates releases the device from the gates of virtual machines, which hold it even without a writer.
func (d *disk) closeGates(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, gateLimit)
	defer cancel()
	return gate.CloseAbove(ctx, drbd.Major, uint32(d.spec.Minor))
}

func (d *disk) tryDemote(ctx context.Context, attempts int) bool {
	for attempt := range attempts {
		if attempt > 0 {
			time.Sleep(demoteInterval)
		}
		if s, err := d.device.Status(); err != nil || s.Frozen || !s.Attached() {
			return false
		}
		if d.device.Demote(ctx) == nil {
			return true
		}
	}
	return false
}

// waitsForDisk is no reason to abandon a device, because that would have to wait for the backing device too.
func waitsForDisk(s drbd.Status) bool { return s.ApplicationPending && s.LocalPending && !s.Frozen }

// flows reports whether neither a freeze nor the peer holds I/O up. DRBD also accepts none during a handshake.
func flows(s drbd.Status) bool {
	settled := s.Mirrored() || s.StandAlone() || s.Listening()
	idle := settled && !s.ApplicationPending && !s.Frozen
	return idle || waitsForDisk(s)
}

// await reports whether done has become true. It gives up once the device has not been working for the limit.
func (d *disk) await(ctx context.Context, limit time.Duration, working func(drbd.Status) bool, done func() bool) bool {
	works := func() bool {
		s, err := d.device.Status()
		return err == nil && working(s)
	}
	return awaitUnlessStalled(ctx, limit, works, done)
}

// awaitUnlessStalled polls done, which can take longer than the limit: a search for writers reads all open files of the
// host. So a stall begins when it is first seen, and only a poll that begins after the limit can end the wait.
func awaitUnlessStalled(ctx context.Context, limit time.Duration, works, done func() bool) bool {
	var stalledSince time.Time
	for {
		switch {
		case works():
			stalledSince = time.Time{}
		case stalledSince.IsZero():
			stalledSince = time.Now()
		}
		lastPoll := !stalledSince.IsZero() && time.Since(stalledSince) >= limit
		if done() {
			return true
		}
		if lastPoll || tick.Sleep(ctx, stallPoll) != nil {
			return false
		}
	}
}

// takeAway shuts the file system down and detaches it. That needs I/O to finish, so it abandons a device that stalls. The shutdown
// comes first: DRBD completes the writes that it has already stored locally, and the file system must not report them as durable.
func (d *disk) takeAway(ctx context.Context, limit time.Duration) error {
	if d.spec.MountPath == "" {
		return nil
	}
	done := make(chan error, 1)
	go func() { done <- d.place().TakeAway(ctx) }()
	if d.await(ctx, limit, flows, func() bool { return len(done) > 0 }) {
		return <-done
	}
	if err := d.abandon(ctx); err != nil {
		return err
	}
	return <-done
}

// abandon fails the device's I/O. If a writer could see an unreplicated write succeed, it leaves the device frozen and
// returns an error instead. The agent or the guardian then resets the host, as after any failed stop.
func (d *disk) abandon(ctx context.Context) error {
	d.link.Lock()
	defer d.link.Unlock()
	unstoppable := d.place().KernelWriters()
	d.killRawWriters()
	if len(unstoppable) > 0 { // a working peer avoids the reset
		if err := d.device.AwaitPeer(ctx); err != nil {
			return err
		}
	}
	return d.device.Abandon(ctx, func() error {
		if len(unstoppable) > 0 {
			return fmt.Errorf("%s stays frozen, because it holds writes that the replica lacks and Quorate cannot stop %s",
				d.device.Path(), strings.Join(unstoppable, " or "))
		}
		killed, err := d.place().SilenceWriters(ctx)
		d.logKilled(killed)
		return err
	})
}

// killRawWriters reports whether it has found any.
func (d *disk) killRawWriters() bool {
	killed := d.place().KillRawWriters()
	d.logKilled(killed)
	return len(killed) > 0
}

// logKilled logs each process once, although a blocked one is found again until it has exited.
func (d *disk) logKilled(pids []int) {
	pids = slices.DeleteFunc(slices.Clone(pids), func(pid int) bool { return slices.Contains(d.killed, pid) })
	if len(pids) > 0 {
		d.killed = append(d.killed, pids...)
		d.inst.Log.Info("Killed the processes that write to the raw device", "device", d.device.Path(), "pids", pids)
	}
}

// down removes the device from the kernel, and evicts the holders of its file system if the spec allows that.
func (d *disk) down(ctx context.Context) error {
	if s, err := d.ownStatus(ctx); err != nil || !s.Exists {
		return err
	}
	if err := d.demote(ctx, orderly); err != nil {
		return err
	}
	if err := d.closeGates(ctx); err != nil {
		return err
	}
	err := d.device.Down(ctx)
	if err != nil && d.spec.MountHolders != v1alpha1.MountHoldersReport {
		if steps := d.place().Evict(ctx); len(steps) > 0 {
			d.inst.Log.Info("Evicted the holders of a busy file system", "disk", d.spec.Device, "mountPath", d.spec.MountPath, "steps", steps)
			err = d.device.Down(ctx)
		}
	}
	if err != nil {
		return d.place().Kept(fmt.Errorf("stopping %s: %w", d.device.Path(), err))
	}
	return nil
}
