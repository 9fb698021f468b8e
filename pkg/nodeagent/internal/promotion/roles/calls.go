package roles

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	defaultInterval = time.Second
	// changeInterval is the longest pause between two calls of Reconcile while a promotion or a replica waits for their result.
	changeInterval = 100 * time.Millisecond
	// maxBackoff is the longest pause after repeated failures of an unpromoted instance.
	maxBackoff = 8 * time.Second
)

// Method is a method of resourcetype.Promotable.
type Method string

// Methods.
const (
	CallReconcile Method = "Reconcile"
	CallPromote   Method = "Promote"
	CallDemote    Method = "Demote"
	CallStop      Method = "StopInstance"
)

// Goal is the part of a resourcetype.Goal that the machine decides.
type Goal struct {
	Primary                             string
	Required                            []string
	Promoted, Create, Forced, MayRewind bool
	ApplyRestore, Restored              bool
}

func (g *Goal) equal(o *Goal) bool {
	return g.Primary == o.Primary && slices.Equal(g.Required, o.Required) && g.Promoted == o.Promoted && g.Create == o.Create && g.MayRewind == o.MayRewind
}

// Call is one call of the resource's type.
type Call struct {
	Method Method
	Goal   Goal
}

// calls sequences the calls of the type: one at a time.
type calls struct {
	running *Call
	// stale is true if the running call began before the last refresh, and cancelled once the caller was told to cancel it.
	stale, cancelled bool
	// last is the goal of the last Reconcile, and due is when to repeat it.
	last     Goal
	due      time.Duration
	woken    bool
	failures int
	stopped  bool

	// state and err are the result of the last Reconcile. fresh is true if it began after the last refresh.
	state    resourcetype.InstanceState
	err      error
	fresh    bool
	progress string
	// restarting is true from the forced stop of a primary until a Reconcile has looked at it.
	restarting bool
}

// refresh asks for a Reconcile that begins from now on.
func (c *calls) refresh() { c.fresh, c.stale, c.woken = false, true, true }

// forget discards what is known about an instance that may be killed.
func (c *calls) forget() {
	c.state.Role, c.state.Ready, c.state.Replicas = v1alpha1.RoleStopped, false, nil
	c.refresh()
}

// Wake asks for an early Reconcile.
func (m *Machine) Wake() { m.calls.woken = true }

// Progress takes a report of the running call. An instance that needs a long Reconcile is not fit meanwhile.
func (m *Machine) Progress(message string) {
	if c := &m.calls; c.running != nil {
		c.progress = message
		if m.requested() {
			m.request.waiting = message
		}
	}
}

// Goal returns what the instance should be now.
func (m *Machine) Goal() Goal {
	r := m.record()
	g := Goal{Promoted: m.phase >= promoting, MayRewind: r.mayRewind(m.self), Restored: r.restoredWithout(m.self)}
	switch {
	case g.Promoted && m.own != nil:
		g.Required, g.Create, g.Forced = m.required(), m.creating(), m.request.forced
		g.ApplyRestore = m.request.restores
	case m.maybePromoted && enforced(ruleUnwind):
		// The instance may be writable, so nothing may release the writes that wait for a replica.
		g.Required = without(m.config.Peers, m.self)
		if r != nil {
			g.Required = without(with(g.Required, slices.Concat(r.InSync, r.Releasing)...), m.self)
		}
	}
	// A record that no primary has confirmed in this generation may name a node that has since been overruled (O43).
	confirmed := m.own != nil || m.store.Replica().Synced == m.cluster.Self
	if r != nil && m.cluster.Up(r.Primary) && confirmed && (r.keptBy(m.self) || !enforced(ruleFollow)) {
		g.Primary = r.Primary
	}
	if m.phase == claiming && g.Primary != m.self {
		g.Primary = "" // the former owner has stopped, and waiting for its answer would delay a switchover
	}
	return g
}

