package monitor

import (
	"encoding/json"
	"fmt"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// earlyStarter is a type that can complete a staged start without blocking.
type earlyStarter interface {
	// StartEarly does the work of Online if that is possible at once, and otherwise nothing. Online follows in either case.
	StartEarly(inst *resourcetype.Instance)
}

// startEarly carries out a start of a hand-over before the group's report is published, because its clients are waiting.
// The group is locked.
//
// The machine has already decided on the start, and the type saves its record before it changes the host (O8). So an agent
// that dies here leaves an interrupted start like any other. The ordinary operation follows, and reports the outcome.
func (g *group) startEarly(a lifecycle.Action) {
	r := g.resources[a.UID]
	if r == nil || !starts(a) {
		return
	}
	t, _ := g.typeOf(r) // an unknown type is nil
	starter, can := t.(earlyStarter)
	if !can {
		return
	}

	inst := g.instance(r, a.Serial)
	if !inst.TakenOver || g.monitor.exclusions.cover(inst) {
		return
	}

	// The usual callbacks would wait for the group's lock.
	inst.Progress = func(string) {}
	inst.Stalled = func(string) {}
	inst.SaveData = func(v any) error {
		raw, err := json.Marshal(v)
		if err != nil {
			return fmt.Errorf("encoding the run state: %w", err)
		}
		r.record.Data = raw
		r.dirty = true
		return g.persist()
	}
	starter.StartEarly(inst)
}
