package metrics

import (
	"cmp"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

var (
	clusterQuorate = desc("quorate_cluster_quorate", "1 while an agent reports a view with quorum.", "cluster")
	failuresLeft   = desc("quorate_cluster_failures_left",
		"Number of further node failures, one at a time, that the cluster can survive without losing quorum.", "cluster")
	networkState = desc("quorate_network_state", "1 for the current state of the network.", "cluster", "network", "state")

	votesPresent  = desc("quorate_quorum_votes_present", "Votes in the view.", "cluster")
	votesRequired = desc("quorate_quorum_votes_required", "Votes required for quorum.", "cluster")
	quorumForced  = desc("quorate_quorum_forced", "1 while forced quorum is in effect.", "cluster")
	witnessState  = desc("quorate_witness_state", "1 for the current state of the witness.", "cluster", "state")
	clusterDescs  = []*prometheus.Desc{
		clusterQuorate, failuresLeft, networkState, votesPresent, votesRequired, quorumForced, witnessState,
		problems,
	}

	nodeState        = desc("quorate_node_state", "1 for the current state of the node.", "cluster", "node", "state")
	nodeQuarantined  = desc("quorate_node_quarantined", "1 while the node is quarantined because it left the cluster too often.", "cluster", "node")
	nodeDisconnected = desc("quorate_node_agent_disconnected",
		"1 while the node is in the view and its agent cannot reach the API server.", "cluster", "node")
	nodeHostProblem = desc("quorate_node_host_problem", "1 while the node reports this disk or log problem.", "cluster", "node", "reason")

	nodeAutonomyProblem = desc("quorate_node_autonomy_problem",
		"1 while the node reports this problem with decisions made by the agents.", "cluster", "node", "reason")

	nodeCertificateExpiry = desc("quorate_node_certificate_expiry_timestamp_seconds",
		"When the agent's client certificate for the API server (api) or the Lease witness (witness) expires.", "cluster", "node", "use")
	nodeWarning = desc("quorate_node_warning", "1 while the node reports this problem, which leaves it Ready.", "cluster", "node", "reason")

	nodeDescs = []*prometheus.Desc{nodeCertificateExpiry, nodeWarning, nodeHostProblem, nodeAutonomyProblem, nodeState, nodeQuarantined, nodeDisconnected}
)

var (
	networkStates = []v1alpha1.NetworkState{v1alpha1.NetworkUp, v1alpha1.NetworkPartitioned, v1alpha1.NetworkDown, v1alpha1.NetworkUnknown}
	witnessStates = []v1alpha1.WitnessState{
		v1alpha1.WitnessNone, v1alpha1.WitnessHeld, v1alpha1.WitnessFree, v1alpha1.WitnessFailed, v1alpha1.WitnessUnknown,
	}
	problemDescs = map[string]*prometheus.Desc{
		problem.HostMetric: nodeHostProblem, problem.WarningMetric: nodeWarning,
		problem.AutonomyMetric: nodeAutonomyProblem,
	}
	nodeStates = []v1alpha1.NodeState{v1alpha1.NodeUp, v1alpha1.NodeDown, v1alpha1.NodePaused, v1alpha1.NodeJoining, v1alpha1.NodeUnknown}
)

func clusterSamples(c *v1alpha1.Cluster, emit Emit) {
	emit(clusterQuorate, truth(c.Status.Quorate), c.Name)
	emit(failuresLeft, float64(c.Status.FailuresLeft), c.Name)
	for _, n := range c.Status.Networks {
		stateSet(emit, networkState, networkStates, n.State, c.Name, n.Name)
	}
}

// quorumSamples: a QuorumConfig has the name of its Cluster.
func quorumSamples(q *v1alpha1.QuorumConfig, emit Emit) {
	emit(votesPresent, float64(q.Status.VotesPresent), q.Name)
	emit(votesRequired, float64(q.Status.VotesRequired), q.Name)
	emit(quorumForced, truth(q.Status.Forced), q.Name)
	state := v1alpha1.WitnessUnknown
	if q.Status.Witness != nil {
		state = q.Status.Witness.State
	}
	stateSet(emit, witnessState, witnessStates, state, q.Name)
}

func nodeSamples(n *v1alpha1.Node, emit Emit) {
	cluster := n.Spec.ClusterName
	stateSet(emit, nodeState, nodeStates, cmp.Or(n.Status.State, v1alpha1.NodeUnknown), cluster, n.Name)
	emit(nodeQuarantined, truth(meta.IsStatusConditionTrue(n.Status.Conditions, v1alpha1.NodeConditionQuarantined)), cluster, n.Name)
	emit(nodeDisconnected, truth(meta.IsStatusConditionTrue(n.Status.Conditions, v1alpha1.NodeConditionAgentDisconnected)), cluster, n.Name)
	for i := range problem.Host.Definitions {
		if d := &problem.Host.Definitions[i]; d.Metric != "" {
			reported := n.Status.State != v1alpha1.NodeDown && snapshot.HasProblem(n.Status.Agent, d.Code)
			emit(problemDescs[d.Metric], truth(reported), cluster, n.Name, d.Code)
		}
	}
	if a := n.Status.Agent; a != nil && a.Host != nil {
		for use, expiry := range map[string]*metav1.Time{"api": a.Host.CertificateExpiry, "witness": a.Host.WitnessCertificateExpiry} {
			if expiry != nil {
				emit(nodeCertificateExpiry, float64(expiry.Unix()), cluster, n.Name, use)
			}
		}
	}
}
