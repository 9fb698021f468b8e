package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/agentsim"
	"github.com/quorate/quorate/test/sim"
)

var (
	heartbeatKey = []byte("0123456789abcdef")
	errEnrolled  = errors.New("a simulated host keeps its first enrolment")
)

// quorumSpec describes the votes of a world.
func quorumSpec(world *sim.Options) v1alpha1.QuorumConfigSpec {
	spec := v1alpha1.QuorumConfigSpec{ClusterName: clusterName, DynamicVotes: new(!world.StaticVotes)}
	if world.Witness {
		spec.Mode = v1alpha1.QuorumNodeAndDiskMajority
		spec.Witness = &v1alpha1.Witness{Disk: &v1alpha1.DiskWitness{Device: "/array/witness"}}
	}
	if world.WitnessOnly {
		spec.Mode = v1alpha1.QuorumDiskOnly
	}
	return spec
}

// firstSettings are those that the host stored when it enrolled.
func (n *node) firstSettings() *agentsim.Settings {
	cluster, _ := n.cache.objects[clusterRef].(*v1alpha1.Cluster)
	quorum, _ := n.cache.objects[ref{"QuorumConfig", clusterName}].(*v1alpha1.QuorumConfig)
	credentials := agentsim.Credentials{Keys: [][]byte{heartbeatKey}}
	return agentsim.SettingsFrom(n.cache.node(n.name), cluster, quorum, listOf[*v1alpha1.Node](n.cache, "Node"), credentials)
}

// enrolment connects the real enroller with a host's files, membership and groups.
type enrolment struct{ *agent }

func (enrolment) StatePath(name string) string { return name }

func (enrolment) LoadPersistent() (*membership.Persistent, error) {
	return &membership.Persistent{}, nil
}

func (e enrolment) SaveSettings(s *agentsim.Settings) error {
	if e.node.stateDisk.Fails || e.node.stateDisk.Hangs {
		return errDiskFull
	}
	e.node.settings = s
	return nil
}

func (e enrolment) Reconfigure(_ context.Context, s *agentsim.Settings) error {
	e.step(e.snapshot.Status)
	e.node.host.SetNodes(agentsim.MembershipConfig(s).Nodes)
	return nil
}

// Leave reboots the host a little later, so that an evicted host goes on trying to join.
func (e enrolment) Leave(context.Context) error {
	n := e.node
	e.after(0, n.host.BeginLeave)
	n.later(3*time.Second, func() { n.reset("an operator") })
	return nil
}

func (enrolment) Begin(context.Context, *agentsim.Settings, membership.Persistent) error {
	return errEnrolled
}

func (enrolment) Form(context.Context, []model.NodeID) error         { return errEnrolled }
func (enrolment) Reset(context.Context, membership.Persistent) error { return errEnrolled }

// evicted reports whether the host's Node is gone or being deleted.
func (n *node) evicted() bool {
	o := n.c.api.objects[ref{"Node", n.name}]
	return o == nil || o.GetDeletionTimestamp() != nil
}

// evict deletes a Node, once in a run. The first node stays, because it keeps its vote in every run.
func evict(c *Cluster, f Fault) {
	lastFencer := c.opts.Fencing && len(c.nodes) == 2 // without it, no node would be eligible
	if f.Node > 1 && !lastFencer && !c.api.down && !c.api.recovering && !slices.ContainsFunc(c.nodes, (*node).evicted) {
		c.api.deleteObject(ref{"Node", c.host(f).name})
	}
}

// dropVote takes the vote from any node but the first.
func dropVote(c *Cluster, f Fault) {
	if f.Node > 1 {
		change(c.api, ref{"Node", c.host(f).name}, func(n *v1alpha1.Node) { n.Spec.Votes = new(int32(0)); n.Generation++ })
	}
}

// evictionLeft is the part of R18 that a settled cluster must meet: no Node is being deleted, and no deleted one has a vote.
func (k *checker) evictionLeft() string {
	for _, n := range k.c.nodes {
		switch {
		case !n.evicted():
		case k.c.api.objects[ref{"Node", n.name}] != nil:
			return n.name + " is being deleted"
		case k.c.committedRecord().HasVoter(n.id):
			return n.name + " has a vote and no Node"
		}
	}
	return ""
}
