package drill

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

// simulationBudget bounds the simulated moves to standbys times the cluster's groups, because each simulation covers all groups.
const simulationBudget = 10_000

// Plan is the preview of a drill. Its JSON form is part of the command line's interface.
type Plan struct {
	// Group is NAMESPACE/NAME, and Home the node on which the drill begins and ends.
	Group string `json:"group"`
	Home  string `json:"home"`
	// Route lists the standbys in the order in which they get the group, each with its proof before the drill.
	Route []history.Standby `json:"route"`
	// Skipped lists the other nodes.
	Skipped []Skip `json:"skipped"`
	// Dependents are the groups that depend on this one. A move does not restart them, but they notice each outage.
	Dependents []string `json:"dependents"`
	// Warnings describe predicted effects on other groups, and effects that outlast the drill.
	Warnings []string `json:"warnings"`

	objects   *snapshot.Objects
	group     *v1alpha1.ResourceGroup
	resources []*v1alpha1.Resource
	// bystanders are the other groups that the drill is predicted to move or stop.
	bystanders []string
}

// Skip is a node that cannot take the group now.
type Skip struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
}

// New plans a drill of g, a group of the live cluster o. Its error says why a drill is refused. It does not change the objects.
func New(o *snapshot.Objects, g *v1alpha1.ResourceGroup, silence overview.Silence, now time.Time) (*Plan, error) {
	return newPlan(o, g, silence, now, max(1, simulationBudget/max(1, len(o.Groups))))
}

// newPlan simulates the moves to at most limit standbys.
func newPlan(o *snapshot.Objects, g *v1alpha1.ResourceGroup, silence overview.Silence, now time.Time, limit int) (*Plan, error) {
	p := &Plan{
		Group: snapshot.Key(g).String(), Home: g.Status.Owner, Skipped: []Skip{}, Dependents: []string{}, Warnings: []string{},
		objects: o, group: g, resources: o.ResourcesByGroup()[snapshot.Key(g)],
	}
	err := p.checkCluster(silence)
	if err == nil {
		err = checkGroup(g)
	}
	if err == nil {
		err = p.findRoute(now, limit)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot drill %s: %w", p.Group, err)
	}
	p.findDependents()
	p.warn(now)
	return p, nil
}

// FirstMove returns the drill's first move. The later ones need the same permissions.
func (p *Plan) FirstMove(now time.Time) *operation.Plan {
	return operation.Move(p.group, p.Route[0].Node, now)
}

func (p *Plan) checkCluster(silence overview.Silence) error {
	if causes := overview.Stale(p.objects, silence); len(causes) > 0 {
		return fmt.Errorf("its status is out of date: %s (%s)", causes[0].Message, causes[0].Reason)
	}
	if c := p.objects.Cluster; c != nil && c.Spec.Maintenance {
		return fmt.Errorf("cluster %s is in maintenance", c.Name)
	}
	if n := p.objects.Node(p.Home); n != nil && n.Spec.Maintenance {
		return fmt.Errorf("its node %s is in maintenance", n.Name)
	}
	return nil
}

// checkGroup refuses a group that is not healthy and at rest.
func checkGroup(g *v1alpha1.ResourceGroup) error {
	st := &g.Status
	switch {
	case snapshot.Balanced(g):
		return errors.New("a LoadBalanced group has no standbys; it already runs on every eligible node")
	case notRunning(g) != "":
		return errors.New(notRunning(g))
	case st.ObservedGeneration != g.Generation:
		return errors.New("the manager has not processed its latest edit yet; try again shortly")
	case snapshot.MoveRequest(g) != nil:
		return errors.New("a move is already requested")
	case st.State != v1alpha1.GroupOnline || st.Assignment == nil:
		return fmt.Errorf(manual.Commands("it is %s, and a drill needs all resources online; see: kubectl quorate tree %s -n %s"),
			cmp.Or(st.State, v1alpha1.GroupOffline), g.Name, g.Namespace)
	case !meta.IsStatusConditionTrue(st.Conditions, v1alpha1.ConditionReady):
		return errors.New("it is not healthy: " + await.NotReady(st.Conditions))
	}
	return nil
}

