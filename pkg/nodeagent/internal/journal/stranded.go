package journal

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// watchSelf asks for this node's exclusion while it keeps a group down that no other node can know about (R17). Either it cannot enter
// the view, and so may start nothing, or it cannot ask anybody for a failover. It returns when to call it again.
func (j *Journal) watchSelf(ctx context.Context, s *state.Snapshot) time.Duration {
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
		j.cfg.OnWait.Report("own groups", membership.Wait{Stranded: j.strandsGroup(ctx, cannotStart)})
	}
	return managerCheckInterval
}

// aloneWithoutAPI reports whether all members but this one reach the API server.
func aloneWithoutAPI(s *state.Snapshot) bool {
	cutOff := func(p membership.PeerStatus) bool { return s.View.Has(p.ID) && !p.ReachesAPI }
	return !s.ReachesAPI && s.AnyReachesAPI() && !slices.ContainsFunc(s.Peers, cutOff)
}

func (j *Journal) strandsGroup(ctx context.Context, cannotStart bool) bool {
	o, err := j.cfg.Node.APIObjects(ctx)
	if saved := j.loop.saved; (err != nil || o.Cluster == nil) && saved != nil {
		o, err = saved.Copy.Objects(j.cfg.Cluster), nil
	}
	if err != nil || o.Cluster == nil || o.Cluster.Spec.Maintenance {
		return false
	}
	self := o.Node(j.cfg.NodeName)
	if self == nil || self.Spec.Maintenance {
		return false
	}
	report := j.cfg.Node.Report(map[string]v1alpha1.ResourceStatus{})
	return slices.ContainsFunc(o.Groups, func(g *v1alpha1.ResourceGroup) bool {
		shown := snapshot.AgentReport(self, g.Identity())
		refused := shown != nil && shown.FailoverWanted != nil && g.Status.State == v1alpha1.GroupFailed
		return autonomy.WantsOwner(g) && !refused && (needsManager(report, shown, g) || cannotStart && awaitsStart(report, g, o))
	})
}

// needsManager reports whether the group has failed here, or was stopped for a move and the API does not show that.
func needsManager(report *autonomy.Report, shown *v1alpha1.AgentGroup, g *v1alpha1.ResourceGroup) bool {
	a := g.Status.Assignment
	awaitsRelease := a.Node == "" && a.Target != "" && shown != nil && shown.Epoch > 0
	return slices.ContainsFunc(report.Agent.Groups, func(here v1alpha1.AgentGroup) bool {
		return here.UID == g.Identity() && (here.FailoverWanted != nil || awaitsRelease && here.Released >= a.Epoch)
	})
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
