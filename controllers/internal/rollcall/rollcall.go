// Package rollcall keeps a manager from deciding on a restored backup (rules O24 and O25).
//
// A manager cannot tell a restored API server from a healthy one by reading it. So it writes a random token to the Cluster, and
// each agent copies the token into its report. A report with the token cannot come from a backup. The package does no I/O: the
// group controller writes the token and passes the doubts to policy.
package rollcall

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// Call is one roll call of a cluster. It is valid until the API server is restored or another manager leads.
type Call struct {
	token string
	// recorded is the last view that a manager had recorded in the Cluster when the call began.
	recorded v1alpha1.ViewID
	// inherited are the groups that existed when the call began.
	inherited map[string]bool
	// confirmed are the groups whose assignment in the API is known to be the latest.
	confirmed map[string]bool

	// view is the number of the newest view that is known to be current; 0 until there is one.
	view int64
	// awaited are the members that have not answered, with their generations.
	awaited map[int32]int64
	// absent are the nodes that have not answered and are outside the view, with their last known generations.
	absent map[int32]int64
}

// New begins a roll call. The caller must write the token to the Cluster's status.
func New(token string, o *snapshot.Objects) *Call {
	c := &Call{
		token: token, inherited: make(map[string]bool, len(o.Groups)), confirmed: map[string]bool{},
		awaited: map[int32]int64{}, absent: map[int32]int64{},
	}
	if m := o.Cluster.Status.Membership; m != nil {
		c.recorded = m.ViewID
	}
	for _, g := range o.Groups {
		c.inherited[g.Identity()] = true
	}
	return c
}

// Token returns the token that agents must answer.
func (c *Call) Token() string { return c.token }

// Supported reports whether any agent of the cluster can answer a roll call.
func Supported(o *snapshot.Objects) bool {
	return slices.ContainsFunc(o.Nodes, func(n *v1alpha1.Node) bool { return n.Status.Agent != nil && !exempt(n) })
}

// exempt reports whether the node's agent is too old to answer. Its report is believed as it stands.
func exempt(n *v1alpha1.Node) bool {
	return n != nil && n.Status.Agent != nil && snapshot.BuildOf(n.Status.Agent).Highest < version.Level2
}

// answer returns the number of the view in which the node answered this call.
func (c *Call) answer(n *v1alpha1.Node) (view int64, answered bool) {
	if n == nil {
		return 0, false
	}
	return snapshot.RollCallAnswer(n.Status.Agent, c.token)
}

// Doubts takes in the answers that the objects show. It returns why each unconfirmed group is in doubt, by the group's identity,
// or nil if there is no such group.
func (c *Call) Doubts(o *snapshot.Objects) map[string]*model.Doubt {
	c.follow(o)
	if c.view != 0 && len(c.awaited) == 0 && len(c.absent) == 0 {
		return nil
	}
	inherited, created := c.doubt(o, true), c.doubt(o, false)
	doubts, epochs := map[string]*model.Doubt{}, reportedEpochs{}
	for _, g := range o.Groups {
		uid, doubt := g.Identity(), created
		if c.confirmed[uid] {
			continue
		}
		if c.inherited[uid] || uid != string(g.UID) { // the second is a recovered group, which has a past too
			doubt = inherited
		}
		if doubt == nil || c.view != 0 && c.ownerConfirms(o, g, epochs) {
			c.confirmed[uid] = true
		} else {
			doubts[uid] = doubt
		}
	}
	return doubts
}

// follow updates awaited and absent from the published view, once that is known to be current.
func (c *Call) follow(o *snapshot.Objects) {
	view, publisher := o.Published()
	if view == nil || view.ID.Number < c.view {
		return
	}
	if c.view == 0 {
		if !exempt(publisher) && !c.current(o, view) {
			return
		}
		c.begin(o, view)
	}
	c.view = view.ID.Number
	members := make(map[int32]int64, len(view.Members))
	for _, m := range view.Members {
		members[m.ID] = m.Generation
		delete(c.absent, m.ID) // a node rejoins only after it has stopped everything (O3)
	}
	for id, generation := range c.awaited {
		n := o.NodeByID(id)
		present, member := members[id]
		_, answered := c.answer(n)
		complete := answered && !runsNamesake(o, n) && o.ShowsHolder(n.Status.Agent)
		if complete || exempt(n) || member && present != generation {
			delete(c.awaited, id)
		} else if !member {
			delete(c.awaited, id)
			c.absent[id] = generation
		}
	}
}

