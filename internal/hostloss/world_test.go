package hostloss

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// world is a cluster of the hosts a, b and c, as seen from b. Each group runs once it has the consents that the real one needs.
type world struct {
	down   []string
	quorum bool
	// answers are the hosts that are outside the view, but alive.
	answers []string
	doubt   string
	local   bool

	// fencing says that the group "plain" waits for a confirmation that a is off.
	fencing bool
	// checkpoint is the version from which the group "web" could start, or "" if it runs.
	checkpoint string
	// replicas are the instances of the group "db", by node. It runs where one is the primary.
	replicas map[string]v1alpha1.InstanceStatus
	// apiHost is the host to which a standalone API is pinned. apiReplicas are the instances of its disk instead.
	apiHost     string
	apiReplicas map[string]v1alpha1.InstanceStatus
	rebuilding  bool
	// edit changes the objects of each observation.
	edit func(*snapshot.Objects)

	confirmed []string
	// consent is the node whose promotion is allowed now.
	consent string
	// requests are those that have had an effect.
	requests []string
	// before runs before each call, and may fail it.
	before func() error
}

func primary() v1alpha1.InstanceStatus {
	return v1alpha1.InstanceStatus{Role: v1alpha1.RolePrimary, Fit: true, InSync: true, RecordVersion: "1.9", Primary: "a"}
}

func inSync() v1alpha1.InstanceStatus {
	return v1alpha1.InstanceStatus{Role: v1alpha1.RoleReplica, Fit: true, InSync: true, RecordVersion: "1.9", Primary: "a"}
}

func stale(position string) v1alpha1.InstanceStatus {
	return v1alpha1.InstanceStatus{
		Role: v1alpha1.RoleReplica, Reason: v1alpha1.InstanceReasonOutOfSync, RecordVersion: "1.9", Primary: "a", Position: position,
		OutOfSyncSince: &metav1.Time{Time: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)},
	}
}

func (w *world) up(node string) bool { return !slices.Contains(w.down, node) }

