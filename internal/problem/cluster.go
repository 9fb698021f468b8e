package problem

import "github.com/quorate/quorate/internal/manual"

// Cluster has the problems of a Cluster and its QuorumConfig.
var Cluster = newTable([]Definition{{
	Severity: Error,
	Meaning:  "Any other reason of `Ready=False`.",
	Risk:     "no group can start or fail over",
	Advice:   restoreQuorum,
}, {
	Code: "NoQuorum", Urgency: Urgent,
	Meaning: "The hosts have no quorum.",
	Risk:    "hosts without quorum freeze or stop their groups",
	Advice:  restoreQuorum,
}, {
	Code: "NoQuorum", Cause: HostsMissing,
	Meaning:    "A host without quorum gets no heartbeats from other hosts.",
	Advice:     giveUpOnHost,
	Standalone: giveUpOnStandalone,
}, {
	Code:    "ReporterSilent",
	Meaning: "Quorum is lost, or no member reaches the API server.",
	Advice:  "on a host, `quorate-agent status` shows the last API error; without quorum, " + restoreQuorum,
	Pod: "on a host, `quorate-agent status` shows the last API error; if the credentials are rejected: " + replacePods +
		"; without quorum, " + restoreQuorum,
}, {
	Code: "ReporterSilent", Cause: HostsMissing,
	Meaning: "The hosts that still report get no heartbeats from the others.",
	Advice:  giveUp,
}, {
	Code:    "ClusterNotFound",
	Meaning: "There is no such Cluster.",
	Advice:  "apply its manifest",
}, {
	Code: "Unknown", Urgency: Transient,
	Meaning:    "No manager has reconciled the cluster.",
	Advice:     checkManagers,
	Standalone: checkControlPlane,
}, {
	Code:    "RecoveryNeeded",
	Meaning: "The API server has lost the cluster's objects.",
	Advice: "[kubectl quorate recover --host USER@HOST] (see " + manual.URL + "how-to/recover.md); the groups " +
		"keep running, so do not reboot the hosts",
}, {
	Code:    "NoQuorumConfig",
	Meaning: "No QuorumConfig has the Cluster's name.",
	Advice:  "apply a QuorumConfig named {cluster}",
}, {
	Code:    "Forming",
	Meaning: "The cluster has not formed yet. Also `WaitingForNodes`.",
	Advice:  "wait for the cluster to form; if it does not, run `quorate-agent status` on the hosts",
}, {
	Code: "Forming", Cause: "SilentAgents",
	Advice:     "start quorate-agent on {detail}" + orPod + orLabel,
	Standalone: "start quorate-agent on {detail}",
}, {
	Code: "APIUnreachable", Urgency: Transient, Risk: riskControl,
	Meaning: "The API server does not respond, so the health is unknown.",
	Advice:  "run `quorate-agent status` on a host",
}, {
	Code: APIDown, Severity: Warning, Urgency: Transient, Risk: riskControl,
	Meaning: "A standalone cluster's API is down, so the command line answers from its host's copy.",
	Advice:  RestoreAPI,
}, {
	Code: APIDown, Cause: HostsMissing,
	Meaning: "The only host with the API's data is down.",
	Advice:  giveUpOnStandalone,
}, {
	Code: "ManagerSilent", Urgency: Transient, Risk: riskControl,
	Meaning:    "No manager renews its Lease, so the health is [unknown](../concepts/control-plane-outages.md#stale-status).",
	Advice:     checkManagers,
	Standalone: checkControlPlane,
}, {
	Code: "ManagerSilent", Cause: "Autonomy",
	Advice:     findGroups + checkManagers,
	Standalone: findGroups + checkControlPlane,
}, {
	Code: "LeaseForbidden", Severity: Notice, Unverified: true,
	Meaning: "You may not read the manager's Lease, so the status may be stale.",
	Risk:    "a failure may not show",
	Advice:  "ask for permission to get leases in namespace quorate-system",
}, {
	Code: DecisionsNotRecorded, Severity: Notice, Unverified: true, Urgency: Transient,
	Meaning: "The hosts have made decisions that the manager has not yet written to the API.",
	Risk:    "groups may have moved from the nodes shown",
	Advice:  "wait a few seconds; `quorate-agent status` on a host shows what it runs",
}, {
	Code: "NetworkDegraded", Severity: Warning, Risk: riskLink,
	Meaning: "A network is Partitioned or Down.",
	Advice:  "check the cables and switches between these nodes: [kubectl describe qcl {cluster}]",
}, {
	Code: "NetworkDegraded", Cause: "AddressMissing",
	Meaning: "A node no longer has the address that its Node lists on a network.",
	Advice:  "restore the address on that host, or put its new address into spec.addresses of the Node",
}, {
	Code: "MTUDiffers", Severity: Notice,
	Meaning: "The nodes' interfaces on one network have different MTUs.",
	Risk:    "large UDP packets between the nodes are lost; TCP adapts",
	Advice:  "set the same MTU on all nodes",
}, {
	Code: "StandbysNotChecked", Severity: Notice, Unverified: true,
	Meaning: "`status` has not read all Resources, because there are more than 100 groups.",
	Risk:    "a group may have no host to fail over to",
	Advice:  "run [kubectl quorate status -o wide]",
}, {
	Code: "ResourcesNotRead", Severity: Notice, Unverified: true,
	Meaning: "`status` could not list the Resources, so it has not checked the standbys.",
	Risk:    "a group may have no host to fail over to",
	Advice:  "[kubectl get resources.quorate.io -A] shows the error; ask for permission to list them",
}, {
	Code: "NotEnrolled", Severity: Warning, Risk: riskMember,
	Meaning: "A labelled Kubernetes node could not be enrolled.",
	Advice:  "run [kubectl describe node NAME] for each listed node",
}, {
	Code: "AccessNotOnline", Severity: Warning, Urgency: Transient,
	Meaning: "The virtual IP or DNS name in `spec.access` has a problem.",
	Risk:    "the cluster is unreachable at its own address",
	Advice:  "[kubectl describe qcl {cluster}]",
}, {
	Code: "Maintenance", Severity: Warning, Urgency: Planned,
	Meaning: "The cluster is in maintenance.",
	Advice:  endMaintenance,
}, {
	Code: "MixedVersions", Severity: Notice,
	Meaning: "The components' versions differ.",
	Risk:    "new features are not available yet",
	Advice:  finishUpgrade,
}, {
	Code: "IncompatibleVersions", Severity: Warning,
	Meaning: "A component does not support the cluster's functional level.",
	Risk:    "no group can fail over to a host with that version",
	Advice:  finishUpgrade,
}, {
	Code: "RollUnfinished", Severity: Notice, Urgency: Planned,
	Meaning: "A [roll](../how-to/patch-hosts.md) is running or was interrupted.",
	Risk:    "no group can fail over to the drained host",
	Advice:  "if it was interrupted, repeat it with --continue, or run: [kubectl quorate roll --abort]",
}, {
	Code: "Invalid", Severity: Warning, Risk: riskQuorum,
	Meaning: "The QuorumConfig is [refused](#refused-specs).",
	Advice:  "correct its manifest",
}, {
	Code: "WitnessFailed", Severity: Warning, Risk: riskQuorum,
	Meaning: "No node holds the witness.",
	Advice:  "[kubectl describe qq {cluster}]",
}, {
	Code: "QuorumForced", Severity: Warning,
	Meaning: "An operator forced quorum.",
	Risk:    "split brain, if the excluded hosts run",
	Advice:  "bring back a majority of the nodes; forced quorum then ends automatically",
}, {
	Code: "NoMargin", Severity: Notice, Risk: riskQuorum,
	Meaning:    "One more failure may cause loss of quorum.",
	Advice:     "add a node" + orWitness,
	Standalone: "add a node" + orArbiter,
}, {
	Code: "NoMargin", Cause: "Witness",
	Advice: "add a node, or repair the witness",
}, {
	Code: "NoMargin", Cause: "NodeDown",
	Advice:     bringBack + orWitness,
	Standalone: bringBack + orArbiter,
}, {
	Code: "NoMargin", Cause: "NodeDownWitness",
	Advice: bringBack + ", or repair the witness",
}, {
	Code: "NoMargin", Cause: "StateNotWritable",
	Advice: "repair the disk of each node that reports StateNotWritable, and bring back any node that is down",
}})

