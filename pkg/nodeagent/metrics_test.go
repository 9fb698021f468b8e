package nodeagent

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/metrics/metricstest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/blackout"
	"github.com/quorate/quorate/pkg/nodeagent/internal/process"
	"github.com/quorate/quorate/pkg/nodeagent/internal/publish"
)

func TestMetricsDocumented(t *testing.T) {
	metricstest.Documented(t, "../../docs/reference/metrics.md", "Agent", &agent{metrics: publish.NewMetrics()})
}

// TestMetricsOfAgent: a real member tells every metric, by Prometheus' conventions, of a group that has failed too.
func TestMetricsOfAgent(t *testing.T) {
	m, _ := agenttest.Pair(t, func(*agenttest.Member) {})
	a := &agent{
		opts: Options{Node: "b", Cluster: "demo", Version: "v1"}, member: m.Loop, lease: m.Lease, metrics: publish.NewMetrics(), guards: &process.Guards{},
		publisher: publish.New(publish.Config{}), freezer: &blackout.Freezer{}, blackouts: &blackout.Reporter{},
	}
	r := agenttest.GroupReport(lifecycle.ResourceReport{UID: "r", Name: "disk"})
	a.publisher.GroupReported(r)
	a.metrics.GroupReported(&r)
	a.metrics.ObserveWrite("Node", time.Now(), "7", nil)
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(a)
	metricstest.Lint(t, registry)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	series := map[string]int{}
	for _, f := range families {
		series[f.GetName()] = len(f.GetMetric())
	}
	for name := range metricstest.Names(t, a) {
		// Nothing was dropped, and a round trip may not have been measured yet.
		switch name {
		case "quorate_heartbeat_datagrams_dropped_total", "quorate_link_round_trip_seconds", "quorate_link_jitter_seconds":
		default:
			if series[name] == 0 {
				t.Errorf("there is no %s", name)
			}
		}
	}
}
