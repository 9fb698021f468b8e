package journal

import (
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// The Node status of a member without API access is outdated, so a group that it has just started seems to be down. Such
// a member therefore sends its report to the reporter (R17). The message belongs to no session, so older agents drop it.

// relayExpiry is how long a relayed report counts as current.
const relayExpiry = 3 * managerCheckInterval

func isRelayed(m *autonomy.Message) bool {
	return m.Session.Serial == 0 && m.Follow != nil && m.Follow.Report != nil
}

// relayReport sends this node's report while only others reach the API server. It returns when to call it again.
func (j *Journal) relayReport(s *state.Snapshot) time.Duration {
	cutOff := s.Reporter != 0 && !s.ReachesAPI && j.cfg.Node.HasBegun(s.Self.Generation)
	if !cutOff || !enforced(ruleRelay) {
		return journalIdle
	}
	now := j.cfg.Clock.Now()
	if now >= j.loop.relayAt {
		j.loop.relayAt = now + managerCheckInterval
		report := &autonomy.Report{Agent: j.cfg.Node.Report(map[string]v1alpha1.ResourceStatus{}).Agent}
		j.cfg.OnWait.Report("running groups", membership.Wait{Running: digestOf(runningIn(report.Agent))})
		if !j.loop.machine.Pending() {
			message := autonomy.Message{Session: autonomy.Session{View: s.View.ID}, Follow: &autonomy.Follow{Report: report}}
			j.cfg.Network.Send(s.Reporter, &message)
		}
	}
	return j.loop.relayAt - now
}
