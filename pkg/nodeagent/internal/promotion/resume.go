package promotion

import (
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/pkg/nodeagent/internal/promotion/roles"
	"github.com/quorate/quorate/pkg/resourcetype"
)

var attemptFile = durable.JSON[roles.Attempt]{Format: format, Volatile: true}

func (w *worker) attemptPath() string { return filepath.Join(w.runDir(), "attempt.json") }

// promote begins a promotion, or continues that of the previous agent.
func (w *worker) promote(inst *resourcetype.Instance) {
	w.resumed = inst.Resumed && w.machine.Resume(w.attempt, inst.Epoch)
	if !w.resumed {
		w.machine.Promote(w.service.cfg.Now(), inst.Epoch)
	}
}

// recordAttempt keeps the run directory up to date with the type's Promote call. The previous agent's record stays until the
// monitor has decided what becomes of the instance.
func (w *worker) recordAttempt() {
	attempt := w.machine.Attempt()
	undecided := w.machine.Held() && w.terminating == 0
	if attempt == w.attempt || undecided {
		return
	}
	w.attempt = attempt
	if attempt == (roles.Attempt{}) {
		w.resumed = false
		_ = os.Remove(w.attemptPath()) // it is missing if the write has failed
	} else if err := attemptFile.Write(w.attemptPath(), attempt); err != nil {
		w.log().Error(err, "Failed to record a promotion; a restarted agent will repeat it")
	}
}
