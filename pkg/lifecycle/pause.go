package lifecycle

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

const (
	// defaultPauseTimeout is as long as Linux waits for an ALUA transition.
	defaultPauseTimeout = time.Minute
	// pauseRetry is the interval between attempts to reserve or mount a paused disk.
	pauseRetry = time.Second
	// pauseRecovery is how long an application may take to catch up after a pause.
	pauseRecovery = 10 * time.Second
	// maxExcused limits how many failed health checks in a row are attributed to pauses. A disk that is always slow would
	// otherwise hide a failed application for ever.
	maxExcused = 3
)

// Paused says that a disk does not respond, or that its reservation cannot be determined. The serial is that of its OpWatch,
// or of an OpReserve or OpAdopt that is still running.
type Paused struct {
	UID     string
	Serial  uint64
	Message string
}

// Resumed says that a paused disk has passed a health check. The serial is that of its OpWatch.
type Resumed struct {
	UID    string
	Serial uint64
}

func (Paused) input()  {}
func (Resumed) input() {}

// pauseTimeout returns the timeout in force. An operator who has lowered deadlockTimeout expects a failover by then.
func (t Timing) pauseTimeout() time.Duration {
	if t.Pause > 0 {
		return t.Pause
	}
	return min(defaultPauseTimeout, t.Deadlock)
}

// paused reports whether the disk is unresponsive. A mount that is retried has its own timeout, since it may include a long
// file system check.
func (r *resource) paused() bool { return r.PausedSince != 0 && r.Phase != PhaseOnlining }

// pauseEnds is when the disk's pause times out.
func (r *resource) pauseEnds() time.Duration { return r.PausedSince + r.spec.Timing.pauseTimeout() }

// unreachable reports whether the disk's pause has timed out.
func (m *Machine) unreachable(r *resource) bool { return r.paused() && m.now >= r.pauseEnds() }

// usesDisk reports whether the resource depends, directly or not, on a disk that matches.
func (m *Machine) usesDisk(r *resource, match func(*resource) bool) bool {
	if !slices.ContainsFunc(m.resources, match) {
		return false
	}
	return slices.ContainsFunc(r.spec.DependsOn, func(d Dependency) bool {
		return slices.ContainsFunc(d.AnyOf, func(name string) bool {
			o := m.named(name)
			return o != nil && (match(o) || m.usesDisk(o, match))
		})
	})
}

// onPausedDisk reports whether the resource depends on a paused disk.
func (m *Machine) onPausedDisk(r *resource) bool { return m.usesDisk(r, (*resource).paused) }

// recovering reports whether the resource depends on a disk that is paused, was a moment ago, or has yet to answer a new agent.
func (m *Machine) recovering(r *resource) bool {
	return m.usesDisk(r, func(disk *resource) bool {
		return disk.paused() || m.now < disk.recoveredAt || disk.spec.Kind == KindDisk && disk.Phase == PhaseAdopting
	})
}

// waitsForStorage reports whether the timeout of the resource's op is suspended.
func (m *Machine) waitsForStorage(r *resource) bool {
	return m.running() && (r.paused() || m.onPausedDisk(r))
}

// onPaused starts a pause, unless the report comes from checks or an op that have ended.
func (m *Machine) onPaused(in Paused) {
	r := m.find(in.UID)
	if r == nil || r.spec.Kind != KindDisk || in.Serial == 0 {
		return
	}
	if r.watch == in.Serial || r.op != nil && r.op.serial == in.Serial {
		m.pause(r, in.Message)
	}
}

func (m *Machine) onResumed(in Resumed) {
	if r := m.find(in.UID); r != nil && r.watch != 0 && r.watch == in.Serial {
		m.endPause(r)
	}
}

func (m *Machine) pause(r *resource, message string) {
	if r.PausedSince == 0 {
		r.PausedSince, r.PauseMessage = m.now, message
	}
}

// endPause withdraws the disk's failover request, and restarts the timeouts that were suspended.
func (m *Machine) endPause(r *resource) {
	if r.PausedSince == 0 {
		return
	}
	for _, o := range m.resources {
		if o.op != nil && m.waitsForStorage(o) {
			o.op.progress = m.now
		}
	}
	if r.Unmet == "" && !r.Failed {
		m.clearFailover(r)
	}
	r.PausedSince, r.PauseMessage, r.recoveredAt = 0, "", m.now+pauseRecovery
}

