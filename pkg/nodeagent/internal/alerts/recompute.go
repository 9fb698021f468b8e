package alerts

import (
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/decision"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

// recompute replaces the statuses that a manager would write, from the live view and the members' reports. It uses the
// manager's own functions. It changes the lists of o, but none of the objects in them.
func recompute(o *snapshot.Objects, s *state.Snapshot, reports map[model.NodeID]*autonomy.Report, now time.Time) {
	o.Fresh = true
	o.Reporter = s.Settings.NodeName
	for i, cached := range o.Nodes {
		n := *cached
		id := model.NodeID(n.Status.ID)
		if reports[id] != nil {
			n.Status.Agent = reports[id].Agent
		}
		if n.Status.Agent != nil {
			n.Status.Agent = new(*n.Status.Agent)
			n.Status.Agent.View = nil
			if id == s.Self.ID {
				n.Status.Agent.View = liveView(s)
			}
		}
		o.Nodes[i] = &n
	}
	view := o.View()
	var facts []*status.NodeFacts
	for _, n := range o.Nodes {
		facts = append(facts, &status.NodeFacts{Node: n, Cluster: o.Cluster, View: view, Nodes: o.Nodes, Now: now})
	}
	for i, st := range status.Nodes(facts) {
		o.Nodes[i].Status = *st
	}
	recomputeResources(o, slices.Collect(maps.Values(reports)))
	recomputeGroups(o, now)
	o.Cluster = new(*o.Cluster)
	o.Cluster.Status = *status.Cluster(o, now)
	if o.Quorum != nil {
		o.Quorum = new(*o.Quorum)
		o.Quorum.Status = *status.Quorum(o, now)
	}
}

func recomputeResources(o *snapshot.Objects, reports []*autonomy.Report) {
	siblings := o.ResourcesByGroup()
	cluster := replication.Cluster{Nodes: o.Nodes, View: o.View()}
	for i, reported := range autonomy.ReportedResources(o, reports) {
		r := *reported
		key := snapshot.GroupKeyOf(&r)
		r.Status.Checkpoint = o.Resources[i].Status.Checkpoint // reports lack these
		r.Status.Provisioned = o.Resources[i].Status.Provisioned
		r.Status.Instances = cluster.Instances(o.Group(key), &r, siblings[key])
		o.Resources[i] = &r
	}
}

func recomputeGroups(o *snapshot.Objects, now time.Time) {
	round := decision.NewRound(o, 0, now)
	groups := make([]*v1alpha1.ResourceGroup, len(round.Objects.Groups))
	for i, g := range round.Objects.Groups {
		groups[i] = new(*g)
		groups[i].Status = *round.Status(g, i, nil)
		// Agents do not see refused edits, so only the manager can tell that one is over.
		refused := meta.IsStatusConditionFalse(g.Status.Conditions, v1alpha1.ConditionAccepted)
		if refused && meta.IsStatusConditionTrue(groups[i].Status.Conditions, v1alpha1.ConditionReady) {
			groups[i].Status.Conditions = g.Status.Conditions
		}
	}
	o.Groups = groups
}

func liveView(s *state.Snapshot) *v1alpha1.AgentView {
	view := &v1alpha1.AgentView{
		ID: snapshot.APIViewID(s.View.ID), Quorate: true, InstalledAt: &metav1.MicroTime{Time: s.Installed},
		WitnessHeld: s.Witness.Holder != 0, WitnessHolder: int32(s.Witness.Holder),
	}
	for _, m := range s.View.Members {
		view.Members = append(view.Members, v1alpha1.AgentViewMember{
			ID: int32(m.ID), Generation: int64(m.Generation),
			ReachesAPI: reachesAPI(s, m.ID) || !s.AnyReachesAPI(), // an outage is one alert, not one for each host
		})
	}
	return view
}

func reachesAPI(s *state.Snapshot, id model.NodeID) bool {
	peer, _ := s.Peer(id)
	return peer.ReachesAPI || id == s.Self.ID && s.ReachesAPI
}
