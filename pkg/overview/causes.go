package overview

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// storagePaused is lifecycle.ReasonStoragePaused, which the agent writes into a Resource's status.
const storagePaused = "StoragePaused"

// unseen says that no manager has looked at the cluster yet, which is one finding and not one for each object.
func unseen(o *snapshot.Objects) bool {
	return o.Cluster == nil || len(o.Cluster.Status.Conditions) == 0
}

func nodeFindings(o *snapshot.Objects, n *v1alpha1.Node) []Finding {
	var list []Finding
	ready := meta.FindStatusCondition(n.Status.Conditions, v1alpha1.ConditionReady)
	if f := nodeReadiness(o, n, ready); f != nil {
		list = append(list, *f)
	}
	if c := meta.FindStatusCondition(n.Status.Conditions, v1alpha1.NodeConditionQuarantined); c != nil && c.Status == metav1.ConditionTrue {
		clear := fmt.Sprintf("kubectl annotate nodes.quorate.io %s %s=yes", n.Name, v1alpha1.ClearQuarantineAnnotation)
		list = append(list, about(Warning, "Node", n.Name, c, "find out why the node kept failing, then run: "+clear))
	}
	if c := meta.FindStatusCondition(n.Status.Conditions, v1alpha1.NodeConditionAgentDisconnected); c != nil && c.Status == metav1.ConditionTrue {
		list = append(list, about(Warning, "Node", n.Name, c, disconnectedNext(c)))
	}
	if n.Spec.Maintenance {
		list = append(list, Finding{
			Severity: Notice, Kind: "Node", Name: n.Name, Reason: v1alpha1.ReasonMaintenance,
			Message: "the node is in maintenance: its groups are not started, stopped or moved",
			Next:    "set spec.maintenance to false when the work is done",
		})
	}
	excluded := snapshot.HasProblem(n.Status.Agent, v1alpha1.ProblemExcluded) // it is Down, but its agent runs and reports
	if agent := n.Status.Agent; agent != nil && ready != nil && (ready.Reason != v1alpha1.NodeReasonDown || excluded) {
		for _, p := range agent.Problems {
			list = append(list, Finding{
				Severity: Warning, Kind: "Node", Name: n.Name, Reason: p.Reason, Message: strings.TrimPrefix(p.Object+": "+p.Message, ": "),
				Next: problemNext(o, n.Name, p),
			})
		}
	}
	return list
}

// nodeReadiness says why a node is not Ready; nil when it is, or when another finding says it.
func nodeReadiness(o *snapshot.Objects, n *v1alpha1.Node, ready *metav1.Condition) *Finding {
	if ready == nil {
		if unseen(o) {
			return nil
		}
		return &Finding{
			Severity: Warning, Kind: "Node", Name: n.Name, Reason: v1alpha1.ReasonUnknown, Message: "no manager has reconciled the node yet", Next: checkManagers,
		}
	}
	if ready.Status == metav1.ConditionTrue || recoveryNeeded(o) != nil {
		return nil
	}
	next := readAgentLog(n.Name)
	switch ready.Reason {
	case v1alpha1.NodeReasonNoQuorateView, v1alpha1.NodeReasonAgentProblem, v1alpha1.NodeReasonQuarantined:
		return nil // the cluster's finding, or one of its own with all there is to say
	case v1alpha1.NodeReasonDown:
		next = "check the host's power and network, then " + checkAgent
		if snapshot.HasProblem(n.Status.Agent, v1alpha1.ProblemExcluded) {
			next = "repair the problems that the node reports; it then rejoins by itself"
		}
		if snapshot.ShutDownAsPlanned(n, o.Nodes) {
			next = "the node shut down as planned: wait for its reboot, power it on, or on the host: systemctl start quorate-agent"
		}
	case v1alpha1.NodeReasonJoining:
		next = checkAgent
	case v1alpha1.NodeReasonNotValidated:
		next = "fix the checks that fail on the node: kubectl quorate validate " + o.Name
	case v1alpha1.NodeReasonIncompatible:
		next = "install the version that the other nodes run; kubectl quorate version lists them"
	case v1alpha1.NodeReasonIDsExhausted:
		next = "add the host to another Cluster"
	}
	f := about(Warning, "Node", n.Name, ready, next)
	return &f
}

// groupFinding says what keeps a group from being as it is wanted; nil when it is, or when the cluster's own finding says it.
func groupFinding(o *snapshot.Objects, g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource) *Finding {
	ready := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.ConditionReady)
	f := &Finding{Kind: "ResourceGroup", Namespace: g.Namespace, Name: g.Name, Since: g.Status.Since}
	switch {
	case ready == nil && unseen(o):
		return nil
	case ready == nil:
		f.Severity, f.Reason, f.Message = Warning, v1alpha1.ReasonUnknown, "no manager has reconciled the group yet"
		f.Next = "kubectl get qcl " + g.Spec.ClusterName
		return f
	case ready.Reason == v1alpha1.GroupReasonNoQuorum && o.Cluster != nil && !o.Cluster.Status.Quorate:
		return nil
	case ready.Status == metav1.ConditionTrue && g.Spec.Maintenance:
		f.Severity, f.Reason, f.Message = Notice, v1alpha1.ReasonMaintenance, "the group is in maintenance and does not fail over"
		f.Next = "set spec.maintenance to false when the work is done"
		return f
	case ready.Status == metav1.ConditionTrue:
		return nil
	}
	f.Severity, f.Reason, f.Message = severity(g, ready.Reason), ready.Reason, ready.Message
	if c := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.ConditionAccepted); c != nil && c.Reason == ready.Reason {
		f.Since = &c.LastTransitionTime // a refused spec does not change the group's state
	}
	culprit := worst(resources)
	// The condition of a LoadBalanced group names the resource, but not the cause.
	if culprit != nil && (snapshot.Balanced(g) || !strings.Contains(f.Message, culprit.Name)) {
		f.Message += "; " + resourceSentence(culprit)
	}
	f.Next = groupNext(g, ready.Reason, culprit)
	if neverOnline(o, g, culprit) {
		f.Next = culprit.Name + " has never been online, so its failure does not move the group or stop resources that do not depend on it: check its spec; " + f.Next
	}
	return f
}

