package overview

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// ReasonAPIUnreachable is the reason of the finding that the API server has stopped answering the client.
	ReasonAPIUnreachable = "APIUnreachable"
	// ReasonLeaseForbidden is the reason of the notice that the client cannot check whether the statuses are current.
	ReasonLeaseForbidden = "LeaseForbidden"
)

// Silence says which sources of a cluster's status have timed out. Each time is when that source was last heard, and
// is zero for a source that has not timed out.
type Silence struct {
	Manager, Reporter, API time.Time
	// ReporterAlive says that the client has read the reporter's Lease and found it current.
	ReporterAlive bool
	// EtcdFull says that the API server has refused a write because etcd has exceeded its quota.
	EtcdFull bool
	// Forbidden says that the client may not read the manager's Lease.
	Forbidden bool
	// Host names the node whose agent has supplied the objects in place of the API server. HostDoubt says why their
	// statuses may be out of date; API is then set too.
	Host, HostDoubt string
	// HostMisses has the nodes that Host does not hear while it has no quorum, separated by commas.
	HostMisses string
}

// Stale returns the reasons why the states in the objects cannot be trusted, or nil if they are current.
func Stale(o *snapshot.Objects, s Silence) []Finding {
	var list []Finding
	add := func(since time.Time, f Finding) {
		if !since.IsZero() {
			f.Since = &metav1.Time{Time: since}
			list = append(list, f)
		}
	}
	if s.HostDoubt != "" {
		return []Finding{hostInDoubt(o, s)}
	}
	add(s.API, aboutCluster(o).has(problem.Cluster.Find(ReasonAPIUnreachable),
		"the API server is not responding: the state of nodes and groups is unknown"))
	lost := recoveryNeeded(o)
	if lost != nil {
		list = append(list, notQuorate(o, lost))
	}
	if s.EtcdFull && !s.Manager.IsZero() {
		return append(list, etcdFullFinding(o, s.Manager))
	}
	add(s.Manager, withoutManager(o))
	if o.Cluster == nil || lost != nil {
		return list
	}
	const reason = v1alpha1.ClusterReasonReporterSilent
	if c := meta.FindStatusCondition(o.Cluster.Status.Conditions, v1alpha1.ConditionReady); c != nil && c.Reason == reason {
		return append(list, notQuorate(o, c))
	}
	if o.Cluster.Status.Quorate {
		const message = "no node reports quorum any more: either quorum is lost and all groups are frozen or stopped, " +
			"or no member reaches the API server"
		add(s.Reporter, notQuorate(o, &metav1.Condition{Reason: reason, Message: message}))
	}
	return list
}

// recoveryNeeded returns the Cluster's condition Formed if it says that the objects do not describe what the hosts run, or else nil.
func recoveryNeeded(o *snapshot.Objects) *metav1.Condition {
	if o.Cluster == nil {
		return nil
	}
	c := meta.FindStatusCondition(o.Cluster.Status.Conditions, v1alpha1.ClusterConditionFormed)
	if c == nil || c.Reason != v1alpha1.ClusterReasonRecoveryNeeded {
		return nil
	}
	return c
}

func withoutManager(o *snapshot.Objects) Finding {
	const silent = "no manager is renewing its Lease: the state of nodes and groups is unknown"
	if o.Cluster != nil && o.Cluster.Spec.Autonomy == v1alpha1.AutonomyEnabled {
		return aboutCluster(o).has(problem.Cluster.Variant(ReasonManagerSilent, "Autonomy"),
			silent+"; the hosts decide failovers themselves, so groups may have moved from the nodes shown")
	}
	return aboutCluster(o).has(problem.Cluster.Find(ReasonManagerSilent),
		silent+", and no group fails over through the API server")
}

// unrecorded returns a notice if the objects come from an API that still lacks decisions of the hosts.
func unrecorded(o *snapshot.Objects, s Silence) []Finding {
	if s.Host != "" || !o.JournalPending() {
		return nil
	}
	return []Finding{aboutCluster(o).has(problem.Cluster.Find(problem.DecisionsNotRecorded),
		"the manager has not yet recorded what the hosts decided without it")}
}

