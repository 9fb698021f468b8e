package resourcegroup

import (
	"time"

	"github.com/quorate/quorate/pkg/snapshot"
)

// journalTimeout is how long a Node's status may lag behind its resources'. Then a roll call replaces the wait, because a
// restore can leave statuses that no agent accounts for.
const journalTimeout = 10 * time.Second

// unreportedWait is a wait for the Nodes to account for the epochs in their resources' statuses.
type unreportedWait struct {
	epochs int64
	since  time.Time
	// called is set once the wait has ended in a new roll call.
	called bool
}

// awaitsJournal reports whether a resource's status shows a decision of the agents whose journal no Node announces yet. A decision
// made now would outrank theirs without knowing its owner (J14).
func (r *Reconciler) awaitsJournal(o *snapshot.Objects, now time.Time) bool {
	epochs := o.UnreportedEpochs()
	if epochs == 0 {
		r.unreported.Delete(o.Name)
		return false
	}
	stored, _ := r.unreported.Load(o.Name)
	wait, _ := stored.(unreportedWait)
	if wait.epochs != epochs {
		wait = unreportedWait{epochs: epochs, since: now}
		r.unreported.Store(o.Name, wait)
	}
	if wait.called {
		return false
	}
	if now.Sub(wait.since) >= journalTimeout {
		// The watch of Nodes may have stalled. The next round starts a roll call, whose answers only a working watch can show (O24).
		r.restartRollCall(o.Name, now)
		wait.called = true
		r.unreported.Store(o.Name, wait)
	}
	return true
}
