package problem

// Group has the problems of a ResourceGroup. For one without advice, the state of the group selects a variant of the
// first definition.
var Group = newTable([]Definition{{
	Meaning: "Any other [reason](#resourcegroup) of `Ready=False`.",
	Risk:    "clients may not be served",
	Advice:  "{explain}",
}, {
	Cause: "Pending", Urgency: Transient,
	Meaning: "The group is starting or stopping.",
	Advice:  "{events}",
}, {
	Cause:   "ResourceFailed",
	Meaning: "A resource has failed.",
	Advice:  "{logs}; to retry now: {online}",
}, {
	Cause:  "Retried",
	Advice: "{logs}; it is retried at least once a minute; to retry now: {online}",
}, {
	Code: "ResourceFailed", NamesResource: true, ByResource: true,
}, {
	Code: "FailoverThresholdExceeded", NamesResource: true, ByResource: true,
}, {
	Code: "NetworkLost", ByResource: true,
}, {
	Code: "MountBusy", ByResource: true,
}, {
	Code: "AddressInUse", ByResource: true,
}, {
	Code: "StorageUnavailable", ByResource: true,
}, {
	Code: "Unknown", Severity: Warning, Urgency: Transient,
	Meaning: "No manager has reconciled the group.",
	Advice:  "[kubectl get qcl {cluster}]",
}, {
	Code: "Applying", Severity: Notice, Urgency: Transient,
	Meaning: "An agent has not applied an edit of a resource yet.",
	Risk:    "the change is not in effect",
	Advice:  "if this lasts, end any maintenance, and check that the agent reaches the API server",
}, {
	Code: "ResourceInvalid", NamesResource: true, Risk: riskRefused,
	Meaning: "A resource of the group is refused.",
	Advice:  "correct the manifest and apply it again, or revert the change of the Cluster that made it invalid",
}, {
	Code: "Invalid", Risk: riskRefused,
	Meaning: "The group is [refused](#refused-specs).",
	Advice:  correctManifest,
}, {
	Code: "UnknownNode", Risk: riskRefused, Advice: correctManifest,
}, {
	Code: "DependencyCycle", Risk: riskRefused, Advice: correctManifest,
}, {
	Code: "Undecodable", Risk: riskRefused, Advice: correctManifest,
}, {
	Code: "ShutDown", Severity: Notice, Urgency: Planned, Risk: "the guest serves no clients, and a move or failover boots it",
	Meaning: "A virtual machine with `onShutdown: StayOff` has powered itself off.",
	Advice: "to boot it: [kubectl quorate restart res/{resource} -n {namespace}]; " +
		"to keep it off: [kubectl quorate offline res/{resource} -n {namespace}]",
}, {
	Code: "Maintenance", Severity: Warning, Urgency: Planned, Risk: riskNoFailover,
	Meaning: "The group, its node or the cluster is in maintenance.",
	Advice:  endAllMaintenance,
}, {
	Code: "Maintenance", Cause: "Ready", Advice: endMaintenance,
}, {
	Code: "Maintenance", Cause: "Offline",
	Meaning: "The group should run, but maintenance keeps it offline.",
	Risk:    "clients are not served",
	Advice:  endAllMaintenance,
}, {
	Code: "Maintenance", Cause: "Failed",
	Meaning: "A resource has failed or was stopped by hand, and maintenance keeps Quorate from restarting it.",
	Risk:    "clients are not served",
	Advice:  endAllMaintenance,
}, {
	Code: "NoAutomaticStart", Severity: Notice,
	Meaning: "The group has priority 0.",
	Advice:  "{move}",
}, {
	Code: "Deleting", Severity: Notice,
	Meaning: "The group is being taken offline before deletion.",
	Advice:  "{tree}",
}, {
	Code: "WaitingForStop", Cause: "Unproven", Urgency: Transient,
	Meaning: "A previous owner is not yet fenced or confirmed stopped.",
	Advice: "wait for the stop, or power off {detail} if it hangs; once you are certain that it is off, run on " +
		"another host: [quorate-agent fence confirm --node {detail} --generation last --reason TEXT]",
}, {
	Code: "StoragePaused", Severity: Warning,
	Meaning: "A disk of a running group does not respond.",
	Risk:    "reads and writes hang",
	Advice: "check the array and the host's paths to it; after storagePauseTimeout the group moves if another " +
		"node reaches the disk",
}, {
	Code: "WritersUnknown", Severity: Warning,
	Meaning: "A member cannot list a disk's shared writers.",
	Risk:    "applications cannot recover locks",
	Advice:  "[kubectl describe qnode {node}]",
}, {
	Code: "CheckpointWaiting", Severity: Error,
	Meaning: "A resource [does not start](../resources/checkpoints.md#a-resource-is-waiting), because its newest " +
		"checkpoint may be on an unreachable node.",
	Advice: "follow the message, which names the nodes and the command",
}, {
	Code: "CheckpointWaiting", Cause: HostsMissing,
	Meaning: "The nodes that may have the newest checkpoint are down.",
	Advice:  giveUp,
}, {
	Code: "CheckpointNotSaved", Severity: Warning, Urgency: Transient,
	Meaning: "A resource's latest files are not saved.",
	Risk:    "a failover would restore older files",
	Advice:  "{describeResource}",
}, {
	Code: "CheckpointInactive", Severity: Notice,
	Meaning: "A resource's checkpoints are neither saved nor restored, for example without `checkpointRoots`.",
	Risk:    "the files do not follow the resource",
	Advice:  "{describeResource}",
}, {
	Code: "AntiAffinityViolated", Severity: Warning, Urgency: Planned, Risk: "one host's failure stops both groups",
	Meaning: "The group runs beside another group of a required anti-affinity class. An edit of the classes moves no running group.",
	Advice:  "move one of the groups to another node; {explain}",
}, {
	Code: "SharesNode", Severity: Notice, Urgency: Planned, Risk: "one host's failure stops both groups",
	Meaning: "The group runs beside another group of its anti-affinity class, although a node is up that has none.",
	Advice:  "move one of the groups to another node; {explain}",
}, {
	Code: "NoStandby", Severity: Warning, Urgency: Planned, Risk: riskNoFailover,
	Meaning: "No other possible owner could take the group now.",
	Advice:  "{explain}",
}, {
	Code: "NoStandby", Cause: "Withdrawn",
	Meaning: "A node that could take the group is drained or paused.",
	Advice:  "when the work on that host is done: [kubectl quorate resume {detail}]",
}, {
	Code: "StandbysFailed", Severity: Warning, Risk: "the next failover may fail",
	Meaning: "The group runs on its owner, but has recently failed on every host that could take it.",
	Advice:  "find the cause in that host's log and repair it; a drill then confirms the repair, and ends this warning",
}, {
	Code: "StandbysUnverified", Severity: Notice, Unverified: true, Risk: "the next failover may fail",
	Meaning: "The owner does not know [all files that the group uses](../how-to/failover-checks.md#a-workload-is-not-checked), " +
		"so no standby can be checked.",
	Advice: "remove the cause that the owner's notice names; if the agent has missed the start, restart or move the group once",
}, {
	Code: "NoFitReplica", Severity: Warning, Risk: riskNoFailover,
	Meaning: "No replica could take over from the primary.",
	Advice:  "bring back or resume a replica's node, repair its instance, or wait until it has caught up",
}, {
	Code: "ManualFailover", Severity: Notice, Risk: riskNoFailover,
	Meaning: "Replication is not synchronous.",
	Advice:  "if the primary fails, bring it back or run [kubectl quorate promote]",
}, {
	Code: "PromotionBlocked", Severity: Error,
	Meaning: "No primary runs, and no instance is fit.",
	Advice:  "{describe}",
}, {
	Code: "PromotionBlocked", Cause: "Choices",
	Advice: "{choices}",
}, {
	Code: "ControlPlanePinned", Severity: Notice,
	Meaning: "The API of a standalone cluster [runs on one host " +
		"only](../how-to/standalone.md#let-the-api-fail-over).",
	Risk: "while that host is down, the cluster cannot be changed",
	Advice: "to let the API fail over, run on {node}: [quorate control-plane store --disk DEVICE] (or " +
		"--replicated-disk DEVICE)",
}, {
	Code: "AdoptionUnfinished", Severity: Warning, Urgency: Transient,
	Meaning: "`create service` has not finished [taking over a service](../how-to/packages.md#if-the-command-fails), " +
		"or `create vm` [a guest](../resources/virtual-machines.md#if-the-adoption-fails).",
	Risk:   "the service may be stopped or unmonitored, and may not fail over",
	Advice: "unless that command is still running, repeat it on the same host before you follow other advice",
}, {
	Code: "RenameUnfinished", Severity: Warning, Urgency: Transient,
	Meaning: "A [rename](rename.md#after-an-interruption) of the group or of one of its resources has not finished.",
	Risk:    "the workload stays offline until the rename finishes",
	Advice:  "unless that command is still running, repeat it before you follow other advice",
}, {
	Code: "GroupsFailedOver", Severity: Warning,
	Meaning: "Only in notifications: groups have failed over.",
	Risk:    "clients were interrupted, and the cause may recur",
	Advice:  "find out why the host or resource failed: [kubectl quorate events]",
}, {
	Code: "ClusterNotFound", Cause: "Orphan", Severity: Notice,
	Meaning: "An object names a Cluster that does not exist.",
	Risk:    "the object has no effect",
	Advice:  "delete the object and apply it again with the correct {detail}, or create that Cluster",
}, {
	Code: "GroupNotFound", Severity: Notice,
	Meaning: "A Resource names a group that does not exist.",
	Risk:    "the resource does not run",
	Advice:  "correct spec.groupName, or create that group; to list the groups: [kubectl get rg -n {namespace}]",
}})

