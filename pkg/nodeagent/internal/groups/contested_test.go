package groups

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/version"
)

// mayStart reports whether the reconciler would start a resource that is new to its group on this host.
func (b *bench) mayStart(g *v1alpha1.ResourceGroup, r *v1alpha1.Resource) bool {
	cluster := &v1alpha1.Cluster{Status: v1alpha1.ClusterStatus{FunctionalLevel: version.Level3}}
	around := &groupContext{cluster: cluster, resources: []*v1alpha1.Resource{r}}
	b.rec.withholdContested(b.t.Context(), b.rec.cfg.Objects(), g, around, &state.Applied{})
	return len(around.resources) == 1
}

// After a restore, the cache can show a resource as released although its holder has reported it online again (O47).
func TestArrivingResourceIsConfirmedWithTheAPIServer(t *testing.T) {
	g, _ := shop()
	online := agenttest.MovedDisk()
	online.Spec.GroupName = g.Name
	released := online.DeepCopy()
	released.Status.State = v1alpha1.ResourceOffline
	released.Status.Reason = v1alpha1.ResourceReasonLeftGroup

	if !newBench(t, released.DeepCopy()).mayStart(g, released) {
		t.Error("it is withheld although the API server confirms its release")
	}
	if newBench(t, online).mayStart(g, released) {
		t.Error("it starts although the API server shows that the old group still runs it")
	}
	if newBench(t).mayStart(g, released) {
		t.Error("it starts although the API server does not know it")
	}
}

// A successor that passes a group on at once reports every resource as its own. The lost host may still run them (O13).
func TestResourceWaitsForTheHostOfTheLastFailover(t *testing.T) {
	g, r := shop()
	r.Spec.Type = v1alpha1.TypeGenericApplication
	r.Status.Node = "node-b"

	b := newBench(t)
	b.settings.Nodes = []state.NodeSettings{{ID: 1, Name: "node-a"}, {ID: 2, Name: "node-b"}, {ID: 3, Name: "node-c"}}
	b.node.Snapshot().Peers = []membership.PeerStatus{{ID: 3, Heard: true, Silent: true}}
	if !b.mayStart(g, r) {
		t.Error("it waits for a lost host that never had its group")
	}

	g.Status.LastFailover = &v1alpha1.FailoverRecord{From: "node-c", To: "node-b"}
	if b.mayStart(g, r) {
		t.Error("it starts before the self-fence deadline of the host that lost the group")
	}

	b.clock.Advance(time.Minute)
	if !b.mayStart(g, r) {
		t.Error("it still waits after that deadline")
	}
}
