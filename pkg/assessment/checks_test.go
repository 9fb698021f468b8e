package assessment

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

// cases are changes of a healthy cluster, with everything that is found then: "Check Result: part of the message [objects]".
var cases = map[string]struct {
	change func(*snapshot.Objects)
	want   []string
}{
	"nothing": {func(*snapshot.Objects) {}, nil},
	"a cut in one direction": {func(o *snapshot.Objects) {
		agent(o, "node-b").Peers[0].State = v1alpha1.LinkDown
	}, []string{"Links Fail: on network hb heartbeats fail between node-a and node-b; [Node/node-a Node/node-b]"}},
	"a link that nobody tells of": {func(o *snapshot.Objects) {
		agent(o, "node-a").Peers = agent(o, "node-a").Peers[1:]
	}, []string{"Links Unknown: on network hb no link state is reported between node-a and node-b []"}},
	"one network": {func(o *snapshot.Objects) {
		o.Cluster.Spec.Networks[0].Role = v1alpha1.NetworkNone
	}, []string{"Redundancy Warning: only network lan carries heartbeats [Cluster/demo]"}},
	"one subnet": {func(o *snapshot.Objects) {
		o.Cluster.Spec.Networks[0].CIDRs = append(o.Cluster.Spec.Networks[0].CIDRs, "10.77.0.0/16")
	}, []string{"Subnets Warning: networks hb (10.77.0.0/16) and lan (10.77.2.0/24) overlap [Cluster/demo]"}},
	"an address outside": {func(o *snapshot.Objects) {
		o.Node("node-a").Spec.Addresses[0].Address = "10.99.1.1"
	}, []string{"Addresses Fail: address 10.99.1.1 is outside the ranges of network hb [Node/node-a]"}},
	"no address on a network": {func(o *snapshot.Objects) {
		o.Node("node-a").Spec.Addresses = o.Node("node-a").Spec.Addresses[:1]
	}, []string{"Addresses Warning: the node has no address on network lan [Node/node-a]"}},
	"an address that the host lacks": {func(o *snapshot.Objects) {
		agent(o, "node-a").Problems = []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemMissingAddress, Object: "hb", Message: "no interface has it"}}
		agent(o, "node-a").Interfaces[0] = v1alpha1.AgentInterface{Network: "hb", State: v1alpha1.LinkDown}
	}, []string{"Addresses Fail: network hb: no interface has it [Node/node-a]", "MTU Unknown: these nodes do not report the MTU of their interface on network hb [Node/node-a]"}},
	"a poor link": {func(o *snapshot.Objects) {
		agent(o, "node-a").Problems = []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemPoorLink, Object: "hb/node-b", Message: "heartbeats from node-b get lost"}}
	}, []string{"Quality Warning: heartbeats from node-b get lost [Node/node-a]"}},
	"no carrier": {func(o *snapshot.Objects) {
		agent(o, "node-a").Interfaces[0].State = v1alpha1.LinkDown
	}, []string{"Addresses Fail: interface eth0 on network hb is down [Node/node-a]"}},
	"one address twice": {func(o *snapshot.Objects) {
		o.Node("node-a").Spec.Addresses[0].Address = "10.77.1.12"
	}, []string{"DuplicateAddresses Fail: these objects all use address 10.77.1.12 [Node/node-a Node/node-b]"}},
	"other packets": {func(o *snapshot.Objects) {
		agent(o, "node-c").Interfaces[0].MTU = 9000
	}, []string{"MTU Warning: the MTU of network hb is 1500 on node-a, node-b; 9000 on node-c [Cluster/demo]"}},
	"alone among clients": {func(o *snapshot.Objects) {
		agent(o, "node-c").Interfaces[1].Reach = v1alpha1.NetworkIsolated
	}, []string{"Clients Fail: the host is cut off from network lan [Node/node-c]"}},
	"nobody to hear": {func(o *snapshot.Objects) {
		agent(o, "node-c").Interfaces[1].Reach = v1alpha1.NetworkReachUnknown
	}, []string{"Clients Unknown: these nodes cannot check client connectivity on network lan [Node/node-c]"}},
	"a balancer": {func(o *snapshot.Objects) { addBalancer(o, "10.77.2.130/24", v1alpha1.BalancerUnicast) }, nil},
	"a balancer that routers must be told of": {func(o *snapshot.Objects) { addBalancer(o, "10.77.2.130/24", v1alpha1.BalancerMulticast) }, []string{
		"Balancers Warning: mode Multicast: clients behind a router reach 10.77.2.130 only if the router knows its MAC address, 03:bf:0a:4d:02:82. Linux routers learn it, or accept a static entry: " +
			"ip neigh replace 10.77.2.130 lladdr 03:bf:0a:4d:02:82 dev INTERFACE nud permanent. Cisco and some other routers need a static entry: arp 10.77.2.130 03bf.0a4d.0282 arpa [Resource/demo/front-share]",
	}},
	"a balancer at the address of a node": {func(o *snapshot.Objects) { addBalancer(o, "10.77.2.11/24", v1alpha1.BalancerUnicast) }, []string{
		"DuplicateAddresses Fail: these objects all use address 10.77.2.11 [Node/node-a Resource/demo/front-share]",
		"Objects Fail: spec.networkLoadBalancer.clusterIP: 10.77.2.11 is the address of Node node-a [Resource/demo/front-share]",
		"SingleFailures Warning: demo/front cannot start or fail over [ResourceGroup/demo/front]",
	}},

	"a disk that one does not see": {func(o *snapshot.Objects) {
		agent(o, "node-c").Disks[0] = v1alpha1.AgentDisk{Device: wwn, Message: "no such device"}
	}, []string{"Visibility Fail: node-c does not see " + wwn + " (no such device) [Node/node-c Resource/demo/shop-disk]"}},
	"a disk that one need not see": {func(o *snapshot.Objects) {
		agent(o, "node-c").Disks[0] = v1alpha1.AgentDisk{Device: wwn, Message: "no such device"}
		resourceOf(o, "shop-disk").Spec.PossibleOwners = []string{"node-a", "node-b"}
	}, nil},
	"a disk that was not looked for": {func(o *snapshot.Objects) {
		agent(o, "node-c").Disks = agent(o, "node-c").Disks[1:]
	}, []string{"Visibility Unknown: the agents of these nodes have not checked for " + wwn + " yet [Node/node-c Resource/demo/shop-disk]"}},
	"another disk of the same name": {func(o *snapshot.Objects) {
		agent(o, "node-c").Disks[0].Identity = "6001405bb"
	}, []string{"SameDisk Fail: " + wwn + " is not the same disk everywhere: 6001405aa on node-a, node-b; 6001405bb on node-c [Node/node-a Node/node-b Node/node-c Resource/demo/shop-disk]"}},
	"a disk without identity": {func(o *snapshot.Objects) {
		agent(o, "node-c").Disks[0].Identity = ""
	}, []string{"SameDisk Unknown: these nodes see " + wwn + ", but cannot identify it [Node/node-c Resource/demo/shop-disk]"}},
	"a disk without reservations": {func(o *snapshot.Objects) {
		agent(o, "node-c").Problems = []v1alpha1.AgentProblem{{Reason: typespec.ProblemUnsupported, Object: wwn, Message: "it has none"}}
	}, []string{"Reservations Fail: node-c cannot use " + wwn + ": it has none [Node/node-c Resource/demo/shop-disk]"}},
	"a reservation by agreement": {func(o *snapshot.Objects) {
		agent(o, "node-b").Disks[1].Reservation = v1alpha1.ReservationAdvisory
	}, []string{
		"Fencing Warning: if a node (node-a, node-b, node-c) hangs [ResourceGroup/demo/news]",
		"Reservations Warning: the reservation of /array/news is only advisory [Resource/demo/news-disk]",
	}},
	"a foreign key": {func(o *snapshot.Objects) {
		for _, r := range o.Resources {
			if r.Name == "shop-disk" {
				r.Status.Node, r.Status.Reason, r.Status.Message = "node-a", "ReserveFailed", "it has the key 0x77"
			}
		}
	}, []string{"Reservations Warning: the last attempt to reserve " + wwn + " failed: it has the key 0x77 [Resource/demo/shop-disk]"}},
	"a file that nobody has reserved": {func(o *snapshot.Objects) {
		agent(o, "node-b").Disks[1].Reservation = ""
	}, []string{"Reservations Unknown: no node has reserved /array/news yet [Resource/demo/news-disk]"}},
	"one path": {func(o *snapshot.Objects) {
		agent(o, "node-a").Disks[0].Paths = 1
	}, []string{"Paths Warning: these nodes have only one path to " + wwn + " [Node/node-a Resource/demo/shop-disk]"}},
	"endless queueing": {func(o *snapshot.Objects) {
		agent(o, "node-a").Disks[0].QueuesForever = true
	}, []string{"Queueing Warning: these nodes queue I/O to " + wwn + " for ever when it has no path [Node/node-a Resource/demo/shop-disk]"}},
	"a disk that has grown on one node": {func(o *snapshot.Objects) {
		agent(o, "node-a").Disks[0].Size, agent(o, "node-b").Disks[0].Size = new(resource.MustParse("2Gi")), new(resource.MustParse("1Gi"))
	}, []string{"SameSize Warning: " + wwn + " does not have the same size everywhere: 1Gi on node-b; 2Gi on node-a [Node/node-a Node/node-b Resource/demo/shop-disk]"}},
	"paths that nobody can count": {func(o *snapshot.Objects) {
		agent(o, "node-a").Disks[0].Paths = 0
	}, []string{"Paths Unknown: these nodes cannot count the paths to " + wwn + " [Node/node-a Resource/demo/shop-disk]"}},

	"a node that is down": {func(o *snapshot.Objects) {
		view := agent(o, "node-a").View
		view.Members = view.Members[:2]
	}, []string{"Members Warning: the node is Down [Node/node-c]"}},
	"another version": {func(o *snapshot.Objects) {
		agent(o, "node-a").Version = "v1.3.0"
	}, []string{"Versions Warning: agents have different versions (v1.3.0 on node-a; v1.4.0 on node-b, node-c) [Cluster/demo]"}},
	"a version that the cluster has left behind": {func(o *snapshot.Objects) {
		o.Cluster.Status.FunctionalLevel = 3
		for _, n := range o.Nodes {
			n.Status.Agent.LowestFunctionalLevel, n.Status.Agent.FunctionalLevel = 2, 3
		}
		agent(o, "node-a").LowestFunctionalLevel, agent(o, "node-a").FunctionalLevel = 1, 2
	}, []string{"Versions Fail: version v1.4.0 supports functional levels 1 to 2, but the cluster is at 3: the node takes no groups [Node/node-a]"}},
	"an older manager": {func(o *snapshot.Objects) {
		for _, n := range o.Nodes {
			n.Status.Agent.Version = "v1.5.0"
		}
	}, []string{"Versions Warning: the manager has version v1.4.0 and the agents have v1.5.0 [Cluster/demo]"}},
	"another kernel": {func(o *snapshot.Objects) {
		agent(o, "node-a").Host.Kernel = "6.1.0"
	}, []string{"Kernels Warning: hosts run different kernels (6.1.0 on node-a; 6.12.9-amd64 on node-b, node-c) [Cluster/demo]"}},
	"a clock that goes ahead": {func(o *snapshot.Objects) {
		agent(o, "node-b").Host.ClockOffset.Duration = 6 * time.Second
	}, []string{"Clocks Warning: the clock of node-b is 6s ahead of the clock of node-a [Node/node-a Node/node-b]"}},
	"an agent that is too old for all this": {func(o *snapshot.Objects) {
		agent(o, "node-a").Host = nil
	}, []string{
		"Clocks Unknown: these agents have not compared their clock with the API server's yet, or their version is too old [Node/node-a]",
		"Kernels Unknown: these agents do not report their host's kernel [Node/node-a]",
		"Software Unknown: these agents have not checked their hosts against the resources' requirements [Node/node-a]",
	}},
	"a rotation of keys": {func(o *snapshot.Objects) {
		agent(o, "node-c").HeartbeatKeys = []string{"00000001", "0badcafe"}
	}, []string{"HeartbeatKeys Warning: nodes sign heartbeats with different keys [Cluster/demo]"}},
	"a program that is missing": {func(o *snapshot.Objects) {
		agent(o, "node-c").Problems = []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemMissingTool, Object: "mkfs.xfs", Message: "mkfs.xfs is not installed"}}
	}, []string{"Software Fail: mkfs.xfs is not installed (MissingTool): install what is missing on node-c [Node/node-c Resource/demo/shop-disk]"}},
	"a service that is missing where it never runs": {func(o *snapshot.Objects) {
		service(o, "node-a", "node-b")
		agent(o, "node-c").Problems = []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemMissingTool, Object: "nginx.service", Message: "not there"}}
	}, nil},
	"parameters that a host refuses": {func(o *snapshot.Objects) {
		service(o)
		agent(o, "node-c").Problems = []v1alpha1.AgentProblem{{Reason: typespec.ProblemInvalidSpec, Object: "nginx.service", Message: "no such parameter"}}
	}, []string{"Software Fail: no such parameter (InvalidSpec): correct the resource's spec [Node/node-c Resource/demo/news-app]"}},
	"a service that is missing": {func(o *snapshot.Objects) {
		service(o)
		agent(o, "node-c").Problems = []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemMissingTool, Object: "nginx.service", Message: "not there"}}
	}, []string{"Software Fail: not there (MissingTool): install what is missing on node-c [Node/node-c Resource/demo/news-app]"}},
	"a host's own file server": {func(o *snapshot.Objects) {
		r := resourceOf(o, "news-app")
		o.Cluster.Status.FunctionalLevel = 2
		for _, n := range o.Nodes {
			n.Status.Agent.FunctionalLevel = 2
		}
		r.Spec.Type, r.Spec.GenericApplication = v1alpha1.TypeFileShare, nil
		r.Spec.FileShare = &v1alpha1.FileShare{Protocol: v1alpha1.ShareNFS, Path: snapshot.MountPath(resourceOf(o, "news-disk")) + "/a", ShareName: "a"}
		agent(o, "node-c").Problems = []v1alpha1.AgentProblem{{Reason: typespec.ProblemPortInUse, Object: "NFS/2049", Message: "taken"}}
	}, []string{"Software Fail: taken (PortInUse): free the port on node-c [Node/node-c Resource/demo/news-app]"}},
	"unenforced ACLs": {func(o *snapshot.Objects) {
		r := resourceOf(o, "news-app")
		o.Cluster.Status.FunctionalLevel = 2
		for _, n := range o.Nodes {
			n.Status.Agent.FunctionalLevel = 2
		}
		r.Spec.Type, r.Spec.GenericApplication = v1alpha1.TypeFileShare, nil
		r.Spec.FileShare = &v1alpha1.FileShare{Protocol: v1alpha1.ShareNFS, Path: snapshot.MountPath(resourceOf(o, "news-disk")) + "/a", ShareName: "a"}
		o.Nodes[1].Status.Agent.Problems = []v1alpha1.AgentProblem{
			{Reason: "ACLsNotEnforced", Object: "demo/news-app", Message: "POSIX ACLs are not enforced"},
		}
	}, []string{"Software Warning: POSIX ACLs are not enforced [Resource/demo/news-app]"}},
	"no guardian": {func(o *snapshot.Objects) {
		agent(o, "node-a").Guards.Guardian = false
	}, []string{"SelfFencing Fail: the guardian is not running [Node/node-a]"}},
	"addresses that nobody silences": {func(o *snapshot.Objects) {
		agent(o, "node-a").Guards.Addresses = false
	}, []string{"SelfFencing Warning: the kernel cannot drop the traffic of virtual IPs when quorum is lost [Node/node-a]"}},
	"a watchdog that is not armed": {func(o *snapshot.Objects) {
		o.Cluster.Spec.SelfFence.WatchdogDevice = "/dev/watchdog0"
		for _, name := range []string{"node-a", "node-b"} {
			agent(o, name).Guards.Watchdog = true
		}
	}, []string{"SelfFencing Fail: watchdog /dev/watchdog0 (selfFence.watchdogDevice of the Cluster) is not armed [Node/node-c]"}},
	"no priority": {func(o *snapshot.Objects) {
		agent(o, "node-a").Scheduling = &v1alpha1.AgentScheduling{Priority: v1alpha1.PriorityOrdinary, Message: "refused"}
	}, []string{"Latency Warning: the agent could not raise its CPU priority (refused): its heartbeats may be late under load; let it set nice -20 [Node/node-a]"}},
	"another problem": {func(o *snapshot.Objects) {
		agent(o, "node-a").Problems = []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemWrongKey, Object: "10.0.0.1", Message: "signed with another key"}}
	}, []string{"Agents Fail: WrongKey 10.0.0.1: signed with another key [Node/node-a]"}},

	"a resource that is refused": {func(o *snapshot.Objects) {
		resourceOf(o, "news-ip").Spec.IPAddress.Network = "wan"
	}, []string{"Objects Fail: spec.ipAddress.network: [Resource/demo/news-ip]", "SingleFailures Warning: demo/news cannot start or fail over [ResourceGroup/demo/news]"}},
	"no QuorumConfig": {func(o *snapshot.Objects) { o.Quorum = nil }, []string{"Quorum Fail: there is no QuorumConfig \"demo\" [Cluster/demo]"}},
	"no restrictions": {func(o *snapshot.Objects) {
		o.Cluster.Spec.AllowedResourceTypes[0].ExclusivePaths = false
	}, []string{"Restrictions Warning: entry \"all\" of spec.allowedResourceTypes [Cluster/demo]"}},
	"two votes": {func(o *snapshot.Objects) {
		o.Node("node-c").Spec.Votes = new(int32(0))
	}, []string{
		"Quorum Warning: 2 nodes vote, and there is no witness [QuorumConfig/demo]",
		"SingleFailures Warning: if node node-a fails, the cluster loses quorum [Node/node-a]",
	}},
	"a witness that one cannot use": {func(o *snapshot.Objects) {
		o.Quorum.Spec.Mode = v1alpha1.QuorumNodeAndFileShareMajority
		o.Quorum.Spec.Witness = &v1alpha1.Witness{FileShare: &v1alpha1.FileShareWitness{Path: "/mnt/witness"}}
		agent(o, "node-c").Problems = []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemWitness, Object: "/mnt/witness", Message: "permission denied"}}
	}, []string{"Witness Fail: node-c cannot use the witness /mnt/witness: permission denied [Node/node-c QuorumConfig/demo]"}},
	"more than any node has": {func(o *snapshot.Objects) {
		room(o, "2", "2", "2")
		o.Groups[0].Spec.Requests = v1alpha1.Quantities{"cpu": resource.MustParse("3")}
	}, []string{
		"Objects Warning: spec.requests [ResourceGroup/demo/shop]",
		"Placement Fail: no node can run the group, even with all nodes up (InsufficientCapacity) [ResourceGroup/demo/shop]",
	}},
	"no room after a failure": {func(o *snapshot.Objects) {
		room(o, "4", "2", "2")
		o.Groups[1].Spec.Requests = v1alpha1.Quantities{"cpu": resource.MustParse("1")}
		o.Groups[0].Spec.Requests = v1alpha1.Quantities{"cpu": resource.MustParse("3")}
	}, []string{"SingleFailures Warning: if node node-a fails, no node can run demo/shop (InsufficientCapacity [Node/node-a ResourceGroup/demo/shop]"}},
	"an agent without the API server": {func(o *snapshot.Objects) {
		meta.SetStatusCondition(&o.Node("node-b").Status.Conditions,
			metav1.Condition{Type: v1alpha1.NodeConditionAgentDisconnected, Status: metav1.ConditionTrue})
	}, []string{"Members Warning: its agent cannot use the API server [Node/node-b]"}},
	"one possible owner": {func(o *snapshot.Objects) {
		resourceOf(o, "news-app").Spec.PossibleOwners = []string{"node-b"}
	}, []string{"SingleFailures Warning: if node node-b fails, no node can run demo/news (NodeDown [Node/node-b ResourceGroup/demo/news]"}},
	"two of three in one rack": {func(o *snapshot.Objects) {
		o.Node("node-a").Spec.FaultDomain, o.Node("node-b").Spec.FaultDomain = "rack-1", "rack-1"
	}, []string{"FaultDomains Warning: if fault domain rack-1 fails, the cluster loses quorum [Node/node-a Node/node-b]"}},
	"nothing that proves": {func(o *snapshot.Objects) {
		resourceOf(o, "news-app").Spec.DependsOn = nil
	}, []string{"Fencing Warning: if a node (node-a, node-b, node-c) hangs, only the self-fence deadline stops the group there [ResourceGroup/demo/news]"}},
	"nothing that proves, and it is required": {func(o *snapshot.Objects) {
		resourceOf(o, "news-app").Spec.DependsOn = nil
		o.Cluster.Spec.RequireFencing = true
	}, []string{
		"Fencing Fail: if a node (node-a, node-b, node-c) hangs [ResourceGroup/demo/news]",
		"Placement Fail: no node can run the group, even with all nodes up (UnsafeFencing) [ResourceGroup/demo/news]",
	}},
}

