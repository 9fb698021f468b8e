package assessment

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

// mostSkew is how far clocks may be apart: logs are compared, and certificates and Kerberos tickets go by them.
const mostSkew = 5 * time.Second

var systemChecks = []check{
	{
		category: v1alpha1.ValidationSystem, name: "Members", agents: true, look: members,
		well: "every node is up",
	},
	{
		category: v1alpha1.ValidationSystem, name: "Versions", agents: true, look: versions,
		well: "the agents and the manager run the same version",
	},
	{
		category: v1alpha1.ValidationSystem, name: "Kernels", agents: true, look: kernels,
		well: "all hosts run the same kernel",
	},
	{
		category: v1alpha1.ValidationSystem, name: "Clocks", agents: true, look: clocks,
		well: "the hosts' clocks agree",
	},
	{
		category: v1alpha1.ValidationSystem, name: "HeartbeatKeys", agents: true, look: heartbeatKeys,
		well: "all nodes sign heartbeats with the same key",
	},
	{
		category: v1alpha1.ValidationSystem, name: "Software", agents: true, admits: true, look: software,
		well: "every possible owner has the binaries, services, OCF agents and images that its groups need",
	},
	{
		category: v1alpha1.ValidationSystem, name: "SelfFencing", agents: true, look: selfFencing,
		well: "every host can stop its groups if its agent hangs",
	},
	{
		category: v1alpha1.ValidationSystem, name: "Latency", agents: true, look: latency,
		well: "every agent runs with raised CPU priority",
	},
	{
		category: v1alpha1.ValidationSystem, name: "Agents", agents: true, look: agentProblems,
		well: "no agent reports any other problem",
	},
}

func members(s *scene) []Finding {
	var found []Finding
	for _, n := range s.reported() {
		switch n.Status.State {
		case v1alpha1.NodeUp, v1alpha1.NodePaused:
			if meta.IsStatusConditionTrue(n.Status.Conditions, v1alpha1.NodeConditionAgentDisconnected) {
				found = append(found, warning([]string{nodeRef(n)},
					"its agent cannot use the API server: its results may be out of date"))
			}
		case v1alpha1.NodeUnknown:
			found = append(found, unknown([]string{nodeRef(n)}, "the node's state is unknown because no agent reports quorum"))
		case v1alpha1.NodeDown, v1alpha1.NodeJoining:
			found = append(found, warning([]string{nodeRef(n)}, "the node is %s: its results are based on its agent's last report", n.Status.State))
		}
	}
	return found
}

func versions(s *scene) []Finding {
	values, by := groupedBy(s.reported(), func(n *v1alpha1.Node) string { return n.Status.Agent.Version })
	var found []Finding
	manager := s.opts.Manager
	switch {
	case len(values) > 1:
		found = append(found, warning(s.clusterRef(), "agents have different versions (%s): finish the upgrade; "+
			"new features become available when all agents have it",
			unlike(values, by)))
	case manager != "" && len(values) == 1 && values[0] != manager:
		found = append(found, warning(s.clusterRef(), "the manager has version %s and the agents have %s: upgrade the older component", manager, values[0]))
	}
	for _, n := range s.reported() {
		if build := snapshot.BuildOf(n.Status.Agent); snapshot.Incompatible(s.Cluster, n) {
			found = append(found, fail([]string{nodeRef(n)}, "version %s supports functional levels %d to %d, but the cluster is at %d: "+
				"the node takes no groups; install the version that the other nodes run", build.Version, build.Lowest, build.Highest, s.Cluster.Status.FunctionalLevel))
		}
	}
	if manager == "" {
		found = append(found, unknown(s.clusterRef(), "the version of the manager is not known: it has not validated the cluster yet"))
	}
	return found
}

func kernels(s *scene) []Finding {
	values, by := groupedBy(s.reported(), func(n *v1alpha1.Node) string {
		if n.Status.Agent.Host == nil {
			return ""
		}
		return n.Status.Agent.Host.Kernel
	})
	var found []Finding
	if len(values) > 1 {
		found = append(found, warning(s.clusterRef(), "hosts run different kernels (%s): a group may behave differently after a failover; "+
			"install the same kernel on all hosts",
			unlike(values, by)))
	}
	if old := s.withoutFact(func(h *v1alpha1.AgentHost) bool { return h.Kernel != "" }); len(old) > 0 {
		found = append(found, unknown(old, "these agents do not report their host's kernel version: upgrade them"))
	}
	return found
}

