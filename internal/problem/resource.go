package problem

// resourceProblems are the part of the Host table that concerns single resources.
var resourceProblems = []Definition{{
	Code: "MissingTool", Placement: CannotRun, Check: SoftwareCheck, Risk: riskNoTakeover,
	Meaning: "A program or unit that a resource needs is not installed. A disk that has been online still moves to " +
		"a host that cannot format or enlarge it.",
	Advice: "install it on the host" + orExclude,
}, {
	Code: "MissingTool", Cause: "ControlPlane",
	Advice: "install it on the host",
}, {
	Code: "MissingDevice", Placement: LacksData, Check: OwnCheck, Risk: riskNoTakeover,
	Meaning: "A device or file that a resource needs is missing.",
	Advice:  "check the storage and the host's paths to it" + orExclude,
}, {
	Code: "MissingDevice", Cause: "ControlPlane",
	Advice: "check the storage and the host's paths to it",
}, {
	Code: "MissingDevice", Cause: Recovering, Urgency: Transient,
	Advice: "wait: this warning clears by itself",
}, {
	Code: "MissingImage", Placement: LacksData, Check: SoftwareCheck, Urgency: Transient, Risk: riskNoTakeover,
	Meaning: "A container image is not on the host. See `status.agent.images`.",
	Advice:  "pull or import the image on the host" + orExclude,
}, {
	Code: "ContainerdNotUsable", Placement: CannotRun, Check: SoftwareCheck,
	Meaning: "containerd does not respond. Running containers continue.",
	Risk:    "no container starts on this host",
	Advice:  "run [systemctl status containerd] on the host",
}, {
	Code: "PortInUse", Placement: CannotRun, Check: SoftwareCheck, Risk: riskNoTakeover,
	Meaning: "A server of the host listens on the NFS or SMB port on all addresses.",
	Advice:  "disable that server, or bind it to the host's own addresses",
}, {
	Code: "NotExecutable", Placement: CannotRun, Check: SoftwareCheck, Risk: riskNoTakeover,
	Meaning: "An application's program cannot be executed.",
	Advice:  "correct the file's permissions on the host, or the resource's command",
}, {
	Code: "UserMissing", Placement: CannotRun, Check: SoftwareCheck, Risk: riskNoTakeover,
	Meaning: "An application's user does not exist.",
	Advice:  "create the user on the host, with the same id as on the other hosts",
}, {
	Code: "ControllerMissing", Placement: CannotRun, Check: SoftwareCheck, Risk: riskNoTakeover,
	Meaning: "The host lacks a cgroup controller for an application's limits.",
	Advice:  "enable the controller on the host, or remove the limit",
}, {
	Code: "UnitUnfit", Placement: CannotRun, Check: SoftwareCheck, Risk: riskNoTakeover,
	Meaning: "A systemd unit is masked or otherwise unsuitable.",
	Advice:  "change the unit on the host as the message says",
}, {
	Code: "AgentUnusable", Placement: CannotRun, Check: SoftwareCheck, Risk: riskNoTakeover,
	Meaning: "An OCF resource agent or a custom driver cannot be used, or needs Pacemaker.",
	Advice:  "repair or replace the file that the message names",
}, {
	Code: "InvalidSpec", Placement: CannotRun, Check: SoftwareCheck, Risk: riskNoTakeover,
	Meaning: "The host refuses a resource's parameters.",
	Advice:  "correct the field that the message names",
}, {
	Code: "Unsupported", Placement: CannotRun, Check: SoftwareCheck, Risk: riskNoTakeover,
	Meaning: "The host does not support a resource's file system, device or kernel module.",
	Advice:  "provide the support on the host, or change the resource",
}, {
	Code: "SecretNotUsable", Placement: NoEffect, Risk: riskStart,
	Meaning: "A Secret that a resource needs is unreadable or lacks the key.",
	Advice:  "check that the Secret has the keys in use and that the agents may read it",
}, {
	Code: "SecretNotUsable", Cause: APIUnanswered, Urgency: Transient, Advice: apiUnanswered,
}, {
	Code: "NameKeyNotUsable", Placement: NoEffect, Risk: riskDNS,
	Meaning: "The TSIG Secret of a network name is unreadable or invalid.",
	Advice:  "check that the Secret holds a TSIG key and that the agents may read it",
}, {
	Code: "NameKeyNotUsable", Cause: APIUnanswered, Urgency: Transient, Advice: apiUnanswered,
}, {
	Code: "NameNotRegistered", Placement: NoEffect, Risk: riskDNS,
	Meaning: "An online network name is missing or wrong in DNS.",
	Advice:  "check the DNS server and its update policy",
}, {
	Code: "NameNotRemoved", Placement: NoEffect, Risk: riskDNS,
	Meaning: "An offline network name is still in DNS.",
	Advice:  "check the DNS server, or delete the records",
}, {
	Code: "MountBusy", Placement: Avoided, Risk: riskStart,
	Meaning: "Processes or mounts still hold an offline disk's file system.",
	Advice:  "stop the holders that the message names",
}, {
	Code: "MountPointOccupied", Placement: Avoided, Risk: riskStart,
	Meaning: "Files in the mount point prevent the disk's first mount on that path.",
	Advice:  "move the files out of the mount point",
}, {
	Code: "MountPointNotEmpty", Placement: NoEffect, KeepsReady: true,
	Meaning: "The disk hides, or would hide, [files of the host](../concepts/recovery.md#files-in-a-mount-point).",
	Risk:    "data that was written there is not on the group's disk",
	Advice:  "find out what wrote these files on the host, and move them away; they do not block a failover",
}, {
	Code: "ReloadFailed", Placement: NoEffect, KeepsReady: true, Risk: riskStart,
	Meaning: "A running unit has rejected its configuration.",
	Advice:  "correct the configuration, and reload the unit before the group moves or restarts",
}, {
	Code: "StrayCopy", Placement: Avoided, KeepsReady: true, Risk: riskTwice,
	Meaning: "A resource runs on this node, where it should be stopped. The agent [leaves it " +
		"alone](../concepts/stray-copies.md), or has failed to stop it.",
	Advice: "unless this copy is intended, stop it on the host, and find out what started it",
}, {
	Code: "StrayCopyStopped", Placement: NoEffect, KeepsReady: true, Risk: riskTwice,
	Meaning: "The agent stopped a copy that was started outside Quorate. Shown for 10 minutes.",
	Advice: "find out what started it on the host, such as a package script, a timer or an operator; this " +
		"warning clears by itself",
}, {
	Code: "UnitEnabled", Placement: NoEffect, KeepsReady: true, Risk: riskTwice,
	Meaning: "The unit of a GenericService is enabled, or another unit starts it.",
	Advice:  "run the command in the message on the host, so that only Quorate starts the unit",
}, {
	Code: "DataDiskFull", Placement: NoEffect, KeepsReady: true, Metric: WarningMetric,
	Meaning: "A disk resource has used at least 95% of its space or inodes.",
	Risk:    "writes to the disk fail when it is full",
	Advice:  "delete files on the disk, or make it larger; moving the group does not help",
}, {
	Code: ResizeFailed, Placement: NoEffect, KeepsReady: true,
	Meaning: "A disk or its file system could not be enlarged.",
	Risk:    "the added space is not available",
	Advice:  "remove the cause that the message names; the agent retries",
}, {
	Code: NextStartFails, Placement: NoEffect, KeepsReady: true, Risk: riskStart,
	Meaning: "A running resource has lost a directory that it needs to start.",
	Advice:  "restore the directory before the group moves or restarts",
}, {
	Code: ACLsNotEnforced, Placement: NoEffect, KeepsReady: true, Check: SoftwareCheck,
	Meaning: "An NFS share has POSIX ACLs that the server ignores.",
	Risk:    "clients can get access that an ACL forbids",
	Advice:  "remove the ACLs, install an NFS-Ganesha that enforces them, or set nfs.allowUnenforcedACLs",
}, {
	Code: ResourceWarning, Placement: NoEffect, KeepsReady: true,
	Meaning: "An online resource or its application reports another warning.",
	Risk:    "the resource may not work as specified",
	Advice:  "remove the cause that the message names",
}, {
	Code: ResourceWarning, Cause: DataOnHost,
	Meaning: "A workload keeps [data outside its group's disks](../how-to/failover-checks.md#data-stays-behind).",
	Risk:    "after a failover, the service lacks that data",
	Advice: "move the data as the message says; if each host may keep its own, " +
		"list the path in spec.failoverChecks.ignore of the Resource",
}, {
	Code: ResourceWarning, Cause: HostNameInData,
	Meaning: "A workload files its data [under the host's name](../how-to/failover-checks.md#data-is-filed-under-the-hosts-name).",
	Risk:    "on another host, the service may start without that data",
	Advice: "set a fixed name in the service's own configuration, and rename or import its data; if a drill shows " +
		"that the data is found, list the path in spec.failoverChecks.ignore of the Resource",
}, {
	Code: ResourceWarning, Cause: HostAddress,
	Meaning: "A workload [listens at one of its host's own addresses](../how-to/failover-checks.md#a-server-listens-at-the-hosts-address).",
	Risk:    "on another host, the service may fail to start",
	Advice: "let the service listen at the group's virtual IP, or at all addresses; if it chooses the address on each " +
		"host, add `port NUMBER` to spec.failoverChecks.ignore of the Resource",
}, {
	Code: ResourceWarning, Cause: UnreadEdit,
	Meaning: "A workload [has not read an edit of its settings](../how-to/failover-checks.md#an-edit-was-never-loaded).",
	Risk:    "if the edit is wrong, the service fails at its next start, on every host",
	Advice: "reload or restart the service, or undo the edit; if the file may change freely, list it in " +
		"spec.failoverChecks.ignore of the Resource",
}, {
	Code: NoBootAgent, Placement: NoEffect, KeepsReady: true, Check: SoftwareCheck,
	Meaning: "The agent's pod cannot save the copy that starts at boot.",
	Risk:    "the host may have no agent if it boots while the API server is down",
	Advice:  "make room in the state directory, and make /etc/systemd/system writable",
}, {
	Code: NoShutdownUnit, Placement: NoEffect, KeepsReady: true, Check: SoftwareCheck,
	Meaning: "The unit that makes a [reboot](../how-to/shutdown.md) wait for the groups to move is not active.",
	Risk:    "a reboot of this host can kill its groups instead of moving them",
	Advice:  "run [systemctl unmask quorate-shutdown] and [systemctl start quorate-shutdown] on the host",
}, {
	Code: NetworkConflict, Severity: Notice, Placement: NoEffect, KeepsReady: true, Check: SoftwareCheck,
	Meaning: "A kubelet, a network plug-in or a pod may take one of Quorate's addresses or ports.",
	Risk:    "pods or groups may become unreachable",
	Advice:  "change the setting that the message names",
}, {
	Code: ServiceProxyDown, Placement: Avoided, KeepsReady: true, Urgency: Transient,
	Meaning: "The host's kube-proxy does not pass its health check, and [Services](../how-to/load-balancer-services.md) use virtual IPs.",
	Risk:    "a Service's address on this host reaches old pods, or none",
	Advice:  "repair or restart kube-proxy on the host",
}, {
	Code: HostDiffers, Placement: RanksLower, KeepsReady: true,
	Meaning: "A standby lacks a file, package or user that the workload uses, or its own " +
		"[differs](../how-to/failover-checks.md) from the owner's.",
	Risk: "after a failover to this host, the service may fail or behave differently",
	Advice: "find out which host is right and make the others equal, " +
		"or list an intended difference in spec.failoverChecks.ignore of the Resource",
}, {
	Code: NotCompared, Placement: NoEffect, KeepsReady: true,
	Meaning: "A file could not be compared with the owner's, or there are too many.",
	Risk:    "a difference between the hosts goes unnoticed",
	Advice:  "correct its name or make it readable, or list it in spec.failoverChecks.ignore of the Resource",
}, {
	Code: NotCompared, Cause: NotChecked, Severity: Notice,
	Meaning: "The owner does not know [all files that a workload uses](../how-to/failover-checks.md#a-workload-is-not-checked).",
	Risk:    "a standby may lack one of them",
	Advice:  "run a drill, which starts the workload again and shows whether each standby serves",
}, {
	Code: NotCompared, Cause: Sampled, Severity: Notice, Urgency: Transient,
	Meaning: "The host opens so many files that its agent observes only some of them.",
	Risk:    "a standby may lack a file that a workload has begun to use meanwhile",
	Advice:  "if this lasts, move the workload's files to its group's disk, or run a drill after each change",
}, {
	Code: PortUnreachable, Placement: NoEffect, KeepsReady: true,
	Meaning: "This host cannot connect to a port that another host [serves](../how-to/failover-checks.md).",
	Risk:    "clients may not reach the service",
	Advice: "check the owner's firewall and the address that the service listens on; if the port is closed on " +
		"purpose, add `port NUMBER` to spec.failoverChecks.ignore of the Resource",
}, {
	Code: PortUnreachable, Cause: OnStandby,
	Meaning: "The host that would take a group over does not admit connections to a port that the group serves.",
	Risk:    "after a failover, clients may not reach the service",
	Advice: "open the port in the standby's firewall; if that admits only clients or only the virtual IP, add " +
		"`port NUMBER` to spec.failoverChecks.ignore of the Resource",
}, {
	Code: PortUnreachable, Cause: PortTaken,
	Meaning: "Another program on this standby listens on a port that a group serves.",
	Risk:    "after a failover, the service cannot start, and its clients reach that program",
	Advice: "find the program with [ss -ltnp] on the host, and stop it or change its port; if each host runs it on " +
		"purpose, add `port NUMBER` to spec.failoverChecks.ignore of the Resource",
}, {
	Code: PortUnreachable, Cause: LargePackets,
	Meaning: "Packets of the interfaces' MTU are lost between a group's owner and the host that would take it over.",
	Risk:    "on one of these hosts, clients connect, but large requests hang",
	Advice:  "give both hosts and their switch ports the same MTU, and allow pings of that size between the hosts",
}, {
	Code: PortUnreachable, Cause: Redirected,
	Meaning: "The owner forwards the port to another machine or a container.",
	Risk:    "clients reach another service",
	Advice:  "remove the NAT rule or host port on the owner, or limit it to the host's own addresses",
}}