func service(o *snapshot.Objects, owners ...string) {
	r := resourceOf(o, "news-app")
	r.Spec.Type, r.Spec.GenericApplication, r.Spec.GenericService = v1alpha1.TypeGenericService, nil, &v1alpha1.GenericService{Unit: "nginx.service"}
	r.Spec.PossibleOwners = owners
}

func room(o *snapshot.Objects, cpus ...string) {
	for i, n := range o.Nodes {
		n.Spec.Capacity = v1alpha1.Quantities{"cpu": resource.MustParse(cpus[i])}
	}
}

func TestChecks(t *testing.T) {
	found := map[string]bool{}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			o := healthy()
			tc.change(o)
			r := Run(FactsOf(o), Options{Manager: "v1.4.0"})
			var got []Finding
			for _, f := range r.Findings {
				if f.Result != v1alpha1.ValidationPass {
					got = append(got, f)
					found[f.Check] = true
				}
			}
			slices.SortStableFunc(got, func(a, b Finding) int { return strings.Compare(a.Check, b.Check) })
			if len(got) != len(tc.want) {
				t.Fatalf("%d findings, want %d:\n%s", len(got), len(tc.want), texts(got))
			}
			for i, want := range tc.want {
				message, objects, _ := strings.Cut(want, " [")
				text := got[i].Check + " " + string(got[i].Result) + ": " + got[i].Message
				if !strings.HasPrefix(text, message) || strings.Join(got[i].Objects, " ")+"]" != objects {
					t.Errorf("got  %s %v\nwant %s", text, got[i].Objects, want)
				}
			}
		})
	}
	for category, names := range Checks() {
		for _, name := range names {
			if !found[name] {
				t.Errorf("no case has check %s (%s) find anything", name, category)
			}
		}
	}
}

