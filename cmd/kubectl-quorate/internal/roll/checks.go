package roll

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/snapshot"
)

// witnessName stands for the witness in --ignore.
const witnessName = "witness"

// unhealthy lists what is wrong with the cluster, apart from the ignored nodes and groups.
func unhealthy(o *snapshot.Objects, ignored []string) []string {
	if !o.Cluster.Status.Quorate {
		return []string{"the cluster has no quorum"}
	}
	var problems []string
	if o.Quorum != nil && !slices.Contains(ignored, witnessName) {
		problems = notReady("quorum", o.Quorum.Status.Conditions)
	}
	for _, n := range o.Nodes {
		switch missing := absence(n); {
		case slices.Contains(ignored, n.Name):
		case missing != nil:
			problems = append(problems, missing...)
		default:
			problems = append(problems, notReady(n.Name, n.Status.Conditions)...)
		}
	}
	for _, g := range o.Groups {
		if !serves(g) && !slices.Contains(ignored, key(g)) {
			problems = append(problems, autonomy.Where(g))
		}
	}
	return append(problems, laggingReplicas(o, ignored)...)
}

func notReady(name string, conditions []metav1.Condition) []string {
	switch ready := meta.FindStatusCondition(conditions, v1alpha1.ConditionReady); {
	case ready == nil:
		return []string{name + " has no status yet"}
	case ready.Status != metav1.ConditionTrue:
		return []string{name + " is not ready: " + ready.Message}
	}
	return nil
}

// absence says why the node does not count as a member with a current status. It returns nil if it does.
func absence(n *v1alpha1.Node) []string {
	agent := n.Status.Agent
	switch {
	case n.Status.State != v1alpha1.NodeUp && n.Status.State != v1alpha1.NodePaused:
		return []string{fmt.Sprintf("%s is %s", n.Name, cmp.Or(n.Status.State, v1alpha1.NodeUnknown))}
	case agent == nil || meta.IsStatusConditionTrue(n.Status.Conditions, v1alpha1.NodeConditionAgentDisconnected):
		return []string{"the agent of " + n.Name + " does not reach the API server"}
	case agent.Shutdown != nil && agent.Shutdown.InProgress:
		return []string{n.Name + " is shutting down"}
	case agent.Generation != n.Status.Generation || n.Status.ObservedGeneration < n.Generation:
		return []string{"the status of " + n.Name + " is not up to date"}
	}
	return nil
}

func serves(g *v1alpha1.ResourceGroup) bool {
	return g.Spec.DesiredState == v1alpha1.DesiredOffline || g.Status.State == v1alpha1.GroupOnline ||
		meta.IsStatusConditionTrue(g.Status.Conditions, v1alpha1.ConditionReady)
}

func key(g *v1alpha1.ResourceGroup) string { return snapshot.Key(g).String() }

func groupKey(r *v1alpha1.Resource) string { return r.Namespace + "/" + r.Spec.GroupName }

func findGroup(o *snapshot.Objects, name string) *v1alpha1.ResourceGroup {
	if i := slices.IndexFunc(o.Groups, func(g *v1alpha1.ResourceGroup) bool { return key(g) == name }); i >= 0 {
		return o.Groups[i]
	}
	return nil
}

// replicated returns the resources that should have running replicas.
func replicated(o *snapshot.Objects) []*v1alpha1.Resource {
	return slices.DeleteFunc(replication.Promotable(o.Resources), func(r *v1alpha1.Resource) bool {
		return !replication.Wanted(findGroup(o, groupKey(r)), r)
	})
}

func laggingReplicas(o *snapshot.Objects, ignored []string) []string {
	var problems []string
	for _, r := range replicated(o) {
		for _, i := range r.Status.Instances {
			if !i.Fit && !slices.Contains(ignored, i.Node) && !slices.Contains(ignored, groupKey(r)) {
				problems = append(problems, fmt.Sprintf("the replica of %s/%s on %s has not caught up: %s", r.Namespace, r.Name, i.Node, cmp.Or(i.Message, i.Reason)))
			}
		}
	}
	return problems
}

