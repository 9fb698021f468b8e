// Package overview says in one look how a cluster is: what is wrong first, with the reason and the next step, then votes, nodes and groups.
// It goes by the statuses that managers and agents have written, and decides nothing itself.
package overview

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Health is the verdict on a cluster.
type Health string

// Verdicts.
const (
	// Healthy has no error and no warning; there may be notices.
	Healthy Health = "Healthy"
	// Unhealthy has something that somebody should look at.
	Unhealthy Health = "Unhealthy"
	// Degraded is how people are shown an Unhealthy cluster that still serves everything. Only Verdict returns it.
	Degraded Health = "Degraded"
	// Unknown cannot be told: nobody keeps the statuses up to date.
	Unknown Health = "Unknown"
)

// Overview is how a cluster is.
type Overview struct {
	Cluster string `json:"cluster"`
	Health  Health `json:"health"`
	// Stale says that the statuses are out of date. Nodes and groups are Unknown, and the first findings give the cause.
	Stale bool `json:"stale,omitempty"`
	// Findings are what is wrong, the worst first.
	Findings []Finding `json:"findings"`
	Quorum   Quorum    `json:"quorum"`
	// FunctionalLevel is what the cluster uses of what its agents and managers can do; 0 while that is not known.
	FunctionalLevel int32 `json:"functionalLevel,omitempty"`
	// Nodes are all nodes: those that are not simply Up first, then by name.
	Nodes []Node `json:"nodes"`
	// Groups are all groups: those that are not as they are wanted first, then by name.
	Groups []Group `json:"groups"`
	// MoreGroups is how many groups there are besides these, all of them as they are wanted; 0 unless few were asked for.
	MoreGroups int `json:"moreGroups,omitempty"`
	// Replicated are the promotable resources that should be online.
	Replicated []Replicated `json:"replicated,omitempty"`
}

// Quorum is how the votes stand.
type Quorum struct {
	Quorate       bool  `json:"quorate"`
	VotesPresent  int32 `json:"votesPresent"`
	VotesRequired int32 `json:"votesRequired"`
	// VotesRemoved is how many of the nodes' configured votes do not count now because of dynamic votes.
	VotesRemoved int32 `json:"votesRemoved,omitempty"`
	// FailuresLeft is how many more nodes may fail, one after the other, before quorum is lost.
	FailuresLeft int32 `json:"failuresLeft"`
	// LossEndsQuorum names the nodes, and "witness", each of which would take quorum with it now.
	LossEndsQuorum []string `json:"lossEndsQuorum,omitempty"`
	Witness        string   `json:"witness"`
	WitnessHolder  string   `json:"witnessHolder,omitempty"`
	Forced         bool     `json:"forced,omitempty"`
}

// Node is one row of the nodes.
type Node struct {
	Name  string `json:"name"`
	State string `json:"state"`
	// LastKnownState is the recorded state while that is stale.
	LastKnownState string `json:"lastKnownState,omitempty"`
	// Groups is how many groups the node has, members of groups of mode LoadBalanced included.
	Groups int          `json:"groups"`
	Since  *metav1.Time `json:"since,omitempty"`
	// Notes are what else there is to know, such as Drained or Quarantined.
	Notes   []string `json:"notes,omitempty"`
	ID      int32    `json:"id,omitempty"`
	Version string   `json:"version,omitempty"`
}

func (n *Node) well() bool { return n.State == string(v1alpha1.NodeUp) && len(n.Notes) == 0 }

// Group is one row of the groups.
type Group struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	State     string `json:"state"`
	// LastKnownState is the recorded state while that is stale. Node is then the last known owner.
	LastKnownState string `json:"lastKnownState,omitempty"`
	// Ready says that the group is as it is wanted.
	Ready bool `json:"ready"`
	// Node has the group; for mode LoadBalanced it is how many members are online, such as 2/3.
	Node         string       `json:"node,omitempty"`
	Since        *metav1.Time `json:"since,omitempty"`
	LastFailover *metav1.Time `json:"lastFailover,omitempty"`
	Reason       string       `json:"reason,omitempty"`
	Epoch        int64        `json:"epoch,omitempty"`
	// Migration describes the live migration of the group's virtual machine, or the failure of the last one.
	Migration string `json:"migration,omitempty"`
	// Takeover is set by AddTakeovers for a group that has an owner.
	Takeover *Takeover `json:"takeover,omitempty"`
}

