package netwatch

import (
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// isolatedOwner is a host with one group. Its only peer reaches the network.
type isolatedOwner struct {
	*snapshot.Objects
	state *state.Snapshot
	peer  *v1alpha1.Node
	group *v1alpha1.ResourceGroupSpec
}

// addGroup adds a second group, on the node with this index.
func (c isolatedOwner) addGroup(node int) *v1alpha1.ResourceGroupSpec {
	decisiontest.AddGroup(c.Objects, 1, c.Nodes[node])
	return &c.Groups[1].Spec
}

func cpus(count string) v1alpha1.Quantities {
	return v1alpha1.Quantities{"cpu": resource.MustParse(count)}
}

func TestIsolatedOwnerWithoutASuccessor(t *testing.T) {
	type cluster = isolatedOwner
	for name, tc := range map[string]struct {
		change func(cluster)
		// stopped are the indexes of the groups whose addresses fail.
		stopped []int
	}{
		"the peer can take the group": {func(cluster) {}, []int{0}},
		"node selector": {change: func(c cluster) {
			c.Nodes[0].Labels = map[string]string{"licence": "yes"}
			c.group.NodeSelector = &v1alpha1.NodeSelector{MatchLabels: map[string]v1alpha1.LabelValue{"licence": "yes"}}
		}},
		"possible owners":        {change: func(c cluster) { c.Resources[0].Spec.PossibleOwners = []string{"node-01"} }},
		"paused":                 {change: func(c cluster) { c.peer.Spec.Availability = v1alpha1.AvailabilityPaused }},
		"cordoned":               {change: func(c cluster) { c.peer.Status.Cordoned = true }},
		"peer in maintenance":    {change: func(c cluster) { c.peer.Spec.Maintenance = true }},
		"owner in maintenance":   {change: func(c cluster) { c.Nodes[0].Spec.Maintenance = true }},
		"cluster in maintenance": {change: func(c cluster) { c.Cluster.Spec.Maintenance = true }},
		"priority 0":             {change: func(c cluster) { c.group.Priority = new(int32(0)) }},
		"invalid":                {change: func(c cluster) { c.Resources[2].Spec.IPAddress.Network = "unknown" }},
		"unknown group":          {change: func(c cluster) { c.Groups[0].Spec.ClusterName = "other" }},
		"fencing is required": {change: func(c cluster) {
			c.Cluster.Spec.RequireFencing = true
			c.peer.Status.Agent.Guards = nil
			c.Resources = c.Resources[2:] // only the address
		}},
		"hidden disk": {change: func(c cluster) {
			c.peer.Status.Agent.Disks = []v1alpha1.AgentDisk{{Device: c.Resources[1].Spec.PhysicalDisk.Device}}
		}},
		"replica without a report": {change: func(c cluster) { c.withReplica(nil) }},
		"replica out of sync":      {change: func(c cluster) { c.withReplica(&v1alpha1.InstanceStatus{}) }},
		"asynchronous replica": {change: func(c cluster) {
			c.withReplica(&v1alpha1.InstanceStatus{Fit: true, ManualFailover: true})
		}},
		"replica in sync": {func(c cluster) { c.withReplica(&v1alpha1.InstanceStatus{Fit: true}) }, []int{0}},
		"anti-affinity": {change: func(c cluster) {
			c.Cluster.Spec.AntiAffinity = v1alpha1.AntiAffinityRequired
			c.group.AntiAffinityClasses = []string{"db"}
			c.addGroup(1).AntiAffinityClasses = []string{"db"}
		}},
		"no capacity": {change: func(c cluster) { c.peer.Spec.Capacity, c.group.Requests = cpus("1"), cpus("2") }},
		"capacity for one of two": {func(c cluster) {
			c.peer.Spec.Capacity = cpus("3")
			c.group.Requests = cpus("2")
			second := c.addGroup(0)
			second.Requests = cpus("2")
			second.Priority = new(int32(9000))
		}, []int{1}},
		"the peer has no API server": {change: func(c cluster) { c.state.Peers[0].ReachesAPI = false }},
		"the hosts decide": {func(c cluster) {
			c.state.ReachesAPI, c.state.Peers[0].ReachesAPI = false, false
		}, []int{0}},
		"nobody decides": {change: func(c cluster) {
			c.state.ReachesAPI, c.state.Peers[0].ReachesAPI = false, false
			c.state.Settings.Autonomy = false
		}},
	} {
		now := time.Second
		w, api := withReachedPeer(&now)
		api.up = true
		s := w.cfg.Snapshot()
		s.ReachesAPI, s.Peers[0].ReachesAPI = true, true
		o := &api.objects
		tc.change(cluster{o, s, o.Nodes[1], &o.Groups[0].Spec})

		var stopped []int
		for ; now < 10*time.Second; now += time.Second {
			w.networks["lan"].look(now, probeResult{})
			stopped = nil
			for i, g := range o.Groups {
				if g.Status.Assignment.NodeID == 1 && w.Isolated("lan", identityOf(g)) != nil {
					stopped = append(stopped, i)
				}
			}
			if stopped != nil {
				break
			}
		}
		if !slices.Equal(stopped, tc.stopped) {
			t.Errorf("%s: the addresses of the groups %v fail, want %v", name, stopped, tc.stopped)
		}
	}
}

// The owner has lost the API server with its network, so its copy of the peer's status no longer changes.
func TestIsolatedOwnerAsksForTheReplicas(t *testing.T) {
	for name, tc := range map[string]struct{ publishedFit, fit, olderPeer, stops bool }{
		"the replica is still in sync":       {publishedFit: true, fit: true, stops: true},
		"the replica has fallen out of sync": {publishedFit: true},
		"the replica has caught up":          {fit: true, stops: true},
		"an older peer names no replicas":    {publishedFit: true, olderPeer: true},
	} {
		now := time.Second
		owner, api := withReachedPeer(&now)
		s := owner.cfg.Snapshot()
		s.Settings.FunctionalLevel = version.Level4
		s.Peers[0].ReachesAPI = true
		api.up = false
		api.notify()
		o := &api.objects
		isolatedOwner{Objects: o, peer: o.Nodes[1]}.withReplica(&v1alpha1.InstanceStatus{Fit: tc.publishedFit})

		peer, _ := withReachedPeer(&now)
		owner.cfg.Send = func(_ model.NodeID, network string, data []byte) { peer.Receive(1, network, data) }
		peer.cfg.Send = func(_ model.NodeID, network string, data []byte) { owner.Receive(2, network, data) }
		if !tc.olderPeer {
			replica := v1alpha1.AgentInstance{UID: o.Resources[1].Identity()}
			replica.Fit = tc.fit
			peer.cfg.Instances = func() []v1alpha1.AgentInstance { return []v1alpha1.AgentInstance{replica} }
		}

		stops := false
		for ; now < 30*time.Second && !stops; now += time.Second {
			peer.networks["lan"].look(now, probeResult{carrier: true, heard: true, asked: []string{"gateway"}})
			owner.networks["lan"].look(now, probeResult{})
			owner.askPeers(s.Settings, "lan", owner.networks["lan"].report)
			stops = owner.Isolated("lan", ownGroup) != nil
		}
		if stops != tc.stops {
			t.Errorf("%s: the owner stops its group: %t, want %t", name, stops, tc.stops)
		}
	}
}

// withReplica makes the group's disk a replicated one, of which the peer reports this.
func (c isolatedOwner) withReplica(report *v1alpha1.InstanceStatus) {
	disk := c.Resources[1]
	shared := disk.Spec.PhysicalDisk
	disk.Spec.Type = v1alpha1.TypeReplicatedDisk
	disk.Spec.PossibleOwners = []string{"node-01", "node-02"}
	disk.Spec.ResourceParameters = v1alpha1.ResourceParameters{ReplicatedDisk: &v1alpha1.ReplicatedDisk{
		Device: shared.Device, FSType: shared.FSType, MountPath: shared.MountPath, Minor: 1, Port: 7789,
	}}
	c.Cluster.Status.FunctionalLevel = 3
	if report != nil {
		c.peer.Status.Agent.Instances = []v1alpha1.AgentInstance{{UID: disk.Identity(), InstanceStatus: *report}}
	}
}

func identityOf(g metav1.Object) resourcetype.Identity {
	return resourcetype.Identity{Namespace: g.GetNamespace(), Name: g.GetName()}
}
