package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Severity is how bad a finding is.
type Severity string

// Severities, the worst first.
const (
	// Error keeps something from serving its clients.
	Error Severity = "Error"
	// Warning serves, with less between it and an outage than there should be; or is on its way.
	Warning Severity = "Warning"
	// Notice is as somebody has wanted it, or how the cluster is built. It makes no cluster unhealthy.
	Notice Severity = "Notice"
)

// ManagerSilence is the age of Options.ManagerSeen at which the manager counts as silent. Options.Silence takes effect at once.
const ManagerSilence = time.Minute

// ReasonManagerSilent is the reason of the finding that no manager is at work: what the statuses say may be old.
const ReasonManagerSilent = "ManagerSilent"

// Finding is something that is worth a look.
type Finding struct {
	Severity Severity `json:"severity"`
	// Kind, Namespace and Name are the object that it is about.
	Kind      string `json:"kind"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name"`
	// Reason is a CamelCase word, as in the object's conditions.
	Reason  string `json:"reason"`
	Message string `json:"message"`
	// Next is what to do: a command, or a sentence.
	Next  string       `json:"next,omitempty"`
	Since *metav1.Time `json:"since,omitempty"`
}

// Object names what the finding is about, as kubectl takes it.
func (f *Finding) Object() string {
	short := map[string]string{"Cluster": "qcl/", "QuorumConfig": "qq/", "Node": "qnode/", "ResourceGroup": "rg/"}[f.Kind]
	if f.Kind == "Resource" && f.Reason == v1alpha1.ResourceReasonGroupNotFound {
		short = "res/" // other findings about resources are about balancers, whose commands take the bare name
	}
	if f.Namespace != "" {
		return short + f.Name + " -n " + f.Namespace
	}
	return short + f.Name
}

func findings(o *snapshot.Objects, now time.Time) []Finding {
	list := slices.Concat(clusterFindings(o), quorumFindings(o), duplicateFindings(o, now), controlPlaneFindings(o), rollFindings(o))
	for _, n := range o.Nodes {
		list = append(list, nodeFindings(o, n)...)
		list = append(list, deletionFindings(o, n)...)
	}
	if recoveryNeeded(o) == nil { // until the recovery, the groups' statuses say nothing about the hosts
		byGroup := o.ResourcesByGroup()
		for _, g := range o.Groups {
			resources := byGroup[snapshot.Key(g)]
			if f := cmp.Or(blockedFinding(g, resources), groupFinding(o, g, resources), storageFinding(g, resources)); f != nil {
				list = append(list, *f)
			}
			list = append(list, checkpointFindings(g, resources)...)
			list = append(list, replicaFindings(g, resources)...)
		}
	}
	rank := []Severity{Error, Warning, Notice}
	slices.SortStableFunc(list, func(a, b Finding) int {
		return cmp.Compare(slices.Index(rank, a.Severity), slices.Index(rank, b.Severity))
	})
	return list
}

// about begins a finding from a condition, which says since when.
func about(s Severity, kind, name string, c *metav1.Condition, next string) Finding {
	return Finding{Severity: s, Kind: kind, Name: name, Reason: c.Reason, Message: c.Message, Since: &c.LastTransitionTime, Next: next}
}

func clusterFindings(o *snapshot.Objects) []Finding {
	if o.Cluster == nil {
		return []Finding{{
			Severity: Error, Kind: "Cluster", Name: o.Name, Reason: v1alpha1.ReasonClusterNotFound, Message: "there is no such Cluster", Next: "apply its manifest",
		}}
	}
	st := &o.Cluster.Status
	if len(st.Conditions) == 0 {
		return []Finding{{
			Severity: Error, Kind: "Cluster", Name: o.Name, Reason: v1alpha1.ReasonUnknown, Message: "no manager has reconciled the cluster yet",
			Next: checkManagers,
		}}
	}
	var list []Finding
	if ready := meta.FindStatusCondition(st.Conditions, v1alpha1.ConditionReady); ready != nil && ready.Status != metav1.ConditionTrue &&
		ready.Reason != v1alpha1.ClusterReasonNodesMissing { // the nodes are findings of their own
		list = append(list, about(Error, "Cluster", o.Name, ready, clusterNext(o, ready.Reason)))
	}
	if c := meta.FindStatusCondition(st.Conditions, v1alpha1.ClusterConditionNetworksUp); st.Quorate && c != nil && c.Status == metav1.ConditionFalse {
		list = append(list, about(Warning, "Cluster", o.Name, c, "check the cables and switches between these nodes: kubectl describe qcl "+o.Name))
	}
	if c := meta.FindStatusCondition(st.Conditions, v1alpha1.ClusterConditionNodesEnrolled); c != nil && c.Status == metav1.ConditionFalse {
		list = append(list, about(Warning, "Cluster", o.Name, c, "run kubectl describe node NAME for each listed node"))
	}
	list = append(list, versionFindings(o)...)
	if st.Access != nil && st.Access.Message != "" {
		list = append(list, Finding{
			Severity: Warning, Kind: "Cluster", Name: o.Name, Reason: "AccessNotOnline",
			Message: "the cluster's virtual IP or DNS name (spec.access): " + st.Access.Message,
			Next:    "kubectl describe qcl " + o.Name,
		})
	}
	if o.Cluster.Spec.Maintenance {
		list = append(list, Finding{
			Severity: Notice, Kind: "Cluster", Name: o.Name, Reason: v1alpha1.ReasonMaintenance,
			Message: "the cluster is in maintenance: no group fails over", Next: "set spec.maintenance to false when the work is done",
		})
	}
	return list
}

