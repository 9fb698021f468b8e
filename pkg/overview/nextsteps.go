package overview

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

// checkManagers is the next step when no manager is at work. The objects do not show whether the managers run as pods or on hosts.
const checkManagers = "check that quorate-manager is running and reaches the API server; if it runs as pods: kubectl get pods -n " +
	v1alpha1.SystemNamespace + " -l app.kubernetes.io/name=quorate-manager -o wide"

// checkAgent is the next step when a node's agent may not be running. The agent is either a systemd service or a pod.
const checkAgent = checkAgentService + ", or if it runs as a pod: kubectl get pods -n " +
	v1alpha1.SystemNamespace + " -l app.kubernetes.io/name=quorate-agent -o wide"

const (
	checkAgentService = "check the agent: systemctl status quorate-agent on the host"
	issueCertificate  = "issue a new certificate, and put it into the agent's kubeconfig"
	orExcludeNode     = ", or remove the node from possibleOwners"
)

// problemRemedies has the usual fix for an agent's problem, by reason.
var problemRemedies = map[string]string{
	v1alpha1.ProblemWrongKey:            "check that all agents can read the Secret in spec.heartbeat.keySecretRef of the Cluster",
	v1alpha1.ProblemNoKey:               "create the Secret in spec.heartbeat.keySecretRef of the Cluster, and allow the agents to read it",
	v1alpha1.ProblemOtherVersion:        "compare the agents with kubectl quorate version, and finish the upgrade",
	v1alpha1.ProblemMissingTool:         "install it on the host" + orExcludeNode,
	v1alpha1.ProblemMissingDevice:       "check the storage and the host's paths to it" + orExcludeNode,
	v1alpha1.ProblemMissingImage:        "pull or import the image on the host" + orExcludeNode,
	v1alpha1.ProblemContainerd:          "run systemctl status containerd on the host",
	v1alpha1.ProblemMissingAddress:      "configure the address on the host, or correct spec.addresses of the Node",
	v1alpha1.ProblemPoorLink:            "check the network's cables, switches and load",
	v1alpha1.ProblemNoAddressGuard:      "install nftables on the host, and load nf_tables",
	v1alpha1.ProblemWitness:             "check that the host reaches the witness, and run quorate-agent quorum status on it",
	v1alpha1.ProblemFencing:             "run quorate-agent fence status on the host",
	v1alpha1.ProblemNameKey:             "check that the Secret holds a TSIG key and that the agents may read it",
	v1alpha1.ProblemSecret:              "check that the Secret has the keys in use and that the agents may read it",
	v1alpha1.ProblemStateNotWritable:    "repair the disk that holds the agent's state directory",
	v1alpha1.ProblemStateDiskFull:       "free space or inodes on the disk that holds the agent's state directory",
	v1alpha1.ProblemStateDiskSlow:       "check the health and load of the disk that holds the agent's state directory",
	v1alpha1.ProblemRunDirectoryFull:    "free space or inodes in the agent's run directory",
	v1alpha1.ProblemRunStateDeleted:     "find the program that deleted the files, then restart the agent",
	v1alpha1.ProblemExcluded:            "check the host's state directory, TCP to the other hosts on spec.heartbeat.port, and its access to the API server",
	v1alpha1.ProblemMeshBlocked:         "allow TCP between the hosts on spec.heartbeat.port of the Cluster, in both directions",
	v1alpha1.ProblemJournalPending:      "start a manager if none leads, and fix the other problems that the nodes report",
	v1alpha1.ProblemCertificateExpiring: issueCertificate,
	v1alpha1.ProblemStrayCopy:           "unless this copy is intended, stop it on the host, and find out what started it",
	v1alpha1.ProblemStrayCopyStopped:    "find out what started it on the host, such as a package script, a timer or an operator; this warning clears by itself",
	typespec.ProblemMountPointNotEmpty:  "find out what wrote these files on the host, and move them away; they do not block a failover",
	typespec.ProblemReloadFailed:        "correct the configuration, and reload the unit before the group moves or restarts",
	snapshot.ProblemResetPending:        "clear what blocks the stop; groups that no other node can take will stop in the reset",
	snapshot.ProblemUnfencedHost:        "repair the lost host's fence device, or switch that host off and run the command in the message",
	v1alpha1.ProblemUnitEnabled:         "run the command in the message on the host, so that only Quorate starts the unit",
	v1alpha1.ProblemNoWatchdog:          "load the watchdog's driver on the host, and check that no other process has the device open",
}

// problemNext is the next step for a problem that a node's agent reports: the usual fix, if there is one, and the agent's log.
func problemNext(o *snapshot.Objects, node string, p v1alpha1.AgentProblem) string {
	if p.Reason == v1alpha1.ProblemMissingDevice && strings.HasPrefix(p.Message, "the disk answers again") {
		return "wait: this warning clears by itself"
	}
	if secretUnanswered(p) {
		return "the API server did not answer, and the Secret may be fine: the agent retries; if this lasts, check the API server's load and the network"
	}
	if p.Reason == v1alpha1.ProblemDataDiskFull {
		return "delete files on the disk, or make it larger; moving the group does not help"
	}
	if p.Reason == v1alpha1.ProblemCertificateExpiring && p.Object == "witness" {
		return "issue a new certificate, and put it into the witness's Secret"
	}
	if remedy, ok := problemRemedies[p.Reason]; ok {
		if concernsControlPlane(o, p) {
			remedy = strings.TrimSuffix(remedy, orExcludeNode)
		}
		return remedy + "; " + readAgentLog(node)
	}
	return readAgentLog(node)
}

// secretUnanswered reports whether the problem is a read of a Secret that timed out or did not reach the API server.
func secretUnanswered(p v1alpha1.AgentProblem) bool {
	aboutSecret := p.Reason == v1alpha1.ProblemNoKey || p.Reason == v1alpha1.ProblemSecret || p.Reason == v1alpha1.ProblemNameKey
	return aboutSecret && slices.ContainsFunc(unansweredErrors, func(text string) bool { return strings.Contains(p.Message, text) })
}

// unansweredErrors are parts of the errors of a timeout, a failed connection, an overloaded API server and a failing etcd.
var unansweredErrors = []string{"deadline exceeded", "timeout", `Get "http`, "too many requests", "etcdserver:"}

func readAgentLog(node string) string {
	return "read the agent's log: kubectl quorate logs " + node
}
