package lifecycle

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

const (
	// maxBackoff is the longest interval between attempts while a precondition is missing. Such an attempt is cheap, and it
	// is how the owner notices that the cause is gone without a manager. An image pull loads a registry, so it waits longer.
	maxBackoff      = 4 * time.Second
	maxImageBackoff = 30 * time.Second
	// stableAfter is how long a resource must stay online for its next missing precondition to count as a new incident.
	stableAfter = 2 * time.Minute
	// startUnderWay is how long a start must last before its progress shows that its precondition is met.
	startUnderWay = 2 * time.Second
)

// precondition returns the missing precondition behind the failure, or "". A disk that hangs counts as unavailable storage.
func (f failure) precondition(kind Kind) model.Precondition {
	if kind == KindDisk && (f.reason == ReasonPendingTimeout || f.reason == ReasonDeadlocked) {
		return model.PreconditionStorage
	}
	return f.unmet
}

// failUnmet handles a failure caused by a missing precondition. The resource gets as many quick retries as its restart
// threshold, without spending restarts. Then it asks for a failover, and keeps retrying until the group is withdrawn.
func (m *Machine) failUnmet(r *resource, f failure) {
	if r.Retrying {
		r.Retrying = false // the cause has changed
		m.clearFailover(r)
	}
	if m.wasStable(r) {
		r.UnmetCount = 0
	}
	r.UnmetCount++
	if f.unmet == model.PreconditionStorage {
		r.Reserved = 0 // the disk may return under another device name, or without its reservation
	}
	policy := r.spec.Timing.Restart
	if r.UnmetCount <= policy.Threshold {
		r.RestartAt = max(m.now, r.LastStart+min(policy.Delay, maxBackoff))
		return
	}
	if r.Unmet != f.unmet {
		m.clearUnmet(r)
	}
	r.Unmet, r.RestartAt = f.unmet, m.now+backoff(f.unmet, r.UnmetCount-policy.Threshold)
	if r.spec.Timing.RetryPeriod <= 0 {
		r.Failed, r.FailedAt = true, m.now
	}
	staysInPlace := r.neverOnline() && m.serves()
	if policy.Policy == RestartAlways && !staysInPlace {
		m.requestFailover(FailoverWanted{
			Resource: r.spec.Name, Epoch: m.epoch(), At: m.now, Network: f.network, Unmet: f.unmet,
			Message: string(f.unmet) + ": " + f.message,
		})
	}
}

// backoff is the delay before the given retry, counted from 1.
func backoff(unmet model.Precondition, retry int) time.Duration {
	limit := maxBackoff
	if unmet == model.PreconditionImage {
		limit = maxImageBackoff
	}
	const maxDoublings = 5
	return min(time.Second<<min(retry-1, maxDoublings), limit)
}

// clearUnmet ends the resource's wait for a precondition and withdraws its failover request.
func (m *Machine) clearUnmet(r *resource) {
	if r.Unmet != "" {
		r.Unmet = ""
		m.clearFailover(r)
	}
}

// providerUnmet reports whether the resource has lost a direct or indirect dependency to a missing precondition.
func (m *Machine) providerUnmet(r *resource) bool {
	return slices.ContainsFunc(r.spec.DependsOn, func(d Dependency) bool {
		return len(d.AnyOf) > 0 && !slices.ContainsFunc(d.AnyOf, func(name string) bool {
			o := m.named(name)
			lost := o != nil && (o.doomed && o.UnmetCount > 0 || m.providerUnmet(o))
			return !lost
		})
	})
}