func texts(list []Finding) string {
	var b strings.Builder
	for _, f := range list {
		b.WriteString(f.Check + " " + string(f.Result) + ": " + f.Message + " [" + strings.Join(f.Objects, " ") + "]\n")
	}
	return b.String()
}

// TestSilentAgents: what only an agent can tell is never taken to be well without its word.
func TestSilentAgents(t *testing.T) {
	o := healthy()
	o.Node("node-c").Status = v1alpha1.NodeStatus{}
	r := Run(FactsOf(o), Options{Manager: "v1.4.0"})
	for _, c := range checks() {
		at := slices.IndexFunc(r.Findings, func(f Finding) bool {
			return f.Check == c.name && f.Result == v1alpha1.ValidationUnknown && slices.Contains(f.Objects, "Node/node-c")
		})
		if (at >= 0) != c.agents {
			t.Errorf("%s: it is told that the answer of node-c is missing: %t, want %t", c.name, at >= 0, c.agents)
		}
	}
	if r.Result != v1alpha1.ValidationUnknown {
		t.Errorf("the result is %s", r.Result)
	}
}

// TestFacts: a failover, and what agents say all the time, change neither the facts nor the report.
func TestFacts(t *testing.T) {
	hash := func(o *snapshot.Objects) string {
		h, err := FactsOf(o).Hash()
		if err != nil {
			t.Fatal(err)
		}
		return h
	}
	before := hash(healthy())
	same := healthy()
	slices.Reverse(same.Nodes)
	same.Groups[0].Status.Assignment = &v1alpha1.Assignment{Node: "node-a", Epoch: 7}
	same.Resources[0].Status.State = v1alpha1.ResourceOnline
	agent(same, "node-a").Groups = []v1alpha1.AgentGroup{{UID: "x", Epoch: 7}}
	agent(same, "node-a").Interfaces[1].ReachSince = &metav1.Time{Time: time.Unix(99, 0)}
	agent(same, "node-a").View.ID.Number++
	// The disk is another's now.
	agent(same, "node-b").Disks[1].Reservation, agent(same, "node-b").Disks[1].Holder = "", 0
	agent(same, "node-c").Disks[1].Reservation, agent(same, "node-c").Disks[1].Holder = v1alpha1.ReservationEnforced, 3
	if got := hash(same); got != before {
		t.Error("a failover changes the facts")
	}
	for name, tc := range cases {
		o := healthy()
		tc.change(o)
		if got := hash(o); (got == before) != (name == "nothing") {
			t.Errorf("%s: the facts are the same: %t", name, got == before)
		}
	}
}

