package publish

import (
	"context"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/apiservers"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// leaseRenewal is how often the reporter renews its Lease: the only write of an idle cluster beside the leading manager's.
const leaseRenewal = 2 * time.Second

// ReporterTick is how often, at most, a Reporter checks whether a renewal is due.
const ReporterTick = leaseRenewal / 8

// firstRenewal is when a new reporter begins: its view comes first, and is a sign of life itself.
const firstRenewal = time.Second

// ReporterConfig configures a Reporter.
type ReporterConfig struct {
	Log               logr.Logger
	NodeName, Cluster string
	Writer            Writer
	Snapshot          func() *state.Snapshot
	// Reachable reports whether the API server is reachable.
	Reachable func() bool
	// Source returns the node's current assignment source.
	Source func() *assignment.Source
}

// Reporter renews the Lease that tells the controllers that the published view is still current.
type Reporter struct {
	cfg  ReporterConfig
	wake chan struct{}
	// last is when the Lease was last renewed; zero while this node is not the reporter.
	last time.Time
	// failed says that the last renewal did not succeed. The next one allows for a slow API server.
	failed bool
}

// NewReporter returns a reporter.
func NewReporter(cfg ReporterConfig) *Reporter {
	return &Reporter{cfg: cfg, wake: make(chan struct{}, 1)}
}

// Inputs returns the changes that the reporter depends on.
func (r *Reporter) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{Membership: func() {
		select {
		case r.wake <- struct{}{}:
		default:
		}
	}}
}

// Run renews the Lease while this node is the reporter, until ctx ends.
func (r *Reporter) Run(ctx context.Context) {
	for tick.Sleep(ctx, r.untilStep()) == nil {
		r.Step(ctx, time.Now())
		if s := r.cfg.Snapshot(); s.Reporter == s.Self.ID || !r.last.IsZero() {
			continue
		}
		// Only a change of membership can make this node the reporter.
		select {
		case <-ctx.Done():
		case <-r.wake:
		}
	}
}

// untilStep returns how long Run sleeps: until the next renewal, or otherwise until the agent wakes up anyway.
func (r *Reporter) untilStep() time.Duration {
	if r.last.IsZero() {
		return tick.Until(2 * ReporterTick)
	}
	return max(ReporterTick, time.Until(r.last.Add(leaseRenewal)))
}

// Step renews the Lease if that is due. Run calls it; a simulation calls it instead of Run.
func (r *Reporter) Step(ctx context.Context, now time.Time) {
	s := r.cfg.Snapshot()
	switch {
	case !s.Reporting() || !r.cfg.Source().MayPublish(s) || !r.cfg.Reachable():
		r.last = time.Time{}
		return
	case r.last.IsZero():
		r.last = now.Add(firstRenewal - leaseRenewal)
	}
	if now.Sub(r.last) < leaseRenewal {
		return
	}
	err := r.renew(ctx, now)
	r.failed = err != nil
	if r.failed {
		r.cfg.Log.Info("Failed to renew the reporter's Lease", "reason", err.Error())
		return
	}
	r.last = now
}

func (r *Reporter) renew(ctx context.Context, now time.Time) error {
	limit := leaseRenewal
	if r.failed {
		limit = apiservers.MaxTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, err := r.cfg.Writer.Apply(ctx, kube.Applied{
		Kind: "Lease", Key: kube.Key{Namespace: v1alpha1.SystemNamespace, Name: v1alpha1.ReporterLeaseName(r.cfg.Cluster)},
		Manager: v1alpha1.AgentFieldManager,
		Fields: map[string]any{"spec": map[string]any{
			"holderIdentity": r.cfg.NodeName, "leaseDurationSeconds": 10, "renewTime": now.UTC().Format(metav1.RFC3339Micro),
		}},
	})
	return err
}
