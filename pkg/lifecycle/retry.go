package lifecycle

import "time"

const (
	// firstRetry is long enough for a failover to be decided before the resource is retried in place.
	firstRetry = 5 * time.Second
	// MaxRetryDelay is the longest wait between two retries of a failed resource that has no retry period of its own.
	MaxRetryDelay = time.Minute
)

// RetryDelay returns how long a failed resource waits after the given number of retries. It is 0 if the resource is not retried.
func (t Timing) RetryDelay(retries int) time.Duration {
	const maxDoublings = 4
	switch {
	case t.Restart.Policy == RestartNever:
		return 0
	case t.BackOff:
		return min(firstRetry<<min(retries, maxDoublings), MaxRetryDelay)
	}
	return max(t.RetryPeriod, 0)
}

// retryDue returns when a failed resource is retried, or false if it is not.
func (r *resource) retryDue() (time.Duration, bool) {
	delay := r.spec.Timing.RetryDelay(r.Retries)
	return r.FailedAt + delay, r.Failed && delay > 0
}

// retryFailed starts a failed resource again (A16). After a retry period, it gets all its restarts back. With a back-off, it gets
// one attempt, and its failover request stays open until that succeeds.
func (m *Machine) retryFailed(r *resource) {
	due, retried := r.retryDue()
	if !retried || m.now < due {
		return
	}
	if !r.spec.Timing.BackOff {
		m.forgetFailures(r)
		return
	}
	r.Failed = false
	r.Retrying = true
	r.Retries++
}

// forgetFailures gives the resource a fresh start, and withdraws its failover request.
func (m *Machine) forgetFailures(r *resource) {
	r.resetFailures()
	m.clearFailover(r)
}

func (r *resource) resetFailures() {
	r.Failed, r.Retrying = false, false
	r.FailedAt, r.RestartAt = 0, 0
	r.Restarts, r.Retries = nil, 0
	r.RestartCause = ""
	r.Unmet, r.UnmetCount = "", 0
}

// retryEdited ends the wait of a failed resource whose spec has changed: the edit may have repaired it.
func (m *Machine) retryEdited(r *resource) {
	if r.Failed || r.Retrying || r.Unmet != "" {
		m.forgetFailures(r)
	}
}

// wasStable reports whether the resource had been online for long enough that its failure is a new incident.
func (m *Machine) wasStable(r *resource) bool {
	return r.OnlineSince != 0 && m.now-r.OnlineSince >= stableAfter
}
