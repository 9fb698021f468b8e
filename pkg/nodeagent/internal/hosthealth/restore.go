package hosthealth

import (
	"errors"

	"github.com/quorate/quorate/api/v1alpha1"
)

// restoreRunState rewrites the lease and the records if another program has deleted them. Without them the guardian cannot stop
// the resources, and the next agent cannot adopt them.
func (hw *Watcher) restoreRunState() {
	lease, leaseErr := hw.cfg.Lease.Restore()
	records, recordsErr := hw.cfg.Store.Recreate()
	if err := errors.Join(leaseErr, recordsErr); err != nil {
		hw.cfg.Log.Error(err, "Failed to restore the run state; the guardian may be unable to stop resources")
	}
	if !lease && !records {
		return
	}
	hw.cfg.Monitor.RewriteRecords()
	if hw.cfg.OnRestored != nil {
		hw.cfg.OnRestored()
	}
	hw.cfg.Log.Info("Restored the run state, which another program deleted", "directory", hw.cfg.RunDir)
	hw.cfg.Problems.SetOne(v1alpha1.ProblemRunStateDeleted, hw.cfg.RunDir,
		"another program deleted the agent's files, and the agent restored its lease and records; restart the agent to restore the rest")
}