// TestRefusal: a new node is let in when its agent has looked at the host and nothing fails there; a member is never put out.
func TestRefusal(t *testing.T) {
	broken := func(o *snapshot.Objects) {
		agent(o, "node-c").Disks[0] = v1alpha1.AgentDisk{Device: wwn, Message: "no such device"}
	}
	for name, tc := range map[string]struct {
		change func(*snapshot.Objects)
		want   string
	}{
		"well":                     {func(*snapshot.Objects) {}, ""},
		"no agent":                 {func(o *snapshot.Objects) { o.Node("node-c").Status.Agent = nil }, "its agent has not reported yet"},
		"not looked":               {func(o *snapshot.Objects) { agent(o, "node-c").Host.Surveyed = false }, "its agent has not yet checked the host"},
		"a disk is missing":        {broken, "Visibility: node-c does not see " + wwn},
		"another's disk":           {func(o *snapshot.Objects) { agent(o, "node-b").Disks[0].Visible = false }, ""},
		"a warning":                {func(o *snapshot.Objects) { agent(o, "node-c").Interfaces[0].MTU = 9000 }, ""},
		"it is not required":       {func(o *snapshot.Objects) { broken(o); o.Cluster.Spec.RequireValidation = false }, ""},
		"it has an id":             {func(o *snapshot.Objects) { broken(o); o.Node("node-c").Status.ID = 3 }, ""},
		"the API has forgotten":    {func(o *snapshot.Objects) { broken(o); agent(o, "node-c").NodeID = 3 }, ""},
		"it was in the cluster":    {func(o *snapshot.Objects) { broken(o); agent(o, "node-c").ClusterID = "00000000000000aa" }, ""},
		"the Cluster is not there": {func(o *snapshot.Objects) { broken(o); o.Cluster = nil }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			o := healthy()
			o.Cluster.Spec.RequireValidation = true
			n := o.Node("node-c")
			n.Status.ID, n.Status.Joins, n.Status.Agent.NodeID, n.Status.Agent.ClusterID = 0, 0, 0, ""
			tc.change(o)
			if got := Refusal(o, n); !strings.HasPrefix(got, tc.want) || (got == "") != (tc.want == "") {
				t.Errorf("refused: %q, want %q", got, tc.want)
			}
		})
	}
}