// withoutFact are the reported nodes whose agents do not tell something of their hosts.
func (s *scene) withoutFact(told func(*v1alpha1.AgentHost) bool) []string {
	return nodeRefs(slices.DeleteFunc(s.reported(), func(n *v1alpha1.Node) bool {
		return n.Status.Agent.Host != nil && told(n.Status.Agent.Host)
	}))
}

func clocks(s *scene) []Finding {
	told := func(h *v1alpha1.AgentHost) bool { return h.ClockOffset != nil }
	var slow, fast *v1alpha1.Node
	offset := func(n *v1alpha1.Node) time.Duration { return n.Status.Agent.Host.ClockOffset.Duration }
	for _, n := range s.reported() {
		if n.Status.Agent.Host == nil || !told(n.Status.Agent.Host) {
			continue
		}
		if slow == nil || offset(n) < offset(slow) {
			slow = n
		}
		if fast == nil || offset(n) > offset(fast) {
			fast = n
		}
	}
	var found []Finding
	if slow != nil && offset(fast)-offset(slow) > mostSkew {
		found = append(found, warning([]string{nodeRef(slow), nodeRef(fast)},
			"the clock of %s is %s ahead of the clock of %s: synchronize both with the same time servers (chrony, systemd-timesyncd)", fast.Name, offset(fast)-offset(slow), slow.Name))
	}
	if untold := s.withoutFact(told); len(untold) > 0 {
		found = append(found, unknown(untold, "these agents have not compared their clock with the API server's yet, or their version is too old"))
	}
	return found
}

func heartbeatKeys(s *scene) []Finding {
	values, by := groupedBy(s.reported(), func(n *v1alpha1.Node) string {
		if len(n.Status.Agent.HeartbeatKeys) == 0 {
			return ""
		}
		return n.Status.Agent.HeartbeatKeys[0]
	})
	if len(values) > 1 {
		return []Finding{warning(s.clusterRef(), "nodes sign heartbeats with different keys (%s): a key rotation is in progress; "+
			"keep the previous key in the Secret until all nodes have the new one", unlike(values, by))}
	}
	return nil
}

func selfFencing(s *scene) []Finding {
	var found []Finding
	for _, n := range s.reported() {
		ref := []string{nodeRef(n)}
		g := n.Status.Agent.Guards
		if g == nil {
			found = append(found, unknown(ref, "the agent does not report its self-fencing mechanisms"))
			continue
		}
		if !g.Guardian {
			found = append(found, fail(ref, "the guardian is not running, so the groups keep running if the agent hangs: check the agent's log"))
		}
		if !g.Addresses {
			found = append(found, warning(ref, "the kernel cannot drop the traffic of virtual IPs when quorum is lost: install nftables, and load nf_tables"))
		}
		if device := s.watchdogDevice(); device != "" && !g.Watchdog {
			found = append(found, fail(ref, "watchdog %s (selfFence.watchdogDevice of the Cluster) is not armed: "+
				"load its driver (softdog if there is no hardware watchdog), and check that no other process has it open", device))
		}
	}
	return found
}

func (s *scene) watchdogDevice() string {
	if s.Cluster == nil {
		return ""
	}
	return s.Cluster.Spec.SelfFence.WatchdogDevice
}

func latency(s *scene) []Finding {
	var found []Finding
	for _, n := range s.reported() {
		if p := n.Status.Agent.Scheduling; p != nil && p.Priority == v1alpha1.PriorityOrdinary {
			found = append(found, warning([]string{nodeRef(n)}, "the agent could not raise its CPU priority (%s): "+
				"its heartbeats may be late under load; let it set nice -20 with CAP_SYS_NICE or LimitNICE=-20 in its systemd unit", p.Message))
		}
	}
	return found
}

// agentProblems tells what no other check does.
func agentProblems(s *scene) []Finding {
	var found []Finding
	for _, n := range s.reported() {
		for _, p := range n.Status.Agent.Problems {
			if problem.Of(p).Check != "" {
				continue
			}
			about := p.Reason
			if p.Object != "" {
				about = fmt.Sprintf("%s %s", p.Reason, p.Object)
			}
			report := fail
			if problem.Of(p).KeepsReady {
				report = warning
			}
			found = append(found, report([]string{nodeRef(n)}, "%s: %s", about, p.Message))
		}
	}
	return found
}
