package monitor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	// pausedAfter is how long a disk may take to answer before it counts as paused (O27).
	pausedAfter = 2 * time.Second
	// suspectAfter replaces pausedAfter when an application on the disk has just failed, because its timeouts may be short.
	suspectAfter = 500 * time.Millisecond
	// pausedInterval is the time between the checks of a paused disk.
	pausedInterval = time.Second
)

// unresponsive reports whether an error means that the disk gave no answer. An I/O error or a lost reservation is an answer.
func unresponsive(err error) bool {
	return !lost(err) && (errors.Is(err, reservation.ErrPath) || errors.Is(err, bounded.ErrHung))
}

// awaitDisk runs a disk's health check, and repeats it until the disk answers or ctx ends. The machine hears when the pause
// begins and ends, and applies the timeout. Only the thorough check ends a pause, because only it does I/O.
func (c *checker) awaitDisk(ctx context.Context, check func(context.Context, *resourcetype.Instance) error) error {
	if c.group.isPaused(c.uid) {
		check = c.typ.IsAlive
	}
	for delay := time.Duration(0); ; delay = pausedInterval {
		err := c.runDiskCheck(ctx, check)
		if err == nil {
			c.group.resume(c.uid, c.serial)
		}
		if ctx.Err() != nil || !unresponsive(err) {
			return err
		}
		c.group.pause(c.uid, c.serial, err.Error())
		check = c.typ.IsAlive
		if tick.Sleep(ctx, delay) != nil {
			return ctx.Err()
		}
	}
}

func (c *checker) runDiskCheck(ctx context.Context, check func(context.Context, *resourcetype.Instance) error) error {
	defer c.group.pauseAfter(pausedAfter, c.uid, c.serial)()
	select {
	case err := <-c.start(ctx, check):
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pauseIfSlow reports a pause if a disk's Reserve or Adopt takes long. The caller calls stop when the op has returned.
func (g *group) pauseIfSlow(t resourcetype.Type, a lifecycle.Action) (stop func() bool) {
	if _, disk := t.(resourcetype.Reserver); !disk || a.Op != lifecycle.OpReserve && a.Op != lifecycle.OpAdopt {
		return func() bool { return false }
	}
	return g.pauseAfter(pausedAfter, a.UID, a.Serial)
}

// pauseAfter reports a pause after the delay, unless stop is called first.
func (g *group) pauseAfter(delay time.Duration, uid string, serial uint64) (stop func() bool) {
	return time.AfterFunc(delay, func() { g.pause(uid, serial, fmt.Sprintf("no answer within %s", delay)) }).Stop
}

func (g *group) isPaused(uid string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.machine.IsPaused(uid)
}

func (g *group) pause(uid string, serial uint64, message string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.machine.IsPaused(uid) {
		return
	}
	g.step(lifecycle.Paused{UID: uid, Serial: serial, Message: message})
	if g.machine.IsPaused(uid) {
		g.monitor.opts.Log.Info("Disk does not respond; waiting for it", "group", g.id.String(), "resource", g.name(uid), "message", message)
	}
}

func (g *group) resume(uid string, serial uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.machine.IsPaused(uid) {
		g.monitor.opts.Log.Info("Disk responds again", "group", g.id.String(), "resource", g.name(uid))
		g.step(lifecycle.Resumed{UID: uid, Serial: serial})
	}
}