// Options are what the objects do not tell.
type Options struct {
	Now time.Time
	// ManagerSeen is when the leading manager last gave a sign of life; zero when that is not known.
	ManagerSeen time.Time
	// Silence names the sources of status that the caller has seen time out.
	Silence Silence
	// Others are groups that are not among the objects; nil for none.
	Others *Others
}

// Others are groups of which there is nothing to say but where they are: each is as it is wanted, is of mode Failover and has no maintenance. One
// screen shows no more of most groups of a large cluster.
type Others struct {
	Groups int
	// OnNode is how many of them each node has, by its name.
	OnNode map[string]int
}

// Of looks at the objects of a cluster. Resources are needed only of groups that Wanting names: they say why.
func Of(o *snapshot.Objects, opts Options) *Overview {
	v := &Overview{
		Cluster: o.Name, Findings: []Finding{}, Quorum: quorumOf(o), Nodes: make([]Node, 0, len(o.Nodes)), Groups: make([]Group, 0, len(o.Groups)),
	}
	has := map[string]int{}
	if opts.Others != nil {
		v.MoreGroups = opts.Others.Groups
		maps.Copy(has, opts.Others.OnNode)
	}
	for _, g := range o.Groups {
		v.Groups = append(v.Groups, groupOf(g))
		if g.Status.Owner != "" {
			has[g.Status.Owner]++
		}
		for i := range g.Status.Members {
			if !g.Status.Members[i].Withdrawn {
				has[g.Status.Members[i].Node]++
			}
		}
	}
	slices.SortStableFunc(v.Groups, func(a, b Group) int {
		// The slash makes it the order in which the API server has them.
		return cmp.Or(order(a.Ready, b.Ready), cmp.Compare(a.Namespace+"/", b.Namespace+"/"), cmp.Compare(a.Name, b.Name))
	})
	for _, n := range o.Nodes {
		row := nodeOf(n)
		row.Groups = has[n.Name]
		v.Nodes = append(v.Nodes, row)
	}
	slices.SortStableFunc(v.Nodes, func(a, b Node) int { return order(a.well(), b.well()) })
	if o.Cluster != nil {
		v.FunctionalLevel = o.Cluster.Status.FunctionalLevel
	}
	v.Findings, v.Replicated = append(v.Findings, findings(o, opts.Now)...), replicatedOf(o)
	v.applySilence(o, opts)
	v.addMigrations(o)
	v.Health = v.judge(o)
	return v
}