func versionFindings(o *snapshot.Objects) []Finding {
	c := meta.FindStatusCondition(o.Cluster.Status.Conditions, v1alpha1.ClusterConditionUpgraded)
	if c == nil || c.Status != metav1.ConditionFalse {
		return nil
	}
	severity := Notice // an upgrade is as somebody has wanted it
	if c.Reason == v1alpha1.ClusterReasonIncompatibleVersions {
		severity = Warning
	}
	return []Finding{about(severity, "Cluster", o.Name, c, "finish the upgrade; kubectl quorate version lists the version of each component")}
}

func clusterNext(o *snapshot.Objects, reason string) string {
	switch reason {
	case v1alpha1.ClusterReasonRecoveryNeeded:
		return "kubectl quorate recover --host USER@HOST (see " + manual.URL + "how-to/recover.md); the groups keep running, so do not reboot the hosts"
	case v1alpha1.ClusterReasonNoQuorumConfig:
		return "apply a QuorumConfig named " + o.Name
	case v1alpha1.ClusterReasonWaitingForNodes, v1alpha1.ClusterReasonForming:
		var silent []string
		for _, n := range o.Nodes {
			if n.Status.Agent == nil {
				silent = append(silent, n.Name)
			}
		}
		if len(silent) > 0 {
			return "start quorate-agent on " + strings.Join(silent, ", ")
		}
		return "wait for the cluster to form; if it does not, run `quorate-agent status` on the hosts"
	}
	next := "run `quorate-agent quorum status` on each host; restore the hosts or networks that are down"
	if reason == v1alpha1.ClusterReasonReporterSilent {
		next = "on a host, `quorate-agent status` shows the last API error; without quorum, " + next
	}
	if voter := onlyVoter(o.Quorum); voter != "" {
		next += "; " + voter + " had the only vote, so the others wait for it"
	}
	return next
}

// onlyVoter returns the node that was last reported to hold the only vote of several nodes, or "".
func onlyVoter(q *v1alpha1.QuorumConfig) string {
	if q == nil || len(q.Status.Votes) < 2 || q.Status.Witness != nil && q.Status.Witness.Votes {
		return ""
	}
	voters := slices.DeleteFunc(slices.Clone(q.Status.Votes), func(v v1alpha1.NodeVote) bool { return v.Current == 0 })
	if len(voters) != 1 {
		return ""
	}
	return voters[0].Node
}

func stateNotWritable(n *v1alpha1.Node) bool {
	return snapshot.HasProblem(n.Status.Agent, v1alpha1.ProblemStateNotWritable)
}

func quorumFindings(o *snapshot.Objects) []Finding {
	if o.Quorum == nil || o.Cluster == nil || !o.Cluster.Status.Quorate {
		return nil
	}
	var list []Finding
	st := &o.Quorum.Status
	if c := meta.FindStatusCondition(st.Conditions, v1alpha1.ConditionAccepted); c != nil && c.Status == metav1.ConditionFalse {
		list = append(list, about(Warning, "QuorumConfig", o.Name, c, "correct its manifest"))
	}
	if c := meta.FindStatusCondition(st.Conditions, v1alpha1.ConditionReady); c != nil && c.Status == metav1.ConditionFalse {
		f := about(Warning, "QuorumConfig", o.Name, c, "kubectl describe qq "+o.Name)
		if st.Witness != nil && st.Witness.Message != "" {
			f.Message += ". " + st.Witness.Message
		}
		list = append(list, f)
	}
	if st.Forced {
		list = append(list, Finding{
			Severity: Warning, Kind: "QuorumConfig", Name: o.Name, Reason: "QuorumForced",
			Message: "an operator forced quorum: split brain is possible unless the excluded hosts stay off",
			Next:    "bring back a majority of the nodes; forced quorum then ends automatically",
		})
	}
	if cl := &o.Cluster.Status; cl.FailuresLeft == 0 && cl.NodesTotal > 1 {
		// Which nodes are down is a finding of its own; this says what it means.
		f := Finding{
			Severity: Notice, Kind: "QuorumConfig", Name: o.Name, Reason: "NoMargin", Message: "one more failure may cause loss of quorum",
			Next: marginNext(o),
		}
		if len(cl.LossEndsQuorum) > 0 {
			f.Message = fmt.Sprintf("the cluster loses quorum if %s fails", strings.Join(cl.LossEndsQuorum, " or "))
		}
		list = append(list, f)
	}
	return list
}

// marginNext is the next step for a cluster that survives no further failure.
func marginNext(o *snapshot.Objects) string {
	if slices.ContainsFunc(o.Nodes, stateNotWritable) {
		return "repair the disk of each node that reports StateNotWritable, and bring back any node that is down"
	}
	first := "add a node"
	if o.Cluster.Status.NodesUp < o.Cluster.Status.NodesTotal {
		first = "bring back the nodes that are down"
	}
	switch {
	case o.Quorum.Spec.Witness != nil:
		return first + ", or repair the witness"
	case o.Standalone():
		return first + ", or add a third vote: run `quorate-arbiter add " + o.Name + "` on another machine"
	}
	return first + ", or give the cluster a witness"
}
