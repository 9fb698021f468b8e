package cluster

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/watchdog"
)

const (
	// watchdogError is the share of its timeout by which a device may fire early or late.
	watchdogError = 0.03
	// lastMoment is how long before the end of what is allowed the guardian feeds for the last time.
	lastMoment = 10 * time.Millisecond
)

// feedWatchdog is the guardian's feeder. The device resets the host when feeding stops, whether anything still runs or not.
func (n *node) feedWatchdog() {
	timeout, now := n.c.watchdogTimeout, n.now()
	step := timeout / 4
	left := n.mayFeedFor(now)
	if left > 0 {
		spread := time.Duration(watchdogError * float64(timeout))
		n.resetAt = n.c.Now() + n.c.Between(timeout-spread, timeout+spread)
	}
	if left -= lastMoment; left > 0 && left < step {
		step = left
	}
	n.later(step, n.feedWatchdog)
}

// mayFeedFor is how much longer the guardian may feed the device.
func (n *node) mayFeedFor(now time.Duration) time.Duration {
	burnt := n.lock.Burns(n.lease.Generation)
	if !n.lease.Active || burnt && !slices.ContainsFunc(n.all(), func(i *instance) bool { return i.life <= n.lock.Generation }) {
		return n.c.watchdogTimeout
	}
	return watchdog.LastFeed(n.lease.StopBegins(), n.deadline(), n.c.watchdogTimeout) - now
}

// runWatchdog is the device, which also runs while the host is stalled.
func (n *node) runWatchdog(boot int) {
	switch {
	case n.boot != boot || !n.up:
	case n.c.Now() < n.resetAt:
		// A later feed may draw an earlier time.
		n.c.After(min(n.resetAt-n.c.Now(), n.c.watchdogTimeout*3/4), func() { n.runWatchdog(boot) })
	default:
		n.reset("watchdog")
	}
}

// resetHost is what the agent calls when resources miss their stop deadline. It needs the SysRq trigger.
func (n *node) resetHost([]monitor.Leftover) {
	if n.c.sysRq {
		n.later(n.c.Between(0, time.Millisecond), func() { n.reset("sysrq") })
	}
}

func (n *node) reset(by string) {
	n.c.Trace("node %d %s resets the host", n.id, by)
	n.c.count(by, 1)
	n.host.PowerOff()
	n.c.powerOnLater(n, time.Second)
}