// waitOut handles the result of an op that a storage pause has kept from succeeding (O27). It reports false if the result needs
// the usual handling.
func (m *Machine) waitOut(r *resource, f *flight, in Result) bool {
	if r.spec.Kind != KindDisk {
		return m.adoptLater(r, f, in)
	}
	inUse := r.OnlineSince != 0
	switch {
	case f.op == OpOffline, f.op == OpTerminate:
		return false
	case !in.Paused:
		if r.watch == 0 { // otherwise the health checks decide: reservation commands may work while I/O hangs
			m.endPause(r)
		}
		return false
	case inUse && f.op == OpAdopt:
		r.Phase = PhaseOnline // the mount is intact, and the health checks verify the reservation
	case inUse:
		// The disk may carry either key. Repeating the change is safe: it never registers without the old key (O17).
		r.retryAt = m.now + pauseRetry
	case f.cancelled, r.UnmetCount > 0, r.PausedSince != 0 && m.now >= r.pauseEnds():
		m.endPause(r)
		return false
	case f.op == OpReserve:
		r.Phase, r.RestartAt = PhaseIdle, m.now+pauseRetry
	default:
		r.Phase, r.doomed, r.RestartAt = PhaseDirty, true, m.now+pauseRetry
	}
	m.pause(r, in.Err)
	return true
}

// adoptLater repeats, after the pause, the adoption of a resource whose check has failed on a paused disk.
func (m *Machine) adoptLater(r *resource, f *flight, in Result) bool {
	return f.op == OpAdopt && in.Err != "" && !f.cancelled && m.running() && r.OnlineSince != 0 && m.excuse(r)
}

// excuseCheck reports whether a failed health check is attributed to a storage pause. The checks then start again when the
// resource has had time to recover. A process that has exited is not excused: it needs a restart.
func (m *Machine) excuseCheck(r *resource, reason Reason) bool {
	if reason != ReasonHealthCheckFailed && reason != ReasonDeadlocked || r.spec.Kind != KindProcess {
		return false
	}
	if reason == ReasonHealthCheckFailed && m.now-r.watchedAt > 2*r.spec.Timing.IsAlive {
		r.excused = 0 // a check has passed since
	}
	return m.excuse(r)
}

func (m *Machine) excuse(r *resource) bool {
	if !m.recovering(r) || r.excused >= maxExcused {
		return false
	}
	r.excused++
	r.checksSuspended = true
	return true
}

// suspended reports whether the resource's health checks, or its adoption, wait for the end of a pause.
func (m *Machine) suspended(r *resource) bool {
	r.checksSuspended = r.checksSuspended && m.running() && m.recovering(r)
	return r.checksSuspended
}

// checkPause asks for a failover when a pause has timed out. The resources keep running: policy moves the group only to a node
// that reaches the disk, and without one the best course is to wait (O28).
func (m *Machine) checkPause(r *resource) {
	if !r.inSpec || !r.spec.Online {
		m.endPause(r)
	}
	m.at(r.recoveredAt)
	if r.PausedSince == 0 {
		return
	}
	m.at(r.pauseEnds())
	if m.running() && m.unreachable(r) && r.spec.Timing.Restart.Policy == RestartAlways {
		m.requestFailover(FailoverWanted{
			Resource: r.spec.Name, Epoch: m.epoch(), At: m.now, Unmet: model.PreconditionStorage,
			Message: string(model.PreconditionStorage) + ": " + m.pauseMessage(r),
		})
	}
}

// pauseReason is the reason that the status shows for a paused disk.
func (m *Machine) pauseReason(r *resource) Reason {
	if m.unreachable(r) {
		return Reason(model.PreconditionStorage)
	}
	return ReasonStoragePaused
}

func (m *Machine) pauseMessage(r *resource) string {
	if m.unreachable(r) {
		return fmt.Sprintf("the disk has not responded for more than %s: %s", r.spec.Timing.pauseTimeout(), r.PauseMessage)
	}
	return fmt.Sprintf("waiting up to %s for the disk to respond: %s", r.spec.Timing.pauseTimeout(), r.PauseMessage)
}

// IsPaused reports whether the resource is a disk that does not respond.
func (m *Machine) IsPaused(uid string) bool {
	r := m.find(uid)
	return r != nil && r.paused()
}

// IsExcused reports whether the resource's last failed check was attributed to a pause of its disk.
func (m *Machine) IsExcused(uid string) bool {
	r := m.find(uid)
	return r != nil && r.checksSuspended
}