// Node has the problems that the manager finds with a Node.
var Node = newTable([]Definition{{
	Severity: Warning, Risk: riskNoGroups,
	Meaning: "Any other reason of `Ready=False`.",
	Advice:  ReadAgentLog,
}, {
	Code: "Unknown", Urgency: Transient,
	Meaning:    "No manager has reconciled the node.",
	Advice:     checkManagers,
	Standalone: checkControlPlane,
}, {
	Code: "NodeDown", Urgency: Urgent,
	Meaning:    "The node is not in the quorate view.",
	Risk:       "the cluster has less redundancy, and the next failure may stop groups",
	Advice:     checkPower + checkAgent + orPod,
	Pod:        checkPower + "check the agent's pod: " + listPods,
	Standalone: checkPower + checkAgent,
}, {
	Code: "NodeDown", Cause: "PodsWait",
	Advice: "its pods wait until it is fenced; if its Node has no spec.fencing or no device works, " +
		"power it off, then run on another host: " +
		"[quorate-agent fence confirm --node {node} --generation last --reason TEXT]",
	Standalone: checkPower + checkAgent,
}, {
	Code: "NodeDown", Cause: "Excluded",
	Advice: "repair the problems that the node reports; it then rejoins by itself",
}, {
	Code: "NodeDown", Cause: "Shutdown", Urgency: Planned,
	Meaning: "The node shut down as planned.",
	Advice: "the node shut down as planned: wait for its reboot, power it on, or on the host: [systemctl start " +
		"quorate-agent]",
	Pod: "the node shut down as planned: wait for its reboot, power it on, or check the agent's pod: " + listPods,
}, {
	Code: "Joining", Urgency: Transient,
	Meaning:    "The node has never been in a view.",
	Advice:     checkAgent + orPod + orLabel,
	Standalone: checkAgent,
}, {
	Code:    "NotValidated",
	Meaning: "`spec.requireValidation` keeps the node out.",
	Advice:  "fix the checks that fail on the node: {validate}",
}, {
	Code:    "NodeIncompatible",
	Meaning: "The agent does not support the cluster's functional level.",
	Advice:  "install the version that the other nodes run; [kubectl quorate version] lists them",
}, {
	Code:    "NodeIDsExhausted",
	Meaning: "The cluster has used all node ids.",
	Advice:  "add the host to another Cluster",
}, {
	Code:    "UngracefulExits",
	Meaning: "The node is quarantined.",
	Advice: "find out why the node kept failing, then run: [kubectl annotate nodes.quorate.io {node} " +
		"quorate.io/clear-quarantine=yes]",
}, {
	Code: "NoAPI", Urgency: Transient,
	Meaning: "The agent cannot use the API server, and no peer has relayed [why](#api-errors).",
	Advice:  "run `quorate-agent status` on the host: it shows the last API error and its cure",
}, {
	Code: "AgentLabelMissing", Risk: riskNoRestart,
	Meaning: "The host lacks the label that gives it an agent's pod, as after it was registered again.",
	Advice: "set the label that the message names, by default: [kubectl label node {detail} quorate.io/agent=true]; " +
		"to retire the host, delete its Node",
}, {
	Code:    "RolloutHalted",
	Meaning: "A new agent's pod does not get ready, so the [rollout](../how-to/kubernetes.md#when-an-upgrade-fails) has stopped.",
	Risk:    "every host that reboots or loses its pod gets the broken pod too",
	Advice: "roll back before any host reboots, with Helm: [helm rollback quorate -n quorate-system]; for the cause: " +
		describePod,
}, {
	Code: "AgentPodDown", Risk: riskNoRestart,
	Meaning: "The agent's pod is missing or does not get ready.",
	Advice: "correct the installation or roll it back; for the cause: " + describePod +
		", or without a pod: [kubectl describe daemonset/quorate-agent -n quorate-system]",
}, {
	Code: "NotChecked", Severity: Notice, Unverified: true, Urgency: Transient,
	Meaning: "The agent has not yet checked the host against the resources.",
	Risk:    "problems of this host do not show",
	Advice:  "wait a few seconds; if this lasts, " + ReadAgentLog,
}, {
	Code: "Maintenance", Severity: Warning, Urgency: Planned,
	Meaning: "The node is in maintenance.",
	Risk:    "the node's groups do not fail over",
	Advice:  endMaintenance,
}, {
	Code: "DeletionPending", Urgency: Transient,
	Meaning: "A deleted Node still has groups or a vote, or a group waits for its fencing.",
	Advice:  "check that its agent reaches the API server, and that other nodes can take its groups and its vote",
}, {
	Code: "DeletionPending", Cause: "Down",
	Advice: "check that the other nodes have quorum; if a group waits for fencing, power the host off and " +
		"confirm that",
}, {
	Code:    "PowerFenced",
	Meaning: "Only in notifications: another node has powered the host off.",
	Risk:    "the host may fail again",
	Advice:  "find out why the host failed before you rely on it again",
}})

