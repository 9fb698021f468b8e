package problem

// Instance has the problems of the instances of promotable resources.
var Instance = newTable([]Definition{{
	Severity: Warning,
	Meaning:  "Any other reason.",
	Risk:     "this copy may be unable to take over",
	Advice:   readLogs,
}, {
	Cause: "Syncing", Severity: Notice, Urgency: Transient,
	Meaning: "The instance is copying the data.",
	Advice:  "wait for the copy to finish",
}, {
	Code: "InstanceNotReady", Urgency: Transient,
	Meaning: "The instance does not run, or has no usable data yet.",
	Advice:  "if this lasts: " + readLogs,
}, {
	Code:    "InstanceFailed",
	Meaning: "The agent could not start or reconfigure the instance.",
	Advice:  "correct the host or the parameter that the message names; " + readLogs,
}, {
	Code: "OutOfSync", Urgency: Transient,
	Meaning: "The primary has acknowledged writes without this instance, or may have.",
	Advice:  "if the replica does not catch up, check its connection to the primary; " + ReadAgentLog,
}, {
	Code:    "UnrecordedData",
	Meaning: "The instance has data, but the cluster has no record of a primary.",
	Risk:    "no primary starts",
	Advice:  "if this node has the right data, adopt it with {promote}",
}, {
	Code: "NotElected",
	Meaning: "The [promotion scores](../resources/ocf-agents.md#promotable-agents) of an OCF agent do not allow " +
		"this instance's promotion.",
	Advice: "wait, or overrule the scores with {promote}",
}, {
	Code:    "RecordNotStored",
	Meaning: "The hosts cannot store which copies are in sync.",
	Risk:    "writes may wait",
	Advice: "check TCP between all nodes on heartbeat.port, and that their state directories are writable; " +
		"repair the faulty host, or power it off",
}, {
	Code: "UnreplicatedData", Severity: Notice,
	Meaning: "The primary has data that is not replicated, such as unlogged tables.",
	Risk:    "a move or failover loses that data",
	Advice:  "if you need that data after a move or failover, make the change that the message names",
}, {
	Code: "MissingWrites", Risk: riskData,
	Meaning: "The data lacks writes that may have been acknowledged, although it was in sync.",
	Advice:  "keep the other copies, and check the disk of {node}; " + readLogs,
}, {
	Code: "Diverged", Risk: riskData,
	Meaning: "The instance has writes that the primary lacks.",
	Advice:  discard,
}, {
	Code: "Diverged", Cause: "NoPrimary", Advice: onlyCopy,
}, {
	Code: "Diverged", Cause: "Unexplained",
	Advice: "the primary may be the copy that has lost data: compare both, then keep this one with {promote}, or " +
		"replace it with {reinitialize}",
}, {
	Code: "Diverged", Cause: "Forced",
	Advice: discard + "; to return to this copy instead, see {promote}",
}, {
	Code:    "ForeignData",
	Meaning: "The instance has data that belongs to something else.",
	Advice:  discard,
}, {
	Code: "ForeignData", Cause: "NoPrimary", Advice: onlyCopy,
}, {
	Code: "DataDamaged", Risk: riskData,
	Meaning: "The copy has [lost pages or a wrong checksum](../how-to/postgresql-repairs.md).",
	Advice:  "check the disk of {node}; " + discard,
}, {
	Code: "DataDamaged", Cause: "NoPrimary",
	Advice: "check the disk of {node}; " + onlyCopy,
}, {
	Code: "DataDamaged", Cause: "Primary",
	Advice: "keep the other copies, and check the disk of {node}; " + readLogs,
}, {
	Code: "CopiesDiffer", Risk: riskData,
	Meaning: "Copies that should be equal differ.",
	Advice:  "keep all copies until you know which one is intact, then follow the message",
}, {
	Code: "NotVerified", Risk: riskUnnoticed,
	Meaning: "Three verifications in a row were incomplete, so damage may go unnoticed and kept data does not expire.",
	Advice:  followMessage,
}, {
	Code: "VerificationFailed", Risk: riskUnnoticed,
	Meaning: "The copies of a `ReplicatedDisk` [cannot be " +
		"compared](../resources/replicated-disks.md#verification).",
	Advice: followMessage,
}, {
	Code:    "LinkedData",
	Meaning: "A part of the database is behind a [symbolic link](../resources/postgresql.md#symbolic-links).",
	Risk:    "no standby can take a new copy from this host, and its base backups are incomplete",
	Advice:  followMessage,
}, {
	Code:    "RepairBlocked",
	Meaning: "A repair lacks room, cannot set the old data aside, or would make an incomplete copy.",
	Advice:  followMessage,
}, {
	Code: "SpecNotApplied", Risk: riskStart,
	Meaning: "The server has refused a part of the spec, or that part has no effect.",
	Advice:  followMessage,
}, {
	Code:    "VolumeMissing",
	Meaning: "A volume is unmounted or has been replaced.",
	Advice:  "mount the volume; if it is lost, run {reinitialize}",
}, {
	Code:    "ArchiveFailing",
	Meaning: "The primary [cannot archive](../alerts.md#quoratearchivefailing) its WAL, or the archive has a gap.",
	Risk:    "a restore would lack recent writes, and the disk may fill",
	Advice:  "repair the archive or its command, and take a new backup if it has a gap: {logs}",
}, {
	Code: "NotStreaming", Urgency: Transient,
	Meaning: "A standby cannot reach the primary.",
	Advice:  "check the firewall between the hosts; " + readLogs,
}, {
	Code: "PendingRestart", Urgency: Transient,
	Meaning: "A change needs a restart.",
	Risk:    "the change is not in effect",
	Advice:  "wait for the standbys to restart, then move the group",
}, {
	Code:    "TooFewStandbys",
	Meaning: "Commits wait for `minSynchronousStandbys`.",
	Risk:    "writes hang",
	Advice:  "bring back a standby, or lower minSynchronousStandbys",
}, {
	Code:    "NoSendGuard",
	Meaning: "The primary has `promoteAfter: CutOff`, but its host's kernel lacks the BPF security hook.",
	Risk:    "a failover waits for the self-fence deadline",
	Advice:  "boot the host with bpf in the kernel parameter lsm, or remove promoteAfter",
}, {
	Code:    "RefusingClients",
	Meaning: "The server has no free connection, recovers or hangs.",
	Risk:    "clients may not be served",
	Advice:  "check the server's load and connections; " + readLogs,
}, {
	Code: "StrayCopy", Risk: riskTwice,
	Meaning: "A server was started or promoted by hand during maintenance.",
	Advice:  "stop that server, or end the maintenance",
}, {
	Code: "StrayCopyStopped", Risk: riskTwice,
	Meaning: "The agent stopped a server that was started or promoted by hand.",
	Advice:  "find out what started it, such as the package's systemd unit",
}, {
	Code:    "CertificateExpiring",
	Meaning: "A certificate of the server expires soon.",
	Risk:    "standbys and clients will be unable to connect",
	Advice:  "renew the certificate files",
}, {
	Code:    HostDiffers,
	Meaning: "The host lacks a locale, collation or extension of the database.",
	Risk:    "after a failover, some queries fail or give wrong results",
	Advice:  "install the same packages as on the primary's host",
}, {
	Code: "ReplayBehind", Urgency: Transient,
	Meaning: "A standby has much WAL left to replay.",
	Risk:    "a failover takes longer",
	Advice:  "check the standby's load, and whether its replay is paused",
}, {
	Code: "ReplayPaused", Urgency: Transient,
	Meaning: "Replay is paused on a standby.",
	Risk:    "after a move or failover, this standby cannot follow the new primary",
	Advice:  "run [SELECT pg_wal_replay_resume()] on {node} when the pause is no longer needed",
}, {
	Code:    "ConfigEdited",
	Meaning: "The `pg_hba.conf` or `postgresql.conf` that Quorate generates was edited by hand.",
	Risk:    "after a failover, the server refuses clients or behaves differently",
	Advice:  "put the change into postgreSQL.accessRules or postgreSQL.parameters of the Resource, or undo it",
}, {
	Code:    "UnusedSlots",
	Meaning: "Replication slots on a former primary keep WAL.",
	Risk:    "the disk may fill",
	Advice:  "drop the slots on {node}",
}, {
	Code: "SlotsNotSynchronized", Urgency: Transient,
	Meaning: "A failover slot is missing on a standby.",
	Risk:    "a promotion would lose the slot",
	Advice:  followMessage,
}, {
	Code: "SnapshotFailed",
	Meaning: "A `ReplicatedDisk` cannot take the [snapshot](../resources/replicated-disks.md#snapshots) that " +
		"precedes a repair.",
	Advice: "free space in the volume group; the repair then starts by itself",
}, {
	Code: "NotStamped", Risk: riskUnnoticed,
	Meaning: "A `ReplicatedDisk` cannot write the counter that reveals a restored snapshot.",
	Advice:  followMessage,
}, {
	Code:    "ModuleMissing",
	Meaning: "DRBD 8.4 or its tools are not available.",
	Advice:  "install drbd-utils and the kernel's DRBD module",
}, {
	Code:    "DeviceUnusable",
	Meaning: "The backing device is missing or in use.",
	Advice:  "attach or unmount the device",
}, {
	Code:    "MinorInUse",
	Meaning: "Another DRBD device has the minor number.",
	Advice:  "remove that device, or choose another minor number",
}, {
	Code:    "CannotListen",
	Meaning: "DRBD cannot listen on its port.",
	Advice:  "free the port, or choose another",
}, {
	Code:    "NoAddress",
	Meaning: "A host has no address on the replication network.",
	Advice:  "add the address to the host and to its Node",
}, {
	Code:    "UnequalSizes",
	Meaning: "The backing devices differ in size.",
	Advice:  "enlarge the smaller device",
}, {
	Code: "WaitingForPeer", Urgency: Transient,
	Meaning: "A `ReplicatedDisk` waits for its other host.",
	Advice:  "bring that host back, and check the firewall between the hosts",
}, {
	Code: "DiskFailed", Risk: riskData,
	Meaning: "The backing device has failed.",
	Advice:  "repair or replace the device; Quorate then synchronises it",
}})
