// Package readiness keeps checking that the next failover would work. It compares this host with the owners of the
// groups that it may take, and probes the ports that other hosts serve. It changes nothing itself.
package readiness

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/nodeagent/internal/usage"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/systemd"
)

const (
	interval = 10 * time.Second
	// overdue is how long a round may take before its last results count as outdated.
	overdue = 2 * time.Minute
)

// Units describes systemd units.
type Units interface {
	Unit(ctx context.Context, name string) (*systemd.Unit, error)
}

// Config configures a Checker.
type Config struct {
	NodeName, Cluster string
	Snapshot          func() *state.Snapshot
	State             *clusterstate.Store
	Units             Units
	Problems          *state.Problems
	// RunDir keeps what was observed across a restart of the agent. CgroupRoot has the resources' control groups.
	RunDir, CgroupRoot string
	// KeepPorts gets the ports whose connections no pod may take. Port 0 stands for those bound to that very address.
	KeepPorts func([]netip.AddrPort) error
	// Successors returns the nodes to which groups would fail over from this host.
	Successors func(policy.NetworkLoss) map[model.GroupKey]string
	// OnChange is called when Report has changed.
	OnChange func()
}

// Checker runs the checks of one host.
type Checker struct {
	cfg      Config
	report   atomic.Pointer[v1alpha1.AgentFingerprints]
	observer *usage.Observer
	// departures is the latest decision of checkProxy.
	departures atomic.Pointer[departures]
	rewrite    chan struct{}

	// The rest belongs to Run.
	contents    map[string]content
	differences suspicions
	edits       editChecks
	ports       portChecks
	standbys    standbyChecks
	taken       takenPorts
	neighbours  neighbours
	proxy       proxyWatch
}

// New returns a checker.
func New(cfg Config) *Checker {
	return &Checker{
		cfg:      cfg,
		observer: usage.New(filepath.Join(cfg.RunDir, usage.FileName)),
		rewrite:  make(chan struct{}, 1),
		edits:    editChecks{path: filepath.Join(cfg.RunDir, settingsFileName)},
	}
}

// Inputs declares what announces a start, which the observer must not miss.
func (c *Checker) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{
		Group: func(*monitor.GroupReport) { c.observer.Expect() },
		Object: func(object kube.Object) {
			if r, isResource := object.(*v1alpha1.Resource); isResource && r.Status.State != v1alpha1.ResourceOnline {
				c.observer.Expect()
			}
		},
	}
}

// Report returns status.agent.fingerprints.
func (c *Checker) Report() *v1alpha1.AgentFingerprints { return c.report.Load() }

// Run checks until ctx ends. It can hang in a file system, so the agent must not wait for it.
func (c *Checker) Run(ctx context.Context) {
	go c.observer.Run(ctx)

	const source = "failover checks"
	for pause := time.Second; c.awaitRound(ctx, pause); {
		late := time.AfterFunc(overdue, func() {
			c.cfg.Problems.Set(source, []v1alpha1.AgentProblem{{
				Reason: problem.ChecksOverdue, Object: source, Message: "the comparison with the other hosts does not finish",
			}})
		})
		if r := c.begin(); r != nil {
			c.cfg.Problems.Set(source, slices.Concat(
				c.checkNeighbours(r), c.checkProxy(ctx, r), c.compare(ctx, r),
				c.ports.check(ctx, r.servedPorts()), c.checkStandbys(ctx, r), c.taken.check(r),
			))
			pause = interval
		}
		late.Stop()
	}
}

// RewriteRecords has the checker write its files again. Without them, the next agent would not know what the running
// workloads have read. It does not block.
func (c *Checker) RewriteRecords() {
	select {
	case c.rewrite <- struct{}{}:
	default:
	}
}

// awaitRound serves RewriteRecords until the next round is due. It returns false if ctx ends first.
func (c *Checker) awaitRound(ctx context.Context, period time.Duration) bool {
	due := time.After(tick.Until(period))
	for {
		select {
		case <-ctx.Done():
			return false
		case <-due:
			return true
		case <-c.rewrite:
			c.observer.Save()
			c.edits.save()
		}
	}
}

// round holds the inputs of one round of checks.
type round struct {
	*snapshot.Objects
	self    *v1alpha1.Node
	members *state.Snapshot
	store   *clusterstate.Store
	byGroup map[model.GroupKey][]*v1alpha1.Resource
	// virtual is the result of virtualIPs.
	virtual []netip.Addr
}

func (c *Checker) begin() *round {
	w, s := c.cfg.State.Objects(), c.cfg.Snapshot()
	if w == nil || s.Settings == nil || len(s.Settings.Keys) == 0 {
		return nil
	}
	o, err := apicache.Objects(w, c.cfg.Cluster)
	if err != nil || o.Node(c.cfg.NodeName) == nil {
		return nil
	}
	if o.Resources, err = w.AcceptedResources(c.cfg.Cluster); err != nil {
		return nil
	}
	o.Sort()
	o.Groups = slices.DeleteFunc(o.Groups, func(g *v1alpha1.ResourceGroup) bool {
		return snapshot.Balanced(g) || snapshot.IsControlPlane(g) || g.Spec.DesiredState == v1alpha1.DesiredOffline
	})
	return &round{Objects: o, self: o.Node(c.cfg.NodeName), members: s, store: c.cfg.State, byGroup: o.ResourcesByGroup()}
}

func (r *round) groupOf(w *workload) *v1alpha1.ResourceGroup {
	return r.Group(snapshot.GroupKeyOf(w.Resource))
}

// ownerReports returns the fingerprints of a group's owner, or nil if they are missing or may be outdated.
func (r *round) ownerReports(g *v1alpha1.ResourceGroup) *v1alpha1.AgentFingerprints {
	owner := r.Node(g.Status.Owner)
	if owner == nil {
		return nil
	}
	status := r.store.Peer(model.NodeID(owner.Status.ID), 0).Agent
	if status == nil {
		return nil
	}
	return status.Fingerprints
}

// suspicion is a problem with the number of consecutive rounds that have found it.
type suspicion struct {
	v1alpha1.AgentProblem
	rounds int
}

type suspicions map[string]suspicion

func (s suspicions) confirmed(rounds int) []v1alpha1.AgentProblem {
	var list []v1alpha1.AgentProblem
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if s[key].rounds >= rounds {
			list = append(list, s[key].AgentProblem)
		}
	}
	return list
}

func checksOf(r *v1alpha1.Resource) *v1alpha1.FailoverChecks {
	return cmp.Or(r.Spec.FailoverChecks, &v1alpha1.FailoverChecks{})
}