// TestRecord: the status has the worst, within the bounds of the API.
func TestRecord(t *testing.T) {
	r := &Report{Cluster: "demo"}
	for range 40 {
		r.Findings = append(r.Findings, fail(slices.Repeat([]string{"Node/a"}, 20), "%s", strings.Repeat("é", 900)))
	}
	r.Findings = append(r.Findings, Finding{Result: v1alpha1.ValidationPass})
	r.count()
	v := r.Record(time.Unix(5, 7), "abc", "v1")
	if len(v.Findings) != 32 || len(v.Findings[0].Objects) != 8 || len(v.Findings[0].Message) > 1024 || v.Failed != 40 || v.Passed != 1 || v.Time.Nanosecond() != 0 {
		t.Errorf("recorded %d findings with %d objects, %d failed, %d passed, at %s", len(v.Findings), len(v.Findings[0].Objects), v.Failed, v.Passed, v.Time)
	}
	if c := r.Condition(); c.Status != metav1.ConditionFalse || c.Reason != "Failed" || !strings.HasPrefix(c.Message, "40 failed, 0 unknown, 0 warnings, 1 passed; first: ") || len(c.Message) > 1024 {
		t.Errorf("condition %+v", c)
	}
	if diff := cmp.Diff([]string{"True Passed", "True Warnings", "Unknown Incomplete"}, conditions(
		Finding{Result: v1alpha1.ValidationPass}, warning(nil, "x"), unknown(nil, "x"))); diff != "" {
		t.Errorf("conditions (-want +got):\n%s", diff)
	}
}