// impact is what it costs to take a host out of the cluster.
type impact struct {
	// interrupted are the groups that cannot move away.
	interrupted []string
	// downtime describes each loss of service. The operator must accept these.
	downtime []string
	warnings []string
	// machines are the virtual machines that move, and machineTime is how long they may take.
	machines    []*v1alpha1.Resource
	machineTime time.Duration
}

// impactOf predicts the drain and the absence of a node.
func impactOf(o *snapshot.Objects, n *v1alpha1.Node, now time.Time) (impact, error) {
	plan := operation.Drain(o, n, false)
	if err := plan.Predict(o, now, true); err != nil {
		return impact{}, err
	}
	causes := maps.Clone(plan.Waits)
	for group, why := range plan.Follows.Unplaced {
		causes[group] = cmp.Or(causes[group], why.Message, why.Reason)
	}
	result := impact{interrupted: slices.Sorted(maps.Keys(causes)), downtime: blockedCommits(o, n.Name)}
	result.machines = plan.MovedMachines(o)
	result.machineTime = plan.MachineTime(o)
	for _, group := range result.interrupted {
		if g := findGroup(o, group); g != nil && snapshot.IsControlPlane(g) {
			result.warnings = append(result.warnings, "the API server cannot leave "+n.Name+", and is unavailable while that host is down")
		} else {
			result.downtime = append(result.downtime, fmt.Sprintf("%s cannot run without %s: %s", group, n.Name, causes[group]))
		}
	}
	switch {
	case !slices.Contains(o.Cluster.Status.LossEndsQuorum, n.Name):
	case handsOverVote(o, n):
		result.warnings = append(result.warnings, plan.Warning)
	default:
		result.downtime = append(result.downtime, "the cluster has no quorum without "+n.Name)
	}
	return result, nil
}

// handsOverVote reports whether another node would take the node's vote in a clean shutdown.
func handsOverVote(o *snapshot.Objects, n *v1alpha1.Node) bool {
	dynamic := o.Quorum == nil || o.Quorum.Spec.DynamicVotes == nil || *o.Quorum.Spec.DynamicVotes
	return dynamic && slices.ContainsFunc(o.Nodes, func(other *v1alpha1.Node) bool {
		return other.Name != n.Name && snapshot.MayVote(other) && absence(other) == nil
	})
}

// blockedCommits lists the databases that would have too few standbys without the node.
func blockedCommits(o *snapshot.Objects, node string) []string {
	var problems []string
	for _, r := range replicated(o) {
		if r.Spec.PostgreSQL == nil || r.Spec.PostgreSQL.MinSynchronousStandbys == 0 {
			continue
		}
		others := slices.DeleteFunc(slices.Clone(r.Status.Instances), func(i v1alpha1.ResourceInstance) bool { return i.Node == node || !i.Fit })
		if standbys := len(others) - 1; standbys < int(r.Spec.PostgreSQL.MinSynchronousStandbys) {
			problems = append(problems, fmt.Sprintf("%s/%s cannot commit without %s, because of minSynchronousStandbys", r.Namespace, r.Name, node))
		}
	}
	return problems
}

// apiHostLast moves the host of the API server to the end. server is the host part of the API server's URL.
func apiHostLast(o *snapshot.Objects, nodes []string, server string) []string {
	var first, last []string
	for _, name := range nodes {
		if n := o.Node(name); n != nil && hostsAPI(o, n, server) {
			last = append(last, name)
		} else {
			first = append(first, name)
		}
	}
	return append(first, last...)
}

func hostsAPI(o *snapshot.Objects, n *v1alpha1.Node, server string) bool {
	for _, g := range o.Groups {
		if snapshot.IsControlPlane(g) {
			return snapshot.Holds(g, n.Name)
		}
	}
	return n.HostNameOrDefault() == server || slices.ContainsFunc(n.Spec.Addresses, func(a v1alpha1.NodeAddress) bool { return a.Address == server })
}
