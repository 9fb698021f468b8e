package monitor

import (
	"encoding/json"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

// preparer is a type that can do part of a start without owning anything.
type preparer interface{ Prepare() }

// stager is a type that can also do a part that depends on the spec. The type undoes it if no start follows.
type stager interface{ Stage(spec json.RawMessage) }

// Prepare shortens an Apply that follows soon. It starts, reserves and records nothing.
func (m *Monitor) Prepare(d GroupDesired) {
	// Package json builds its encoders on first use, which takes milliseconds.
	_, _ = json.Marshal(struct {
		Desired  GroupDesired
		Group    runstate.Group
		Resource runstate.Resource
	}{})
	for _, r := range d.Resources {
		t, _ := m.opts.Types.Get(r.Type)
		if p, ok := t.(preparer); ok && r.Online {
			p.Prepare()
		}
		if s, ok := t.(stager); ok && r.Online && m.reachesClients(t, r.Spec, d.Group) {
			s.Stage(r.Spec)
		}
	}
}

// reachesClients is false if a start would be refused because this host is cut off from the resource's network.
func (m *Monitor) reachesClients(t resourcetype.Type, spec json.RawMessage, group resourcetype.Identity) bool {
	isolated := m.isolation(t, spec, group)
	return isolated == nil || isolated() == nil
}