// applySilence replaces the states that are no longer known, and puts the reasons first among the findings.
func (v *Overview) applySilence(o *snapshot.Objects, opts Options) {
	s := opts.Silence
	if !opts.ManagerSeen.IsZero() && opts.Now.Sub(opts.ManagerSeen) >= ManagerSilence {
		s.Manager = opts.ManagerSeen
	}
	if s.Forbidden {
		v.Findings = append(v.Findings, aboutCluster(o).has(problem.Cluster.Find(ReasonLeaseForbidden),
			"you lack permission to read the manager's Lease: if no manager is running, this status is out of date"))
	}
	if s.Host != "" && s.HostDoubt == "" {
		v.Findings = slices.Insert(v.Findings, 0, apiDown(o, s.Host))
	}
	causes := Stale(o, s)
	if len(causes) == 0 {
		v.Findings = append(v.Findings, unrecorded(o, s)...)
		return
	}
	v.Stale = true
	v.Findings = slices.Concat(causes, slices.DeleteFunc(v.Findings, func(f Finding) bool { return slices.ContainsFunc(causes, f.same) }))
	v.Quorum.markUnknown(s)
	for i := range v.Nodes {
		if n := &v.Nodes[i]; n.State != string(Unknown) {
			n.LastKnownState, n.State, n.Since = n.State, string(Unknown), causes[0].Since
		}
	}
	for i := range v.Groups {
		v.Groups[i].markUnknown(&causes[0])
	}
	for i := range v.Replicated {
		v.Replicated[i].markUnknown(&causes[0])
	}
}

// markUnknown clears the vote counts. A reporter that still renews its Lease proves quorum even without a manager.
func (q *Quorum) markUnknown(s Silence) {
	q.Quorate = q.Quorate && s.ReporterAlive
	q.VotesPresent, q.VotesRemoved, q.FailuresLeft, q.LossEndsQuorum, q.WitnessHolder = 0, 0, 0, nil, ""
	if q.Witness != string(v1alpha1.WitnessNone) {
		q.Witness = string(v1alpha1.WitnessUnknown)
	}
}

func (g *Group) markUnknown(cause *Finding) {
	g.LastKnownState, g.State = g.State, string(Unknown)
	g.Ready, g.Reason, g.Since = false, cause.Reason, cause.Since
	if cause.Reason == v1alpha1.ClusterReasonRecoveryNeeded {
		g.LastKnownState = "" // the object is new, and its state never came from a host
	}
}

// CurrentTrees is like Trees, but shows every group and resource as Unknown while the cluster's status is stale.
func CurrentTrees(o *snapshot.Objects, s Silence) []GroupTree {
	trees := Trees(o)
	for _, notice := range unrecorded(o, s) {
		for i := range trees {
			trees[i].addNotice(&notice)
		}
	}
	if causes := Stale(o, s); len(causes) > 0 {
		for i := range trees {
			trees[i].markUnknown(&causes[0])
			trees[i].Message = causes[0].Message
			markBranchesUnknown(trees[i].Resources, causes[0].Since)
		}
	}
	return trees
}

// addNotice shows the notice without hiding why a group is not ready.
func (t *GroupTree) addNotice(notice *Finding) {
	if !t.Ready && t.Message != "" {
		t.Message += "; " + notice.Message
		return
	}
	t.Reason = notice.Reason
	t.Message = notice.Message
}

func markBranchesUnknown(branches []Branch, since *metav1.Time) {
	for i := range branches {
		b := &branches[i]
		markBranchesUnknown(b.Needs, since)
		if b.Type == "" { // a dependency that does not exist has no state to lose
			continue
		}
		last := "last known: " + b.State
		if b.Message != "" {
			last += ": " + b.Message
		}
		b.State, b.Since, b.Message, b.WaitsFor = string(Unknown), since, last, nil
	}
}

// CurrentBalancers is like Balancers, but shows every member as Unknown while the cluster's status is stale.
func CurrentBalancers(o *snapshot.Objects, s Silence) []Balancer {
	list, causes := Balancers(o), Stale(o, s)
	if len(causes) == 0 {
		notices := unrecorded(o, s)
		for i := range list {
			list[i].Findings = append(list[i].Findings, notices...)
		}
		return list
	}
	for i := range list {
		list[i].Findings = causes
		for j := range list[i].Members {
			m := &list[i].Members[j]
			m.State, m.Connections, m.Message = string(Unknown), nil, ""
			for k := range m.Shares {
				m.Shares[k] = MemberShare{Rule: m.Shares[k].Rule}
			}
		}
	}
	return list
}

// HidesHealth reports whether the finding makes a verdict on the cluster impossible.
func (f *Finding) HidesHealth() bool {
	return f.Reason == ReasonManagerSilent || f.Reason == ReasonAPIUnreachable || f.Reason == v1alpha1.ReasonEtcdFull
}
