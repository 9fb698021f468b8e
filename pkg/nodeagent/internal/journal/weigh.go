package journal

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

// weighInterval is how often an impending exclusion is weighed.
const weighInterval = 400 * time.Millisecond

// runWeighing has its own goroutine, because the journal's loop stands still while the state disk hangs.
func (j *Journal) runWeighing(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-j.wakeWeighing:
		}
		for again := j.Weigh(ctx); again > 0; again = j.Weigh(ctx) {
			select {
			case <-ctx.Done():
				return
			case <-j.cfg.Clock.After(again):
			}
		}
	}
}

// Weigh tells membership which exclusions would stop more than they serve (R17). It returns when to call it again, or 0
// if no exclusion is impending. Run calls it; a simulation calls it instead of Run.
func (j *Journal) Weigh(ctx context.Context) time.Duration {
	s := j.cfg.Membership.Snapshot()
	if !s.Stalled {
		return 0
	}
	known, own := j.situation(s)
	if known == nil {
		j.cfg.OnWait.Report("served groups", membership.Wait{Serving: judgedByOthers(s)})
		return weighInterval
	}
	down := j.confirmed(ctx, s, known, known.down())
	served := groupSet{}
	for _, g := range known.objects.Groups {
		switch here, _ := known.reportOf(s.Self.ID, g); {
		case here.Epoch == 0:
		case !s.Acting && awaitsStart(own, g, known.objects):
			down[g.Identity()] = true
		case here.Online == nil && awaitsStart(own, g, known.objects): // such as a promotion that this node holds up
		case wantedOnline(g) && known.runsOn(s.Self.ID, g):
			served[g.Identity()] = true
		}
	}
	j.cfg.OnWait.Report("served groups", membership.Wait{
		Indispensable: len(served) > 0 && enforced(ruleCost) && j.indispensable(s, known, served, down),
		Serving:       append(worthKeeping(known, down), judgedByOthers(s)...),
	})
	return weighInterval
}

// indispensable reports whether this node serves more by staying than the others would without it.
func (j *Journal) indispensable(s *state.Snapshot, known *situation, served, down groupSet) bool {
	gain := known.gain(down, s.Self.ID)
	if loss := known.loss(served, s.Self.ID); loss > 0 {
		return gain <= loss
	}
	if gain > 0 || known.requestWaits(s.Self.ID) {
		return false
	}
	// Other members can know of failures that this node cannot see. But one that joined during the stall runs nothing, and
	// its copy of the objects lacks the failovers that happened while it was away.
	informed := j.informedView.Load()
	waiting := slices.DeleteFunc(slices.Clone(s.Waiting), func(m model.Member) bool {
		return idleAndCutOff(s, known, m.ID)
	})
	onlyIdleWait := len(s.Waiting) > 0 && len(waiting) == 0
	return onlyIdleWait || informed.HasMember(s.Self) && !slices.ContainsFunc(waiting, informed.HasMember)
}

// idleAndCutOff reports whether a peer holds no group and lacks the API access that this node has. Such a peer has no
// failure of its own to report. Unlike informedView, this also works after a restart of the agent.
func idleAndCutOff(s *state.Snapshot, known *situation, id model.NodeID) bool {
	peer, _ := s.Peer(id)
	return s.ReachesAPI && !peer.ReachesAPI && !known.holdsAny(id)
}

// informedMembers returns the view without the peers that have had neither API access nor a session since they joined.
// They run nothing and know of no failover during their absence. before is the previous result.
func informedMembers(before *membership.View, s *state.Snapshot, inSession bool) *membership.View {
	if sawJoins := before.HasMember(s.Self); inSession || !sawJoins {
		return s.View
	}
	outdated := func(m model.Member) bool {
		peer, _ := s.Peer(m.ID)
		return !before.HasMember(m) && !peer.ReachesAPI
	}
	return &membership.View{Members: slices.DeleteFunc(slices.Clone(s.View.Members), outdated)}
}