// Balancer has the problems of a NetworkLoadBalancer.
var Balancer = newTable([]Definition{{
	Severity: Error,
	Meaning:  "The balancer is [refused](#refused-specs).",
	Risk:     "clients are not served",
	Advice:   correctManifest,
}, {
	Code: "DesiredOffline", Severity: Notice,
	Meaning: "The balancer or its group should be offline.",
	Advice:  "{online}",
}, {
	Code: "DesiredOffline", Cause: "Resource",
	Advice: "{onlineResource}",
}, {
	Code:    "NobodyAnswers",
	Meaning: "No member serves the address.",
	Advice:  "{explain}",
}, {
	Code: "NobodyAnswers", Cause: "NoWeight",
	Meaning: "No member serves one of the port rules.",
	Advice:  "{resume}, or give a member a weight above 0",
}, {
	Code: "MemberMissing", Severity: Warning, Risk: riskLoad,
	Meaning: "A member serves no clients, because it or its node is not up.",
	Advice:  "{explain}",
}, {
	Code: "MemberMissing", Cause: "NodeDown",
	Advice: "[kubectl describe qnode {node}]",
}, {
	Code: "MemberMissing", Cause: "ResourceFailed",
	Advice: "{logs}",
}, {
	Code: "SharesMoving", Severity: Warning,
	Meaning: "The members' shares differ from the wanted ones.",
	Risk:    "the load is uneven",
	Advice: "if this persists, check that the agents exchange heartbeats; on these hosts run: [quorate-agent " +
		"status]",
}, {
	Code: "MemberSuspended", Severity: Notice, Risk: riskLoad,
	Meaning: "An operator suspended the member.",
	Advice:  "{resume}",
}, {
	Code: "MemberLeaving", Severity: Notice, Risk: riskLoad,
	Meaning: "The member drains its connections and takes no new clients.",
	Advice:  "wait for the connections to end",
}})
