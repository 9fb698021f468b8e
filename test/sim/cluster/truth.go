package cluster

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// healthyLimit is how long status may say Healthy while a group is down and a manager works (S12). It includes the wait of J14.
	healthyLimit = 15 * time.Second
	// reporterSilence is the age at which kubectl quorate status takes the reporter's Lease for abandoned.
	reporterSilence = 7 * time.Second
	// failureGap separates failures that come one at a time.
	failureGap = 4 * time.Second
)

// truthful checks that a group's status does not say Online in its condition and Offline in its state.
func (k *checker) truthful(g *v1alpha1.ResourceGroup) {
	if g.Status.State == v1alpha1.GroupOffline && meta.IsStatusConditionTrue(g.Status.Conditions, v1alpha1.GroupConditionOnline) {
		k.c.Fail("S12: %s is Offline, but has the condition Online", g.Name)
	}
}

// health checks the verdict of kubectl quorate status while a group that should be online is down. That command itself notices a
// silent API server, manager or reporter.
func (k *checker) health(down string) {
	c := k.c
	managed := !c.api.down && !c.api.readOnly && c.leader != nil && c.Now() < c.leaderUntil && c.Now()-c.api.reportedAt < reporterSilence
	due := c.Now()-k.truthfulAt > time.Second
	switch {
	case down == "" || !managed || due && showsTrouble(overview.Of(c.api.all(), overview.Options{Now: c.wall()})):
		k.truthfulAt = c.Now()
	case c.Now()-k.truthfulAt > healthyLimit:
		c.Fail("S12: status has said Healthy for %v while %s is down", healthyLimit, down)
	}
}

// showsTrouble does not count DecisionsNotRecorded, which only tells the operator to wait.
func showsTrouble(v *overview.Overview) bool {
	doubts := slices.DeleteFunc(v.Findings, func(f overview.Finding) bool {
		return f.Severity == overview.Notice && !f.Unverified
	})
	onlyLags := len(doubts) == 1 && doubts[0].Reason == problem.DecisionsNotRecorded
	return v.Health != overview.Healthy && !onlyLags
}

func (s *api) all() *snapshot.Objects {
	now := &cache{objects: s.objects, sorted: map[string][]client.Object{}}
	o := &snapshot.Objects{
		Name: clusterName, Nodes: listOf[*v1alpha1.Node](now, "Node"), Groups: listOf[*v1alpha1.ResourceGroup](now, "ResourceGroup"),
		Resources: listOf[*v1alpha1.Resource](now, "Resource"),
	}
	o.Cluster, _ = s.objects[clusterRef].(*v1alpha1.Cluster)
	o.Quorum, _ = s.objects[ref{"QuorumConfig", clusterName}].(*v1alpha1.QuorumConfig)
	return o
}

// spendMargin powers off as many members as status.failuresLeft says, one at a time, and requires quorum after each (S12).
func (c *Cluster) spendMargin() error {
	promised := c.api.all().Cluster.Status.FailuresLeft
	c.deviceSilentUntil = c.Now() + lasting // fencing would switch the hosts on again
	for i := range promised {
		members := c.acting()
		if len(members) > 0 {
			c.fire(Fault{At: c.Now(), Kind: "powerout", Node: int(members[c.Rand().IntN(len(members))].id), For: lasting})
		}
		if err := c.Run(c.Now() + failureGap); err != nil {
			return err
		}
		if _, quorate := c.RunUntil(progressLimit, func() bool { return len(c.acting()) > 0 }); !quorate && c.Err() == nil {
			return fmt.Errorf("at %v: S12: status tolerated %d failures, and failure %d has ended quorum\n%s", c.Now(), promised, i+1, c.describe())
		}
	}
	return c.Err()
}

func (c *Cluster) acting() []*node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return !n.host.Status().Acting })
}
