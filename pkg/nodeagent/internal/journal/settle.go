package journal

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
)

// settle does what follows from the steps, in the order that makes promises hold over a crash: the disk, the epochs, the groups, the
// heartbeats, the network.
func (j *Journal) settle(ctx context.Context) time.Duration {
	out := j.loop.machine.Ready()
	j.noteAnswers(&out)
	j.keepReplacedCopy(out.Save)
	switch {
	case out.Save == nil:
	case out.Changed || out.Save.Pending || j.loop.unsaved != nil || j.loop.saved != nil && j.loop.saved.Pending:
		j.loop.unsaved = out.Save
	default:
		j.loop.saved = out.Save // a newer copy of what the API server shows, which nobody goes by
		j.writeCopy(out.Save)
	}
	for _, e := range out.Send {
		j.loop.held[e.To] = &e.Message
	}
	if out.Keep != nil {
		j.loop.unkept = out.Keep
	}
	if j.loop.unsaved != nil && !j.persist() {
		return journalTick
	}
	if j.loop.unkept != nil {
		j.cfg.Witness.Keep(j.loop.unkept)
		j.loop.unkept = nil
	}
	j.setSource(out.Changed)
	j.answered()
	if err := j.deliver(ctx); err != nil {
		if ctx.Err() == nil && j.loop.complained != err.Error() {
			j.loop.complained = err.Error()
			j.cfg.Log.Info("Failed to announce the journal's state in heartbeats; retrying", "reason", err.Error())
		}
		return journalRetry
	}
	j.loop.complained = ""
	j.endLoad()
	return j.sleep()
}

// persist writes the unsaved state, and reports whether the node may go on. It may after a failure if the state is only a copy
// of the API server's objects: a node with a full disk must still apply the manager's assignments (J13).
func (j *Journal) persist() bool {
	j.cfg.Gate.Close()
	began := j.cfg.Clock.Now()
	err := j.write()
	switch {
	case err == nil:
		j.loop.writeTime = j.cfg.Clock.Now() - began
		j.loop.slowest.note(j.loop.writeTime, j.cfg.Clock.Now())
		j.cfg.Problems.SetOne(problemJournal, "", "")
	case j.loop.unsaved.Pending || j.loop.saved != nil && j.loop.saved.Pending:
		j.cfg.Problems.SetOne(problemJournal, "", err.Error())
		j.cfg.Log.Error(err, "Failed to write the journal; this node sends no journal messages and applies no assignments until the write succeeds")
		return false
	default:
		j.loop.saved, j.loop.unsaved, j.loop.reader = j.loop.unsaved, nil, nil
		j.notWritten(err)
	}
	return true
}

// write puts the state on disk, and raises the epochs below which this node obeys nothing (O6).
func (j *Journal) write() error {
	if err := j.store.now(j.loop.unsaved); err != nil {
		return err
	}
	if j.loop.unsaved.Pending && j.loop.unsaved.Copy != nil {
		j.cfg.Gate.SetStatus(j.agentStatus()) // a raised epoch may be published at once, and must not appear without its journal (J14)
		for _, g := range j.loop.unsaved.Copy.Groups {
			uid, epoch := g.Identity(), model.Epoch(max(0, replica.FloorFor(g, j.cfg.NodeName)))
			if epoch <= j.loop.raised[uid] {
				continue
			}
			if err := j.cfg.Epochs.RaiseFloor(uid, epoch); err != nil {
				return fmt.Errorf("storing epoch %d of group %s/%s: %w", epoch, g.Namespace, g.Name, err)
			}
			j.loop.raised[uid] = epoch
		}
	}
	j.loop.saved, j.loop.unsaved, j.loop.reader = j.loop.unsaved, nil, nil
	return nil
}

// deliver has the heartbeats say whether the node goes by its journal, then sends what has waited for it.
func (j *Journal) deliver(ctx context.Context) error {
	if pending := j.loop.machine.Pending(); j.loop.told == nil || *j.loop.told != pending {
		j.announced.Store(false)
		j.loop.told = nil // a call that fails may still take effect
		if err := j.cfg.Membership.SetPending(ctx, pending); err != nil {
			return err
		}
		j.loop.told = &pending
		j.announced.Store(true)
		j.cfg.State.AssignmentsChanged(nil) // a life may have waited for it
		j.WakeUp()                          // the coordinator decides only on a snapshot that has the flag (J2)
	}
	for to, m := range j.loop.held {
		j.cfg.Network.Send(to, m)
	}
	clear(j.loop.held)
	return nil
}

// sleep is how long nothing is to be done unless something happens.
func (j *Journal) sleep() time.Duration {
	s := j.loop.last
	busy := j.loop.machine.ViewPending() || j.loop.machine.Hasty() || j.loop.config.Decides && s.Acting && !s.AnyReachesAPI() || j.waits() || s.Excluded
	j.inbox.mu.Lock()
	defer j.inbox.mu.Unlock()
	j.inbox.wantsShown = busy || j.loop.config.Decides || !j.inbox.shown
	j.inbox.wantsNews = busy || j.loop.config.Decides && j.loop.reportAt == 0
	switch {
	case busy || len(j.inbox.messages) > 0 || j.inbox.wantsNews && j.inbox.news:
		return min(journalTick, j.untilStepIn())
	case j.inbox.shown:
		return min(j.untilStepIn(), max(journalRetry, j.loop.copied+j.copyPause()-j.cfg.Clock.Now()))
	}
	return j.untilStepIn()
}