// storageFinding warns of a resource that waits for its disk while the group is still Ready; nil if there is none.
func storageFinding(g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource) *Finding {
	for _, r := range resources {
		if st := &r.Status; st.State == v1alpha1.ResourceOnline && (st.Reason == storagePaused || st.Reason == string(model.PreconditionStorage)) {
			return &Finding{
				Severity: Warning, Kind: "ResourceGroup", Namespace: g.Namespace, Name: g.Name, Reason: st.Reason, Message: resourceSentence(r),
				Next: "check the array and the host's paths to it; after storagePauseTimeout the group moves if another node reaches the disk",
			}
		}
		for _, m := range r.Status.Members {
			if snapshot.SharedWriters(r) && m.State == v1alpha1.ResourceOnline && m.Reason != "" {
				return &Finding{
					Severity: Warning, Kind: "ResourceGroup", Namespace: g.Namespace, Name: g.Name, Reason: m.Reason,
					Message: r.Name + " on " + m.Node + ": " + m.Message, Next: "kubectl describe qnode " + m.Node,
				}
			}
		}
	}
	return nil
}

func severity(g *v1alpha1.ResourceGroup, reason string) Severity {
	switch {
	case reason == v1alpha1.ReasonMaintenance && g.Status.State == v1alpha1.GroupOffline && g.Spec.DesiredState != v1alpha1.DesiredOffline:
		return Warning // nothing serves its clients, as after a reboot of its node
	case reason == string(model.ReasonPriorityZero) || reason == v1alpha1.GroupReasonDeleting || reason == v1alpha1.ReasonMaintenance:
		return Notice
	case g.Status.State == v1alpha1.GroupPending, g.Status.State == v1alpha1.GroupOnline:
		return Warning
	}
	return Error
}

// worst is the resource that explains most: one that has failed, or else one that is on its way.
func worst(resources []*v1alpha1.Resource) *v1alpha1.Resource {
	var found *v1alpha1.Resource
	for _, r := range resources {
		switch st := r.Status.State; {
		case st == v1alpha1.ResourceFailed:
			return r
		case found == nil && (st == v1alpha1.ResourceOnlinePending || st == v1alpha1.ResourceOfflinePending):
			found = r
		}
	}
	return found
}

func resourceSentence(r *v1alpha1.Resource) string {
	text := r.Name + " is " + string(r.Status.State)
	if why := cmp.Or(r.Status.Message, r.Status.Reason); why != "" {
		text += ": " + why
	}
	return text
}

// neverOnline reports whether the resource has failed without ever having been online. Older agents do not record that.
func neverOnline(o *snapshot.Objects, g *v1alpha1.ResourceGroup, r *v1alpha1.Resource) bool {
	recorded := o.Cluster != nil && o.Cluster.Status.FunctionalLevel >= version.Level3 && !snapshot.Balanced(g)
	return recorded && r != nil && r.Status.State == v1alpha1.ResourceFailed && !r.Status.Provisioned
}

func retryStep(g *v1alpha1.ResourceGroup, r *v1alpha1.Resource) string {
	step := "to retry now: kubectl quorate online " + g.Name + " -n " + g.Namespace
	if r.Spec.RetryPeriodOnFailure == nil && r.Spec.Restart.Policy != v1alpha1.RestartNever {
		return "it is retried at least once a minute; " + step
	}
	return step
}

func groupNext(g *v1alpha1.ResourceGroup, reason string, culprit *v1alpha1.Resource) string {
	in := " -n " + g.Namespace
	switch reason {
	case v1alpha1.GroupReasonResourceInvalid:
		return "correct the manifest and apply it again, or revert the change of the Cluster that made it invalid"
	case v1alpha1.ReasonMaintenance:
		return "set spec.maintenance to false on the group, its node and the cluster when the maintenance is over"
	case v1alpha1.GroupReasonUnknownNode, v1alpha1.GroupReasonDependencyCycle, v1alpha1.ReasonInvalid,
		v1alpha1.ReasonUndecodable:
		return "correct the manifest, and apply it again"
	case string(model.ReasonPriorityZero):
		return "kubectl quorate move " + g.Name + " best" + in
	case v1alpha1.GroupReasonWaitingForStop:
		if a := g.Status.Assignment; a != nil && len(a.Unproven) > 0 {
			confirm := "quorate-agent fence confirm --node " + a.Unproven[0].Node + " --generation last --reason TEXT"
			return "wait for the stop, or power off " + a.Unproven[0].Node + " if it hangs; once you are certain that it is off, run on another host: " + confirm
		}
	case v1alpha1.GroupReasonDeleting:
		return "kubectl quorate tree " + g.Name + in
	}
	switch {
	case culprit != nil && culprit.Status.State == v1alpha1.ResourceFailed:
		return "kubectl quorate logs res/" + culprit.Name + in + "; " + retryStep(g, culprit)
	case g.Status.State == v1alpha1.GroupPending:
		return "kubectl quorate events rg/" + g.Name + in + " --follow"
	}
	return "kubectl quorate explain rg/" + g.Name + in
}
