package journal

import (
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// watchSelf asks for this node's exclusion while it keeps a group down that no other node can know about (R17). Either it cannot enter
// the view, and so may start nothing, or it cannot ask anybody for a failover. It returns when to call it again.
func (j *Journal) watchSelf(s *state.Snapshot) time.Duration {
	cannotStart := s.Keeping && !s.Acting
	cannotAsk := s.Acting && !j.loop.config.Decides && aloneWithoutAPI(s)
	if !cannotStart && !cannotAsk {
		j.loop.selfCheckAt = 0
		j.cfg.OnWait.Report("own groups", membership.Wait{})
		return journalIdle
	}
	now := j.cfg.Clock.Now()
	if now < j.loop.selfCheckAt {
		return j.loop.selfCheckAt - now
	}
	first := j.loop.selfCheckAt == 0 // every view change passes through cannotStart, and must not pay for a report
	j.loop.selfCheckAt = now + managerCheckInterval
	if !first {
		j.cfg.OnWait.Report("own groups", membership.Wait{Stranded: j.strandsGroup(s)})
	}
	return managerCheckInterval
}

// aloneWithoutAPI reports whether all members but this one reach the API server.
func aloneWithoutAPI(s *state.Snapshot) bool {
	cutOff := func(p membership.PeerStatus) bool { return s.View.Has(p.ID) && !p.ReachesAPI }
	return !s.ReachesAPI && s.AnyReachesAPI() && !slices.ContainsFunc(s.Peers, cutOff)
}

// strandsGroup reports whether a group is down here that another member could serve.
func (j *Journal) strandsGroup(s *state.Snapshot) bool {
	known, report := j.situation(s)
	if known == nil {
		return false
	}
	self := known.objects.Node(j.cfg.NodeName)
	if self == nil || self.Spec.Maintenance {
		return false
	}
	// Only the reporter can see whether a successor has started. It learns of the release from the report or its digest.
	relays := known.objects.FunctionalLevel() >= version.Level4 && enforced(ruleRelay)
	down := groupSet{}
	for _, g := range known.objects.Groups {
		shown := snapshot.AgentReport(self, g.Identity())
		here, _ := known.reportOf(s.Self.ID, g)
		stuck := needsFailover(&here, shown, g) || !relays && hidesRelease(&here, shown, g)
		if autonomy.WantsOwner(g) && (stuck || !s.Acting && awaitsStart(report, g, known.objects)) {
			down[g.Identity()] = true
		}
	}
	return known.gain(down, s.Self.ID) > 0
}

// needsFailover reports whether the group has failed here, and the manager has not refused a failover.
func needsFailover(here, shown *v1alpha1.AgentGroup, g *v1alpha1.ResourceGroup) bool {
	refused := shown != nil && shown.FailoverWanted != nil && g.Status.State == v1alpha1.GroupFailed
	return here.FailoverWanted != nil && !refused
}

// hidesRelease reports whether the group was stopped here for a move, and the API does not show that.
func hidesRelease(here, shown *v1alpha1.AgentGroup, g *v1alpha1.ResourceGroup) bool {
	a := g.Status.Assignment
	moving := a != nil && a.Node == "" && a.Target != ""
	return moving && shown != nil && shown.Epoch > 0 && here.Released >= a.Epoch
}

func awaitsStart(report *autonomy.Report, g *v1alpha1.ResourceGroup, o *snapshot.Objects) bool {
	return slices.ContainsFunc(report.Resources, func(r autonomy.ResourceReport) bool {
		if r.Status.GroupName != g.Name || r.Status.State != v1alpha1.ResourceOnlinePending {
			return false
		}
		inOtherNamespace := func(object *v1alpha1.Resource) bool {
			return object.Identity() == r.UID && object.Namespace != g.Namespace
		}
		return !slices.ContainsFunc(o.Resources, inOtherNamespace)
	})
}