func (w *world) call(ctx context.Context) error {
	if w.before != nil {
		if err := w.before(); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (w *world) request(ctx context.Context, effect func(), format string, args ...any) error {
	if err := w.call(ctx); err != nil {
		return err
	}
	effect()
	w.requests = append(w.requests, fmt.Sprintf(format, args...))
	return nil
}

// primaryOf promotes an instance as the agents would, and returns its node or "".
func (w *world) primaryOf(instances map[string]v1alpha1.InstanceStatus, consent string) string {
	for _, node := range slices.Sorted(maps.Keys(instances)) {
		if w.quorum && w.up(node) && (instances[node].Fit || node == consent) {
			promoted := primary()
			promoted.Primary, promoted.RecordVersion = node, "2.1"
			instances[node] = promoted
			return node
		}
	}
	return ""
}

func (w *world) Observe(ctx context.Context, _ []string) (*State, error) {
	if err := w.call(ctx); err != nil {
		return nil, err
	}
	o := w.nodes()
	s := &State{
		Objects: o, Node: "b", Quorum: w.quorum, Doubt: w.doubt, Local: w.local, Silent: w.down, Rebuilding: w.rebuilding,
		Answers: map[string]string{}, Checkpoints: map[string]string{},
	}
	for _, n := range o.Nodes {
		if n.Name != "b" && (w.up(n.Name) || slices.Contains(w.answers, n.Name)) {
			s.Answers[n.Name] = "it answers"
		}
	}

	w.addGroup(o, "plain", w.onB(!w.fencing || slices.Contains(w.confirmed, "a")), nil)
	w.addGroup(o, "web", w.onB(w.checkpoint == ""), nil).Spec.Checkpoints = []v1alpha1.Checkpoint{{Path: "/etc/web"}}
	if w.checkpoint != "" && w.quorum {
		s.Checkpoints["web"] = w.checkpoint
	}
	if w.replicas != nil {
		w.addGroup(o, "db", w.primaryOf(w.replicas, w.consent), w.replicas)
	}
	w.addAPI(s)

	if w.edit != nil {
		w.edit(o)
	}
	return s, nil
}

func (w *world) onB(runs bool) string {
	if runs && w.quorum {
		return "b"
	}
	return ""
}

func (w *world) nodes() *snapshot.Objects {
	o := &snapshot.Objects{Name: "demo", Cluster: &v1alpha1.Cluster{}, Fresh: w.quorum}
	view := &v1alpha1.AgentView{ID: v1alpha1.ViewID{Number: 9, Coordinator: 2}, Quorate: true}
	for i, name := range []string{"a", "b", "c"} {
		n := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
		n.Status = v1alpha1.NodeStatus{ID: int32(i + 1), Generation: 1, Joins: 1, Agent: &v1alpha1.AgentStatus{Generation: 1}}
		if slices.Contains(w.confirmed, name) {
			n.Status.Fencing = &v1alpha1.NodeFencing{Generation: 1}
		}
		if w.up(name) {
			view.Members = append(view.Members, v1alpha1.AgentViewMember{ID: n.Status.ID, Generation: 1, ReachesAPI: true})
		}
		o.Nodes = append(o.Nodes, n)
	}
	o.Node("b").Status.Agent.View = view
	return o
}

// addGroup adds a group with one resource, which it returns.
func (w *world) addGroup(o *snapshot.Objects, name, owner string, instances map[string]v1alpha1.InstanceStatus) *v1alpha1.Resource {
	meta := metav1.ObjectMeta{Namespace: "demo", Name: name, UID: types.UID(name)}
	if name == snapshot.ControlPlaneGroup {
		meta.Namespace, meta.Labels = v1alpha1.SystemNamespace, map[string]string{snapshot.ControlPlaneLabel: "true"}
	}

	g := &v1alpha1.ResourceGroup{ObjectMeta: meta}
	g.Status.State = v1alpha1.GroupOffline
	if owner != "" {
		g.Status.State, g.Status.Owner = v1alpha1.GroupOnline, owner
		g.Status.Assignment = &v1alpha1.Assignment{Node: owner, NodeID: o.Node(owner).Status.ID, Generation: 1}
	}

	r := &v1alpha1.Resource{ObjectMeta: meta, Spec: v1alpha1.ResourceSpec{GroupName: name}}
	for _, node := range slices.Sorted(maps.Keys(instances)) {
		r.Spec.PostgreSQL = &v1alpha1.PostgreSQL{}
		r.Spec.PossibleOwners = append(r.Spec.PossibleOwners, node)
		agent := o.Node(node).Status.Agent
		agent.Instances = append(agent.Instances, v1alpha1.AgentInstance{UID: name, InstanceStatus: instances[node]})
	}
	o.Groups, o.Resources = append(o.Groups, g), append(o.Resources, r)
	return r
}

func (w *world) addAPI(s *State) {
	var owner string
	switch {
	case w.apiHost != "":
		if w.quorum && w.up(w.apiHost) && !w.rebuilding {
			owner = w.apiHost
		}
		w.addGroup(s.Objects, snapshot.ControlPlaneGroup, owner, nil).Spec.PossibleOwners = []string{w.apiHost}
	case w.apiReplicas != nil:
		owner = w.primaryOf(w.apiReplicas, "")
		w.addGroup(s.Objects, snapshot.ControlPlaneGroup, owner, w.apiReplicas)
	default:
		return
	}
	s.APIDown = owner == ""
	s.Local = s.APIDown
}

func (w *world) ForceQuorum(ctx context.Context, gone []string, _ string) error {
	return w.request(ctx, func() { w.quorum = true }, "force without %s", strings.Join(gone, ","))
}

func (w *world) ConfirmOff(ctx context.Context, node *v1alpha1.Node, _ string) error {
	return w.request(ctx, func() { w.confirmed = append(w.confirmed, node.Name) }, "confirm %s", node.Name)
}

func (w *world) AcceptCheckpoint(ctx context.Context, _ *v1alpha1.Resource, accept string) error {
	return w.request(ctx, func() {
		if accept == w.checkpoint+"/"+strings.Join(w.down, ",") {
			w.checkpoint = ""
		}
	}, "accept %s", accept)
}

func (w *world) Promote(ctx context.Context, r *v1alpha1.Resource, node, version string) error {
	return w.request(ctx, func() { w.consent = node }, "promote %s on %s from %s", r.Name, node, version)
}

func (w *world) Start(ctx context.Context, g *v1alpha1.ResourceGroup, node string) error {
	return w.request(ctx, func() {}, "start %s on %s", g.Name, node)
}

// RebuildAPI can be interrupted after it has pinned the API to this host.
func (w *world) RebuildAPI(ctx context.Context, _ io.Writer) error {
	if err := w.call(ctx); err != nil {
		return err
	}
	w.apiHost, w.rebuilding = "b", true
	return w.request(ctx, func() { w.rebuilding = false }, "rebuild")
}

func (w *world) Withdraw(ctx context.Context) error {
	w.consent = ""
	return ctx.Err()
}

// declare runs the command, and counts its questions.
func (w *world) declare(ctx context.Context, gone string) (printed string, questions int, err error) {
	var out strings.Builder
	c := Command{Cluster: w, Gone: strings.Split(gone, ","), Timeout: DefaultTimeout, Out: &out, Confirm: func(string) error {
		questions++
		return nil
	}}
	err = c.Run(ctx)
	return out.String(), questions, err
}

func refused(err error) bool {
	_, is := errors.AsType[RefusedError](err)
	return is
}
