package nodeagent

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"os"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/heartbeat"
	"github.com/quorate/quorate/pkg/metrics/endpoint"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/runstate"
)

var (
	descInfo    = prometheus.NewDesc("quorate_agent_info", "Always 1; the label is the agent's version.", []string{"version"}, nil)
	descKeeping = prometheus.NewDesc("quorate_membership_keeping", "1 while this node may keep its resources running.", nil, nil)
	descActing  = prometheus.NewDesc("quorate_membership_acting", "1 while this node may start resources.", nil, nil)
	descView    = prometheus.NewDesc("quorate_membership_view_number", "Number of the installed view; 0 for none.", nil, nil)
	descMembers = prometheus.NewDesc("quorate_membership_view_members", "Members of the installed view.", nil, nil)
	descLease   = prometheus.NewDesc("quorate_lease_left_seconds",
		"Time until this node's lease expires unless other nodes renew it; 0 if it has expired.", nil, nil)
	descWitness = prometheus.NewDesc("quorate_witness_reached", "1 while this node reaches the witness; 0 also when there is none.", nil, nil)
	descAPI     = prometheus.NewDesc("quorate_api_reached", "1 while the agent reaches the API server.", nil, nil)
	descPending = prometheus.NewDesc("quorate_agent_status_writes_pending", "Statuses queued to be written to the API server.", []string{"kind"}, nil)
	descGuard   = prometheus.NewDesc("quorate_guard_active",
		"1 while the guard would stop this host if its agent did not: addresses, guardian, watchdog.", []string{"guard"}, nil)
	descFrozen    = prometheus.NewDesc("quorate_groups_frozen", "Groups that are frozen on this host until quorum returns.", nil, nil)
	descBlackouts = prometheus.NewDesc("quorate_blackouts_total",
		"Waits for quorum during which groups were frozen or stopped, by outcome: resumed, lost.", []string{"outcome"}, nil)
	descTickle = prometheus.NewDesc("quorate_tickle_connections", "TCP connections that this agent knows for tickle ACKs.", nil, nil)
	descGroups = prometheus.NewDesc("quorate_groups_running", "Groups with at least one resource running on this host.", nil, nil)
	descGroup  = prometheus.NewDesc("quorate_agent_group_online",
		"1 while the whole group is online on this host; 0 while it is here but not online.", []string{"namespace", "group"}, nil)
)

// Describe implements prometheus.Collector.
func (a *agent) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		descInfo, descKeeping, descActing, descView, descMembers, descLease, descWitness, descAPI, descPending, descGuard, descGroups, descGroup,
		descFrozen, descBlackouts, descTickle,
	} {
		ch <- d
	}
	a.metrics.Describe(ch)
	heartbeat.Describe(ch)
}

// Collect implements prometheus.Collector.
func (a *agent) Collect(ch chan<- prometheus.Metric) {
	s := a.member.Snapshot()
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	gauge(descTickle, float64(a.tickles.known()))
	truth := func(d *prometheus.Desc, v bool, labels ...string) {
		if v {
			gauge(d, 1, labels...)
		} else {
			gauge(d, 0, labels...)
		}
	}
	gauge(descInfo, 1, a.opts.Version)
	truth(descKeeping, s.Keeping)
	truth(descActing, s.Acting)
	truth(descAPI, s.ReachesAPI)
	truth(descWitness, s.Witness.Reached)
	gauge(descLease, max(0, a.lease.KeepingUntil()-runstate.BootTime()).Seconds())
	var number, members float64
	if s.View != nil {
		number, members = float64(s.View.ID.Number), float64(len(s.View.Members))
	}
	gauge(descView, number)
	gauge(descMembers, members)
	nodes, resources := a.publisher.Pending()
	gauge(descPending, float64(nodes), "Node")
	gauge(descPending, float64(resources), "Resource")
	guards := a.guards.Get()
	truth(descGuard, guards.Addresses, "addresses")
	truth(descGuard, guards.Guardian, "guardian")
	truth(descGuard, guards.Watchdog, "watchdog")
	running := 0
	for _, r := range a.publisher.GroupReports() {
		if r.Running > 0 {
			running++
		}
		truth(descGroup, r.State == model.GroupOnline, r.Group.Namespace, r.Group.Name)
	}
	gauge(descGroups, float64(running))
	a.collectBlackouts(ch)
	a.metrics.Collect(ch)
	name := func(model.NodeID) string { return "" }
	if s.Settings != nil {
		name = func(id model.NodeID) string { return state.NodeName(s.Settings, id) }
	}
	heartbeat.Collect(ch, s.Heartbeat, s.Links, name)
}

func (a *agent) collectBlackouts(ch chan<- prometheus.Metric) {
	resumed, lost := a.blackouts.Counts()
	ch <- prometheus.MustNewConstMetric(descFrozen, prometheus.GaugeValue, float64(a.freezer.Frozen()))
	ch <- prometheus.MustNewConstMetric(descBlackouts, prometheus.CounterValue, float64(resumed), "resumed")
	ch <- prometheus.MustNewConstMetric(descBlackouts, prometheus.CounterValue, float64(lost), "lost")
}

// profiles serves what the process does with its CPU time and memory, for go tool pprof.
func profiles(mux *http.ServeMux) {
	for name, handler := range map[string]http.HandlerFunc{
		"": pprof.Index, "cmdline": pprof.Cmdline, "profile": pprof.Profile, "symbol": pprof.Symbol, "trace": pprof.Trace,
	} {
		mux.HandleFunc("/debug/pprof/"+name, handler)
	}
}

// metricsPatience is how long the endpoint waits before it tries to listen once more: an agent before this one may still have the port.
const metricsPatience = 5 * time.Second

// serveMetrics serves /metrics until ctx ends.
func (a *agent) serveMetrics(ctx context.Context, address string) {
	registry := prometheus.NewRegistry()
	prometheus.WrapRegistererWith(prometheus.Labels{"cluster": a.opts.Cluster, "node": a.opts.Node}, registry).MustRegister(
		a, a.checkpoints, collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), collectors.NewGoCollector(),
	)
	mux := http.NewServeMux()
	mux.Handle("/metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	if a.opts.Profiling {
		profiles(mux)
	}
	for ctx.Err() == nil {
		if err := a.listenForMetrics(ctx, address, mux); err != nil {
			a.log.Error(err, "Failed to serve metrics; retrying", "address", address, "after", metricsPatience.String())
		}
		_ = tick.Sleep(ctx, metricsPatience) // the loop checks ctx
	}
}

func (a *agent) listenForMetrics(ctx context.Context, address string, handler http.Handler) error {
	if dir := a.opts.MetricsCertDir; dir != "" {
		if files, _ := os.ReadDir(dir); len(files) == 0 {
			return nil // nobody could read the metrics, and another program may need the port
		}
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("listening for metrics: %w", err)
	}
	if a.opts.MetricsCertDir != "" {
		config := &tls.Config{MinVersion: tls.VersionTLS12}
		endpoint.Secure(a.opts.MetricsCertDir)(config)
		listener = tls.NewListener(listener, config)
	}
	server := &http.Server{
		Handler: handler, ReadHeaderTimeout: 5 * time.Second,
		ErrorLog: slog.NewLogLogger(logr.ToSlogHandler(a.log.WithName("metrics")), slog.LevelInfo), // such as a missing certificate
	}
	stop := context.AfterFunc(ctx, func() { _ = server.Close() })
	defer stop()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serving metrics: %w", err)
	}
	return nil
}