// runsNamesake reports whether the node still runs a group that a restore has replaced with another of the same name. The node
// stays awaited until it has stopped that group, so that it becomes an unproven owner if it fails first.
func runsNamesake(o *snapshot.Objects, n *v1alpha1.Node) bool {
	return slices.ContainsFunc(n.Status.Agent.Groups, func(r v1alpha1.AgentGroup) bool {
		g := o.Group(model.GroupKey{Namespace: r.Namespace, Name: r.Name})
		return r.Epoch > 0 && g != nil && g.Identity() != r.UID
	})
}

// current reports whether some node had quorum in this view, or in an older one, after the call began. A view from a backup may
// lack the nodes that joined later.
func (c *Call) current(o *snapshot.Objects, view *v1alpha1.AgentView) bool {
	return slices.ContainsFunc(o.Nodes, func(n *v1alpha1.Node) bool {
		number, answered := c.answer(n)
		return answered && number <= view.ID.Number
	})
}

// begin lists the nodes that may know of assignments that the API has lost.
func (c *Call) begin(o *snapshot.Objects, view *v1alpha1.AgentView) {
	for _, m := range view.Members {
		c.awaited[m.ID] = m.Generation
	}
	if c.recorded.Number == view.ID.Number && c.recorded.Coordinator == view.ID.Coordinator {
		return // the view has not changed since any backup that the API could show, so other nodes were given nothing
	}
	for _, n := range o.Nodes {
		if n.Status.Joins > 0 && !exempt(n) {
			c.absent[n.Status.ID] = n.Status.Generation // follow removes the members
		}
	}
}

// doubt returns the doubt about an unconfirmed group, or nil if none is left. A group that was created during the call can only
// collide with a lost group of the same name. It waits for the members that are able to report one, and for no other node.
func (c *Call) doubt(o *snapshot.Objects, inherited bool) *model.Doubt {
	if c.view == 0 {
		return &model.Doubt{Awaited: "the agents"}
	}
	var names []string
	for _, id := range slices.Sorted(maps.Keys(c.awaited)) {
		if n := o.NodeByID(id); n != nil {
			names = append(names, n.Name)
		} else if inherited {
			names = append(names, "the member with id "+strconv.Itoa(int(id))+" (it has no Node)")
		}
	}
	d := &model.Doubt{Awaited: strings.Join(names, ", ")}
	if inherited {
		for _, id := range slices.Sorted(maps.Keys(c.absent)) {
			d.Absent = append(d.Absent, model.Member{ID: model.NodeID(id), Generation: model.Generation(c.absent[id])})
		}
	}
	if d.Awaited == "" && len(d.Absent) == 0 {
		return nil
	}
	return d
}

// ownerConfirms reports whether the group's owner has answered in the assigned generation and knows no later epoch. A live owner
// loses a group only by releasing it (O1), so no other node can have been given this group.
func (c *Call) ownerConfirms(o *snapshot.Objects, g *v1alpha1.ResourceGroup, epochs reportedEpochs) bool {
	a := g.Status.Assignment
	// An agent omits a stored epoch that the floor already shows, so its silence then confirms nothing.
	if a == nil || a.Node == "" || g.Status.EpochFloor > a.Epoch {
		return false
	}
	owner := o.Node(a.Node)
	if _, answered := c.answer(owner); !answered {
		return false
	}
	return owner.Status.Agent.Generation == a.Generation && epochs.of(owner)[g.Identity()] <= a.Epoch
}

// reportedEpochs caches, by node and group, the highest epoch in the node's report.
type reportedEpochs map[string]map[string]int64

func (r reportedEpochs) of(n *v1alpha1.Node) map[string]int64 {
	if r[n.Name] == nil {
		r[n.Name] = make(map[string]int64, len(n.Status.Agent.Groups))
		for i := range n.Status.Agent.Groups {
			g := &n.Status.Agent.Groups[i]
			r[n.Name][g.UID] = max(g.Epoch, g.Released, g.Floor)
		}
	}
	return r[n.Name]
}