// worthKeeping returns the members that run groups, unless something waits for a new view or new votes.
func worthKeeping(known *situation, down groupSet) []model.NodeID {
	if known.gain(down) > 0 || slices.ContainsFunc(known.objects.Nodes, beingDeleted) || !enforced(ruleGain) {
		return nil
	}
	var serving []model.NodeID
	for _, m := range known.view.Members {
		if known.holdsAny(m.ID) {
			serving = append(serving, m.ID)
		}
	}
	return serving
}

// judgedByOthers returns the members whose exclusion a node without API access leaves to a peer that has it.
// This node's objects may lack the last failovers.
func judgedByOthers(s *state.Snapshot) (ids []model.NodeID) {
	for _, m := range s.Proposal {
		canJudge := func(p membership.PeerStatus) bool { return p.ID != m.ID && p.ReachesAPI && !p.Silent && !p.Behind }
		if !s.ReachesAPI && slices.ContainsFunc(s.Peers, canJudge) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// confirmed removes the groups from down that only seem so because a watch has stalled. It reads them and the members'
// reports directly, as far as the API server answers in time.
func (j *Journal) confirmed(ctx context.Context, s *state.Snapshot, known *situation, down groupSet) groupSet {
	if !s.ReachesAPI || len(down) == 0 {
		return down
	}
	ctx, cancel := context.WithTimeout(ctx, apicache.DirectTimeout)
	defer cancel()
	current := situation{view: known.view, reports: map[model.NodeID]*v1alpha1.AgentStatus{}}
	for _, cached := range known.objects.Nodes {
		var node v1alpha1.Node
		peer, _ := s.Peer(model.NodeID(cached.Status.ID))
		if peer.Silent || !peer.ReachesAPI || j.cfg.Server.Get(ctx, kube.KeyOf(cached), &node) != nil {
			continue
		}
		if report := node.Status.Agent; report != nil && report.Generation == int64(peer.Generation) {
			current.reports[peer.ID] = report
		}
	}
	for _, cached := range known.objects.Groups {
		var g v1alpha1.ResourceGroup
		if !down[cached.Identity()] || j.cfg.Server.Get(ctx, kube.KeyOf(cached), &g) != nil {
			continue
		}
		reassigned := replica.EpochOf(&g) > replica.EpochOf(cached) && len(current.holders(&g)) > 0
		if reassigned || current.runs(cached) {
			delete(down, cached.Identity())
		}
	}
	return down
}

// situation gathers what this node knows, and also returns its own report. Both are nil if it has no objects or no
// peers to form a view with. Any goroutine may call it.
func (j *Journal) situation(s *state.Snapshot) (*situation, *autonomy.Report) {
	api, err := j.cfg.State.ListAPI()
	if err != nil {
		api = &snapshot.Objects{}
	}
	known := &situation{
		objects:    j.cfg.State.Newest(api),
		view:       &membership.View{Members: s.Proposal},
		reports:    map[model.NodeID]*v1alpha1.AgentStatus{},
		catchingUp: map[model.NodeID]bool{},
		withoutAPI: !s.ReachesAPI,
	}
	if known.objects.Cluster == nil || len(s.Proposal) == 0 || !j.cfg.Node.HasBegun(s.Self.Generation) {
		return nil, nil
	}
	for _, m := range s.Proposal {
		peer := j.cfg.State.Peer(m.ID, relayExpiry)
		report := peer.Agent
		if report == nil && peer.Doubt == clusterstate.CatchingUp {
			report = peer.Published
			known.catchingUp[m.ID] = true
		}
		if report != nil && report.Generation == int64(m.Generation) {
			known.reports[m.ID] = report
		}
	}
	own := j.cfg.Node.Report(map[string]v1alpha1.ResourceStatus{})
	known.reports[s.Self.ID] = own.Agent
	return known, own
}