func order(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

func (v *Overview) judge(o *snapshot.Objects) Health {
	health := Healthy
	for i := range v.Findings {
		switch {
		case v.Findings[i].HidesHealth():
			return Unknown
		case v.Findings[i].Severity != Notice:
			health = Unhealthy
		case v.Findings[i].Unverified && health == Healthy:
			health = Unknown
		}
	}
	if o.Cluster == nil || len(o.Cluster.Status.Conditions) == 0 {
		return Unknown // no manager has ever looked at it
	}
	return health
}

// Verdict is the health as people are shown it. Scripts get Health, which does not distinguish Degraded from Unhealthy.
func (v *Overview) Verdict() Health {
	if v.Health != Unhealthy {
		return v.Health
	}
	for i := range v.Findings {
		if v.interruptsService(&v.Findings[i]) {
			return Unhealthy
		}
	}
	return Degraded
}

// interruptsService reports whether the finding means that some clients are not served.
func (v *Overview) interruptsService(f *Finding) bool {
	if f.Severity != Warning || f.Kind != "ResourceGroup" {
		return f.Severity == Error
	}
	if f.Reason == storagePaused || f.Reason == string(model.PreconditionStorage) {
		return true // the group is Online, but its I/O hangs
	}
	return slices.ContainsFunc(v.Groups, func(g Group) bool {
		return g.Name == f.Name && g.Namespace == f.Namespace && !g.Ready && g.State != string(v1alpha1.GroupOnline)
	})
}

func quorumOf(o *snapshot.Objects) Quorum {
	q := Quorum{Witness: string(v1alpha1.WitnessNone)}
	if o.Cluster != nil {
		st := &o.Cluster.Status
		q.Quorate, q.FailuresLeft, q.LossEndsQuorum = st.Quorate, st.FailuresLeft, st.LossEndsQuorum
	}
	if o.Quorum != nil {
		st := &o.Quorum.Status
		q.VotesPresent, q.VotesRequired, q.Forced = st.VotesPresent, st.VotesRequired, st.Forced
		q.VotesRemoved = votesRemoved(o.Quorum)
		if st.Witness != nil {
			q.Witness, q.WitnessHolder = string(st.Witness.State), st.Witness.Holder
		}
	}
	return q
}

func votesRemoved(q *v1alpha1.QuorumConfig) int32 {
	if dynamic := q.Spec.DynamicVotes; dynamic != nil && !*dynamic || q.Spec.Mode == v1alpha1.QuorumDiskOnly || q.Status.Forced {
		return 0
	}
	var removed int32
	for _, v := range q.Status.Votes {
		removed += max(0, v.Configured-v.Current)
	}
	return removed
}

func nodeOf(n *v1alpha1.Node) Node {
	row := Node{Name: n.Name, State: cmp.Or(string(n.Status.State), string(v1alpha1.NodeJoining)), ID: n.Status.ID}
	if n.Status.Agent != nil {
		row.Version = n.Status.Agent.Version
	}
	ready := meta.FindStatusCondition(n.Status.Conditions, v1alpha1.ConditionReady)
	switch {
	case row.State == string(v1alpha1.NodeUp) && n.Status.JoinedAt != nil:
		row.Since = n.Status.JoinedAt
	case ready != nil:
		row.Since = stateSince(n, ready)
	}
	switch {
	case n.Spec.Availability == v1alpha1.AvailabilityDrained && meta.IsStatusConditionTrue(n.Status.Conditions, v1alpha1.NodeConditionDrained):
		row.Notes = append(row.Notes, "drained")
	case n.Spec.Availability == v1alpha1.AvailabilityDrained:
		row.Notes = append(row.Notes, "draining")
	case n.Status.Cordoned:
		row.Notes = append(row.Notes, "cordoned")
	}
	if meta.IsStatusConditionTrue(n.Status.Conditions, v1alpha1.NodeConditionQuarantined) {
		row.Notes = append(row.Notes, "quarantined")
	}
	if ready != nil && ready.Reason == v1alpha1.NodeReasonIncompatible {
		row.Notes = append(row.Notes, "incompatible version")
	}
	if meta.IsStatusConditionTrue(n.Status.Conditions, v1alpha1.NodeConditionAgentDisconnected) {
		row.Notes = append(row.Notes, "API server unreachable")
	}
	if n.Spec.Maintenance {
		row.Notes = append(row.Notes, "maintenance")
	}
	if n.Spec.Votes != nil && *n.Spec.Votes == 0 {
		row.Notes = append(row.Notes, "no vote")
	}
	return row
}

func groupOf(g *v1alpha1.ResourceGroup) Group {
	st := &g.Status
	row := Group{Namespace: g.Namespace, Name: g.Name, State: cmp.Or(string(st.State), string(v1alpha1.GroupOffline)), Node: st.Owner, Since: st.Since}
	if snapshot.Balanced(g) {
		row.Node = st.MembersOnline
	}
	if st.LastFailover != nil {
		row.LastFailover = st.LastFailover.Time
	}
	if st.Assignment != nil {
		row.Epoch = st.Assignment.Epoch
	}
	if ready := meta.FindStatusCondition(st.Conditions, v1alpha1.ConditionReady); ready != nil {
		row.Ready, row.Reason = ready.Status == metav1.ConditionTrue, ready.Reason
	}
	return row
}

// Wanting are the namespaces of groups that are not as they are wanted and whose resources may say why.
func Wanting(groups []*v1alpha1.ResourceGroup) []string {
	var list []string
	for _, g := range groups {
		if meta.IsStatusConditionFalse(g.Status.Conditions, v1alpha1.ConditionReady) && !slices.Contains(list, g.Namespace) {
			list = append(list, g.Namespace)
		}
	}
	slices.Sort(list)
	return list
}
