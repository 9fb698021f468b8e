package groups

import (
	"context"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestStartWaitsForNamesake(t *testing.T) {
	g, r := shop()
	objects := apicache.NewCopyReader(&snapshot.Objects{
		Name: "demo", Cluster: &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}},
		Nodes:  []*v1alpha1.Node{{ObjectMeta: metav1.ObjectMeta{Name: "node-a"}}},
		Groups: []*v1alpha1.ResourceGroup{g}, Resources: []*v1alpha1.Resource{r},
	}, nil)
	old := monitor.GroupReport{Group: resourcetype.Identity{UID: "old", Namespace: g.Namespace, Name: g.Name}, Report: lifecycle.Report{Running: 2}}
	node, m := &fakeNode{}, &fakeMonitor{reports: []monitor.GroupReport{old}}
	cfg := fakeConfig(t, &agenttest.Clock{}, node, m)
	cfg.Lease, cfg.Enroller, cfg.Objects = &memoryLease{}, enrolled{}, func() *apicache.Reader { return objects }
	rec := New(cfg)
	node.stand(&state.Settings{Self: 1, SelfFence: time.Second}, 3, 7)
	starts := func(ctx context.Context) bool {
		rec.Step(ctx)
		return slices.Contains(m.take(), "apply g1 run=true epoch=5 resources=1 frozen=false")
	}
	if starts(t.Context()) {
		t.Fatal("the group was started while its namesake ran")
	}
	m.reports = nil
	if !starts(t.Context()) {
		t.Error("the group was not started after its namesake had stopped")
	}
}
