package alerts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/receiver"
)

const (
	// gather collects the consequences of a failure into one message.
	gather = 3 * time.Second
	// spacing is the shortest time between two messages, unless the second is urgent.
	spacing = 30 * time.Second
	// recoveryDelay is how long a problem must be gone, and eventSpacing the time between two events of a kind. Both
	// grow to maxDamping for what keeps coming back.
	recoveryDelay = 10 * time.Second
	eventSpacing  = time.Minute
	maxDamping    = time.Hour
	eventLifetime = 2 * maxDamping
	reminder      = 24 * time.Hour
)

// delays are how long a problem must last before it causes a message.
var delays = map[problem.Urgency]time.Duration{
	problem.Urgent: gather, problem.Normal: 10 * time.Second, problem.Transient: time.Minute,
	problem.Planned: 30 * time.Minute,
}

var severities = []problem.Severity{problem.Error, problem.Warning, problem.Notice}

func damped(delay time.Duration, repeats int) time.Duration {
	const tolerated = 2
	return min(delay<<(2*min(max(0, repeats-tolerated), 8)), maxDamping)
}

// planner decides what one receiver is told next. It compares the present with the ledger, so nothing is queued, and
// a receiver that was unreachable gets no outdated alerts.
type planner struct {
	lowest problem.Severity
	told   ledger
	// gone has the time since when each told problem is known to be over.
	gone map[string]time.Time
}

// draft is a message in the making.
type draft struct {
	*planner
	now         time.Time
	entries     ledger
	due, urgent bool
}

// plan returns the entries of the next message, or nil if none is due. Merge them into the ledger after the delivery.
func (p *planner) plan(state *picture, now time.Time) ledger {
	d := &draft{planner: p, now: now, entries: ledger{}}
	d.addProblems(state)
	d.addEvents(state)
	d.addRecoveries(state)
	d.addReminders(state)
	for id, e := range p.told {
		if id != startID && now.Sub(e.SentAt).Abs() < spacing && !d.urgent {
			return nil
		}
	}
	if !d.due {
		return nil
	}
	return d.entries
}

func (p *planner) wants(s problem.Severity) bool {
	return slices.Index(severities, s) <= slices.Index(severities, p.lowest)
}

// add dates an entry after its predecessor, whose sender's clock may be ahead.
func (d *draft) add(e entry) {
	e.SentAt = later(d.now.Round(0), d.told[e.Alert.ID].SentAt.Add(time.Nanosecond))
	d.entries[e.Alert.ID] = e
}

func (d *draft) repeats(id string, delay time.Duration) int {
	const calm = 10 * time.Minute
	if last, known := d.told[id]; known && d.now.Sub(last.SentAt) < calm+damped(delay, last.Repeats) {
		return last.Repeats + 1
	}
	return 0
}

func (d *draft) addProblems(state *picture) {
	for id, a := range state.alerts {
		if a.urgency == problem.Planned {
			a.Severity = problem.Warning
		}
		_, summarised := state.alerts[summaryID(a.Reason)]
		if d.told.firing(id) || !d.wants(a.Severity) || summarised && id != summaryID(a.Reason) {
			continue
		}
		age := d.now.Sub(a.seen)
		ripe := age >= delays[a.urgency]
		if mayJoin := a.urgency == problem.Normal && age >= gather; !ripe && !mayJoin {
			continue
		}
		urgent := a.urgency == problem.Urgent
		d.add(entry{Alert: a.Alert, Node: a.node, Urgent: urgent, Repeats: d.repeats(id, recoveryDelay)})
		d.due = d.due || ripe
		d.urgent = d.urgent || urgent
	}
}

func (d *draft) addEvents(state *picture) {
	for id, e := range state.events {
		last := d.told[id]
		a, first := e.after(later(last.Alert.Since, d.told[startID].SentAt))
		if first.IsZero() || !d.wants(a.Severity) {
			continue
		}
		d.add(entry{Alert: a, Repeats: d.repeats(id, eventSpacing)})
		// The alert about a lost host is due sooner, and takes the event along.
		ripe := d.now.Sub(first).Abs() >= delays[problem.Normal]
		d.due = d.due || ripe && d.now.Sub(last.SentAt) >= damped(eventSpacing, last.Repeats)
	}
}

func (d *draft) addRecoveries(state *picture) {
	// A problem that has only turned into another one ends in the message that announces the other.
	changing := map[string]bool{}
	for id, a := range state.alerts {
		announced := d.told.firing(id) || d.entries.firing(id) || d.told.firing(summaryID(a.Reason))
		if !announced && a.node == "" && a.Severity != problem.Notice && d.wants(a.Severity) {
			changing[a.Object] = true
		}
	}
	gone := map[string]time.Time{}
	for id, e := range d.told {
		if !d.told.firing(id) || !state.disproves(id, e) {
			continue
		}
		gone[id] = cmp.Or(d.gone[id], d.now)
		if d.now.Sub(gone[id]) >= damped(recoveryDelay, e.Repeats) && !changing[e.Alert.Object] {
			e.Alert.Status = receiver.Resolved
			d.add(e)
			d.due = true
		}
	}
	d.gone = gone
}

// disproves reports whether a problem is known to be over.
func (p *picture) disproves(id string, e entry) bool {
	_, present := p.alerts[id]
	unknown := !p.complete || p.absent[e.Node] || p.doubtful[e.Node] && !e.Urgent
	awaitsProbe := p.unprobed && e.Alert.Reason == problem.PortUnreachable
	return !present && !unknown && !awaitsProbe
}

// addReminders repeats all lasting problems together.
func (d *draft) addReminders(state *picture) {
	var lasting []entry
	overdue := false
	for id, e := range d.told {
		if state.complete && d.told.firing(id) && !state.disproves(id, e) {
			e.Alert.Message = cmp.Or(state.alerts[id].Message, e.Alert.Message)
			lasting = append(lasting, e)
			overdue = overdue || d.now.Sub(e.SentAt) >= reminder
		}
	}
	if overdue {
		d.due = true
		for _, e := range lasting {
			d.add(e)
		}
	}
}
