package telemetry

import (
	"testing"

	"github.com/go-logr/logr/testr"
	"github.com/prometheus/client_golang/prometheus"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/metrics"
	"github.com/quorate/quorate/pkg/metrics/metricstest"
)

func collector(t *testing.T, leads *bool) *Collector {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	meta := metav1.ObjectMeta{Namespace: "demo", Name: "stopped"}
	reader := fake.NewClientBuilder().WithScheme(scheme).WithObjects(
		&v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c"}, Status: v1alpha1.ClusterStatus{
			Networks: []v1alpha1.ClusterNetworkStatus{{Name: "hb", State: v1alpha1.NetworkUp}},
		}},
		&v1alpha1.QuorumConfig{ObjectMeta: metav1.ObjectMeta{Name: "c"}},
		&v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: v1alpha1.NodeSpec{ClusterName: "c"}, Status: v1alpha1.NodeStatus{
			Agent: &v1alpha1.AgentStatus{Host: &v1alpha1.AgentHost{CertificateExpiry: new(metav1.Now())}},
		}},
		&v1alpha1.ResourceGroup{ObjectMeta: meta, Spec: v1alpha1.ResourceGroupSpec{ClusterName: "c"}},
		&v1alpha1.Resource{ObjectMeta: meta, Spec: v1alpha1.ResourceSpec{
			GroupName: "stopped", ResourceParameters: v1alpha1.ResourceParameters{NetworkLoadBalancer: &v1alpha1.NetworkLoadBalancer{}},
		}, Status: v1alpha1.ResourceStatus{Members: []v1alpha1.ResourceMember{{Node: "a", Balancer: &v1alpha1.BalancerStatus{Shares: []v1alpha1.BalancerShare{{}}}}}}},
		&v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "db"}, Spec: v1alpha1.ResourceSpec{
			GroupName: "stopped", ResourceParameters: v1alpha1.ResourceParameters{PostgreSQL: &v1alpha1.PostgreSQL{}},
		}, Status: v1alpha1.ResourceStatus{Instances: []v1alpha1.ResourceInstance{
			{Node: "a", InstanceStatus: v1alpha1.InstanceStatus{Role: v1alpha1.RoleSyncing}},
			{Node: "b", InstanceStatus: v1alpha1.InstanceStatus{Role: v1alpha1.RoleReplica}},
			{Node: "c", InstanceStatus: v1alpha1.InstanceStatus{Role: v1alpha1.RolePrimary, Archive: &v1alpha1.ArchiveStatus{}}},
		}}},
	).Build()
	return &Collector{Log: testr.New(t), Reader: reader, Leading: func() bool { return *leads }, Tally: metrics.NewTally()}
}

func gather(t *testing.T, c prometheus.Collector) (registry *prometheus.Registry, series map[string]int) {
	t.Helper()
	registry, series = prometheus.NewPedanticRegistry(), map[string]int{}
	registry.MustRegister(c)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		series[f.GetName()] = len(f.GetMetric())
	}
	return registry, series
}

// TestLeader: who leads gives every metric that is described, by Prometheus' conventions; who does not says so, and shows from where it will count.
func TestLeader(t *testing.T) {
	leads := true
	c := collector(t, &leads)
	registry, series := gather(t, c)
	metricstest.Lint(t, registry)
	for name := range metricstest.Names(t, c) {
		if series[name] == 0 {
			t.Errorf("there is no %s", name)
		}
	}
	c.WithoutResources = true
	if _, series := gather(t, c); series["quorate_resource_state"] != 0 || series["quorate_group_state"] == 0 {
		t.Errorf("without resources: %v", series)
	}
	leads = false
	if _, series := gather(t, c); len(series) != 4 || series["quorate_manager_leading"] != 1 || series["quorate_failovers_total"] == 0 {
		t.Errorf("a manager that does not lead tells %v", series)
	}
}

// TestCountsOnce: of two managers that hear of the same, the one that leads counts it, and what was only heard again is nothing new.
func TestCountsOnce(t *testing.T) {
	leads := false
	c := collector(t, &leads)
	before := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "1"}, Spec: v1alpha1.ResourceGroupSpec{ClusterName: "c"}}
	after := before.DeepCopy()
	after.ResourceVersion, after.Status.LastFailover = "2", &v1alpha1.FailoverRecord{Reason: "Other", Epoch: 2}
	failovers := func() int { _, series := gather(t, c.Tally); return series["quorate_failovers_total"] }
	if c.updated(before, after); failovers() != 0 {
		t.Error("a manager that does not lead has counted")
	}
	leads = true
	if c.updated(after, after); failovers() != 0 {
		t.Error("a resync was counted")
	}
	if c.updated(before, after); failovers() != 1 {
		t.Error("the leader has not counted")
	}
}

func TestDocumented(t *testing.T) {
	metricstest.Documented(t, "../../docs/reference/metrics.md", "Manager", &Collector{Tally: metrics.NewTally()})
}