// creating reports whether a successor might still create the data again, so that no client may write yet (O42).
func (m *Machine) creating() bool {
	return m.phase == promoting && !m.own.Created || m.phase == confirming && enforced(ruleClosed)
}

// method returns the call that the phase needs, or "" for none.
func (m *Machine) method() Method {
	switch {
	case m.phase == held:
		return ""
	case m.phase == promoting:
		return CallPromote
	case m.phase == demoting:
		return CallDemote
	case m.phase != unpromoted || m.config.Run && !m.config.Frozen || m.config.Frozen && !m.calls.stopped:
		return CallReconcile
	case m.calls.stopped:
		return ""
	}
	return CallStop
}

// Next returns the call to start now. Otherwise it returns how long the caller may sleep, or 0 for no limit.
func (m *Machine) Next() (call *Call, wait time.Duration) {
	c := &m.calls
	call = &Call{Method: m.method(), Goal: m.Goal()}
	if c.running != nil || call.Method == "" {
		return nil, 0
	}
	repeats := call.Method == CallStop || call.Method == CallReconcile && call.Goal.equal(&c.last)
	if repeats && !c.woken && m.now < c.due {
		return nil, c.due - m.now
	}
	c.running, c.stale, c.cancelled, c.woken, c.last = call, false, false, false, call.Goal
	c.stopped = false
	m.maybePromoted = m.maybePromoted || call.Method == CallPromote
	return call, 0
}

// Outdated reports, once, that the running call should be cancelled.
func (m *Machine) Outdated() bool {
	c := &m.calls
	if c.running == nil || c.cancelled || c.running.Method == CallStop {
		return false
	}
	if m.phase == held && !m.maybePromoted {
		return false // no forced stop touches this instance
	}
	c.cancelled = m.method() != c.running.Method || c.running.Method == CallReconcile && !c.running.Goal.Promoted && m.Goal().Primary != c.running.Goal.Primary
	return c.cancelled
}

// NeverStarted says that nothing has started the instance since the host booted, so that it needs no stop.
func (m *Machine) NeverStarted() { m.calls.stopped = m.phase == unpromoted }

// Stopped reports whether StopInstance has succeeded, and nothing has been called since.
func (m *Machine) Stopped() bool { return m.calls.stopped }

// Done takes the result of the running call. state counts only for Reconcile.
func (m *Machine) Done(now time.Duration, state *resourcetype.InstanceState, err error) {
	c := &m.calls
	call := c.running
	m.now, c.running, c.progress = now, nil, ""
	switch {
	case c.cancelled:
		c.woken = true
	case call.Method == CallReconcile:
		m.reconciled(call, state, err)
	case call.Method == CallStop:
		c.err, c.stopped, c.due = err, err == nil, now+maxBackoff
		c.forget()
		c.woken = err == nil
	case call.Method == CallPromote && m.phase == promoting:
		m.promoteEnded(err)
	case call.Method == CallDemote && m.phase == demoting:
		m.demoteEnded(err)
	}
}

func (m *Machine) reconciled(call *Call, state *resourcetype.InstanceState, err error) {
	c := &m.calls
	c.state, c.err, c.fresh = *state, err, !c.stale
	m.store.SetEmpty(state.Empty)
	c.restarting = c.restarting && !c.fresh
	if c.failures++; err == nil {
		c.failures = 0
	}
	switch {
	case !c.fresh:
	case call.Goal.Promoted && m.phase == promoted:
		m.observeReplicas(call.Goal.Required)
	case !call.Goal.Promoted && err == nil && state.Role != v1alpha1.RolePrimary:
		m.maybePromoted = false
	}
	pause := cmp.Or(state.Again, defaultInterval)
	switch {
	case err != nil && m.phase == unpromoted:
		pause = min(defaultInterval/2<<min(c.failures-1, 4), maxBackoff)
	case m.requested() || len(m.set.lagging) > 0 && m.phase == promoted:
		pause = min(pause, changeInterval)
	}
	c.due = m.now + pause
}
