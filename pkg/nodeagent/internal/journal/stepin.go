package journal

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/replica"
)

const (
	// reportDelay batches this node's changes outside a session, where the machine needs them only to find failover requests.
	reportDelay = time.Second
	// linkRetry is how often the connections are checked while a session could not be opened for lack of one.
	linkRetry = 250 * time.Millisecond
	// replayTimeout is how long the journal may go without being replayed, with the API server reachable, before that is a problem.
	replayTimeout = 20 * time.Second
)

// stepIn has the hosts decide when the manager has not done so in time (J12).
func (j *Journal) stepIn(s *state.Snapshot) {
	m := j.loop.machine
	if at, found := m.StepInAt(); !found || j.cfg.Clock.Now() < at || !j.cfg.Node.HasBegun(s.Self.Generation) {
		return
	}
	j.inbox.mu.Lock()
	shown := j.inbox.shown
	j.inbox.mu.Unlock()
	j.cfg.Gate.Close()
	j.readAPI(shown)
	j.reportNode(s, true)
	if m.StepIn(j.cfg.Clock.Now()) && m.Pending() {
		j.cfg.Log.Info("The manager has not reassigned a group in time; the agents decide", "view", s.View.ID.Number)
	}
}

// reportLater passes this node's changes to the machine after reportDelay.
func (j *Journal) reportLater(s *state.Snapshot, news bool) {
	switch now := j.cfg.Clock.Now(); {
	case !j.loop.config.Decides:
		j.loop.reportAt = 0
	case j.loop.reportAt > 0 && now >= j.loop.reportAt:
		j.loop.reportAt = 0
		j.reportNode(s, true)
	case j.loop.reportAt == 0 && news:
		j.loop.reportAt = now + reportDelay
	}
}

// untilStepIn returns how long the loop may sleep without delaying stepIn or reportLater.
func (j *Journal) untilStepIn() time.Duration {
	now, wait := j.cfg.Clock.Now(), journalIdle
	if at, found := j.loop.machine.StepInAt(); found {
		wait = min(wait, at-now)
	}
	if j.loop.reportAt > 0 {
		wait = min(wait, j.loop.reportAt-now)
	}
	if j.loop.config.Decides && j.loop.config.Unlinked {
		wait = min(wait, linkRetry)
	}
	return max(wait, journalRetry)
}

// unlinked reports whether a connection between the coordinator and a member is known to be down at this node.
func (j *Journal) unlinked(s *state.Snapshot) bool {
	if s.View == nil {
		return false
	}
	linked := j.cfg.Network.Linked()
	down := func(id model.NodeID) bool {
		up, known := linked[id]
		return id != s.Self.ID && known && !up
	}
	if coordinator := s.View.ID.Coordinator; coordinator != s.Self.ID {
		return down(coordinator)
	}
	for _, m := range s.View.Members {
		if down(m.ID) {
			return true
		}
	}
	return false
}

// replayWatch remembers since when the oldest entry of the journal has been waiting for a reachable API server's manager.
type replayWatch struct {
	waiting bool
	oldest  replica.EntryID
	since   time.Duration
}

// checkReplay reports a problem while the journal stays pending although the API server is reachable.
func (j *Journal) checkReplay() {
	now, s := j.cfg.Clock.Now(), j.loop.last
	current := replayWatch{waiting: j.loop.machine.Pending() && s.Acting && s.AnyReachesAPI(), since: j.loop.replay.since}
	if saved := j.loop.saved; saved != nil && len(saved.Journal) > 0 {
		current.oldest = saved.Journal[0].ID
	}
	if current != j.loop.replay {
		current.since = now
	}
	j.loop.replay = current
	message := ""
	if current.waiting && now-current.since >= replayTimeout {
		message = fmt.Sprintf("the API server is reachable, but the agents' decisions have not been written to it for over %v; "+
			"group status is outdated and changes to specs wait. Check that a manager leads, and that no node reports %s or %s",
			replayTimeout, v1alpha1.ProblemMeshBlocked, problemJournal)
	}
	j.cfg.Problems.SetOne(v1alpha1.ProblemJournalPending, "", message)
}