// API has the reasons why an agent cannot use the API server.
var API = newTable([]Definition{{
	Severity: Warning, Urgency: Transient, Risk: riskNoGroups,
	Meaning: "`NoAPI`: any other cause.",
	Advice:  "check that the API server is running, and the network between it and the host",
	Standalone: "the hosts start the API when they have quorum and a host with its data is up; `quorate status` on a host " +
		"names any host that they wait for; otherwise check the network, read " + ControlPlaneLog + " on the API's host, and see " +
		"`quorate control-plane start --help`",
}, {
	Code:    "CredentialsRejected",
	Meaning: "The API server rejects the agent's certificate or token.",
	Advice: "give a packaged agent a new certificate or token, and restart it; replace pods with " + replacePods +
		"; the groups keep running",
	Pod:        "give the agents new pods, and so new tokens: " + replacePods + "; the groups keep running",
	Standalone: renewCertificates,
}, {
	Code:    "ServerNotTrusted",
	Meaning: "The agent cannot verify the API server's certificate.",
	Advice:  "check the API server's certificate, the CA in the agent's kubeconfig and the host's clock",
}, {
	Code: "EtcdFull", Risk: riskControl,
	Meaning: "etcd has exceeded its quota, and refuses writes. The agents treat this as an [API " +
		"outage](../concepts/control-plane-outages.md), and the health is unknown.",
	Advice:     "compact and defragment etcd, or raise its --quota-backend-bytes, then run: [etcdctl alarm disarm]",
	Standalone: "wait until the control plane has compacted etcd, then delete the objects that you do not need",
}})