func conditions(findings ...Finding) []string {
	var got []string
	for _, f := range findings {
		r := &Report{Findings: []Finding{f}}
		r.count()
		c := r.Condition()
		got = append(got, string(c.Status)+" "+c.Reason)
	}
	return got
}

// TestDocumented: an operator finds every check, and what to do about it, in its category's table.
func TestDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/validate.md")
	if err != nil {
		t.Fatal(err)
	}
	for category, names := range Checks() {
		_, part, _ := strings.Cut(string(page), "\n## "+string(category)+"\n")
		part, _, _ = strings.Cut(part, "\n## ")
		for _, name := range names {
			if !strings.Contains(part, "\n| "+name+" | ") {
				t.Errorf("docs/reference/validate.md says nothing of %s/%s", category, name)
			}
		}
	}
}

func TestControlPlaneAdvice(t *testing.T) {
	o := healthy()
	group, labels := o.Groups[0], map[string]string{snapshot.ControlPlaneLabel: o.Name}
	for _, r := range o.Resources {
		if r.Spec.GroupName == group.Name {
			r.Namespace, r.Labels = v1alpha1.SystemNamespace, labels
			r.Spec.GroupName, r.Spec.PossibleOwners = snapshot.ControlPlaneGroup, []string{"node-a"}
		}
	}
	group.Namespace, group.Name, group.Labels = v1alpha1.SystemNamespace, snapshot.ControlPlaneGroup, labels
	o.Sort()
	if got := texts(Run(FactsOf(o), Options{}).Findings); !strings.Contains(got, "control-plane store") || strings.Contains(got, "add possible owners") {
		t.Errorf("pinned:\n%s", got)
	}
	disks := agent(o, "node-a").Disks
	disks[slices.IndexFunc(disks, func(d v1alpha1.AgentDisk) bool { return d.Device == wwn })].Visible = false
	if got := texts(Run(FactsOf(o), Options{}).Findings); !strings.Contains(got, "connect the disk") || strings.Contains(got, "from possibleOwners") {
		t.Errorf("without its disk:\n%s", got)
	}
}
