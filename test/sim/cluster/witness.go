package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/witness"
)

// loadTimeout bounds the wait for the journal to adopt what the witness holds.
const loadTimeout = 750 * time.Millisecond

// Keeps implements sim.Keeper.
func (h agentOf) Keeps() (version uint64, state any) {
	if a := h.n.agent; a != nil {
		if raw, version := a.Witness.State(); len(raw) > 0 {
			return version, raw
		}
	}
	return 0, nil
}

// Saved implements sim.Keeper.
func (h agentOf) Saved(version uint64) {
	if a := h.n.agent; a != nil && version > 0 {
		a.whenRunning(func() { a.Witness.Saved(version) })
	}
}

// Loaded implements sim.Keeper. A load that fails is never answered, so it times out.
func (h agentOf) Loaded(version uint64, state any, done func()) {
	a := h.n.agent
	if a == nil {
		return
	}
	raw, _ := state.([]byte)
	a.spawn(func(*thread) {
		if a.Witness.Read(context.Background(), &witness.Content{State: raw, StateVersion: version}) == nil {
			a.after(0, done)
		}
	})
}

// witnessJournal connects the witness store to the journal.
type witnessJournal struct{ a *agent }

// WitnessSaved implements journal.WitnessJournal.
func (j witnessJournal) WitnessSaved(serial uint64, refused string) {
	j.a.node.c.count("kept", 1)
	j.a.Journal.WitnessSaved(serial, refused)
}

// WitnessLoaded implements journal.WitnessJournal. It blocks the thread where the real method would block on a channel.
func (j witnessJournal) WitnessLoaded(_ context.Context, loaded *autonomy.State, unread string) error {
	done := j.a.Journal.BeginLoad(loaded, unread)
	adopted := func() bool {
		select {
		case <-done:
			return true
		default:
			return false
		}
	}
	if j.a.waitUntil(j.a.node.now()+loadTimeout, adopted); !adopted() {
		return errors.New("the journal on the witness has not been adopted yet")
	}
	return nil
}
