package publish

import "github.com/quorate/quorate/api/v1alpha1"

// checkpointStatus returns the status.checkpoint to write after before. The last known version stays until there is another, because
// it tells later owners that a save exists.
func (p *Publisher) checkpointStatus(r *v1alpha1.Resource, before *v1alpha1.CheckpointStatus) *v1alpha1.CheckpointStatus {
	if len(r.Spec.Checkpoints) == 0 || p.cfg.Checkpoint == nil {
		return nil
	}
	status := p.cfg.Checkpoint(r.Identity())
	if status == nil {
		return before
	}
	if status.Version == "" && before != nil {
		status = status.DeepCopy()
		status.Version, status.SavedAt = before.Version, before.SavedAt
	}
	return status
}

// waitingCheckpoint returns the status of a checkpoint for which a start waits, or nil. Without the API server, only reports can show that.
func (p *Publisher) waitingCheckpoint(uid string) *v1alpha1.CheckpointStatus {
	if p.cfg.Checkpoint == nil {
		return nil
	}
	if status := p.cfg.Checkpoint(uid); status != nil && status.State == v1alpha1.CheckpointWaiting {
		return status
	}
	return nil
}