// notRunning says why the group's spec does not let it be started and moved; it is empty if it does.
func notRunning(g *v1alpha1.ResourceGroup) string {
	switch {
	case g.DeletionTimestamp != nil:
		return "the group is being deleted"
	case g.Spec.DesiredState == v1alpha1.DesiredOffline:
		return "the group's desired state is Offline"
	case g.Spec.Maintenance:
		return "the group is in maintenance"
	}
	return ""
}

// findRoute runs the drill in the what-if engine, as far as limit standbys and then home. That also finds a home node that would
// not take the group back. Further standbys are on the route if the placement policy finds them eligible.
func (p *Plan) findRoute(now time.Time, limit int) error {
	world := whatif.New(whatif.Options{Objects: p.objects, Now: now, Live: true})
	start, err := world.Start()
	if err != nil {
		return err
	}
	if at := start.Placement[p.Group]; at != p.Home {
		return fmt.Errorf("the manager is about to move it from %s to %s", p.Home, cmp.Or(at, "no node"))
	}
	candidates, _ := world.Explain(snapshot.Key(p.group))
	standbys := history.Standbys(p.group, p.resources, p.objects.Nodes)
	for _, n := range p.objects.Nodes {
		if n.Name == p.Home {
			continue
		}
		why := "it is not a possible owner"
		i := slices.IndexFunc(standbys, func(s history.Standby) bool { return s.Node == n.Name })
		if refused := slices.IndexFunc(candidates, func(c policy.Candidate) bool { return c.Node == n.Name && !c.Eligible }); refused >= 0 {
			why = candidates[refused].Message
		} else if i >= 0 && len(p.Route) >= limit {
			why = ""
		} else if i >= 0 {
			if why, err = p.simulateMove(world, n.Name); err != nil {
				return err
			}
		}
		if why == "" {
			p.Route = append(p.Route, standbys[i])
		} else {
			p.Skipped = append(p.Skipped, Skip{Node: n.Name, Reason: why})
		}
	}
	if len(p.Route) > limit {
		p.Warnings = slices.Insert(p.Warnings, 0, fmt.Sprintf("the cluster is large, so effects on other groups are predicted for only %d of %d standbys; "+
			manual.Commands("to check another, run: kubectl quorate move %s NODE -n %s --dry-run"), limit, len(p.Route), p.group.Name, p.group.Namespace))
	}
	return p.checkReturn(world)
}

func (p *Plan) checkReturn(world *whatif.World) error {
	if len(p.Route) == 0 {
		text := "no other node can take it"
		for _, s := range p.Skipped {
			text += "\n  " + s.Node + ": " + s.Reason
		}
		return errors.New(text)
	}
	why, err := p.simulateMove(world, p.Home)
	if err == nil && why != "" {
		return fmt.Errorf("it could not return to %s: %s", p.Home, why)
	}
	return err
}

// simulateMove returns the reason why the group does not get to the node, or "" if it does.
func (p *Plan) simulateMove(world *whatif.World, node string) (why string, err error) {
	move := operation.MoveWithToken(world.Group(snapshot.Key(p.group)), node, "preview-"+node)
	step, err := world.Do(move.Events()[0])
	if err != nil {
		return "", err
	}
	why = "the manager would not move the group there now"
	for _, a := range step.Actions {
		if a.Group == p.Group {
			why = cmp.Or(a.Message, why)
		} else if a.Disturbs() {
			p.bystanders = append(p.bystanders, a.Group)
			p.Warnings = append(p.Warnings, fmt.Sprintf("the move to %s also takes %s from %s to %s (%s), which is an outage for its clients",
				node, a.Group, cmp.Or(a.From, "no node"), cmp.Or(a.To, "no node"), a.Reason))
		}
	}
	if step.Placement[p.Group] == node {
		return "", nil
	}
	return why, nil
}

func (p *Plan) findDependents() {
	for _, g := range p.objects.Groups {
		if g.Namespace == p.group.Namespace && slices.Contains(g.Spec.DependsOn, v1alpha1.GroupReference{Name: p.group.Name}) {
			p.Dependents = append(p.Dependents, snapshot.Key(g).String())
		}
	}
}
