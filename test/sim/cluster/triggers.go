package cluster

import "slices"

// The transitions of a host that a fault can wait for (Fault.On).
const (
	onView = 1 + iota
	onLease
	onSession
	onJournalEntry
	onStartOrStop
	onEpoch
	transitions = onEpoch
)

// marks has a number for each kind of transition, which changes with it.
type marks [transitions + 1]int

// triggers holds the faults that wait for a transition, and each host's marks at the last event.
type triggers struct {
	armed  []Fault
	before []marks
}

func (n *node) marks() (m marks) {
	m[onStartOrStop] = len(n.instances)
	if kept := n.kept(); kept != nil && kept.Pending {
		m[onSession] = 1
		m[onJournalEntry] = len(kept.Journal)
	}
	a := n.agent
	if a == nil {
		return m
	}
	if v := a.snapshot.View; v != nil {
		m[onView] = int(v.ID.Number)
	}
	if a.snapshot.Keeping {
		m[onLease] = 1
	}
	for _, g := range a.groups {
		m[onEpoch] += int(g.desired.Epoch)
	}
	return m
}

func (c *Cluster) arm(f Fault) {
	c.triggers = triggers{armed: append(c.triggers.armed, f)}
	for _, n := range c.nodes {
		c.triggers.before = append(c.triggers.before, n.marks())
	}
}

// trigger fires at most one waiting fault for each host that has made a transition. Two thirds of them hit that host.
func (c *Cluster) trigger() {
	s := &c.triggers
	for i := 0; i < len(c.nodes) && len(s.armed) > 0; i++ {
		now, before := c.nodes[i].marks(), s.before[i]
		s.before[i] = now
		at := slices.IndexFunc(s.armed, func(f Fault) bool { return now[min(f.On, transitions)] != before[min(f.On, transitions)] })
		if at < 0 {
			continue
		}
		f := s.armed[at]
		s.armed = slices.Delete(s.armed, at, at+1)
		if f.At.Milliseconds()%3 > 0 {
			f.Node = i + 1
		}
		c.After(0, func() { c.fire(f) })
	}
}
