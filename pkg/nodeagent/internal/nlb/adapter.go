package nlb

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/balancing"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype/networkloadbalancer"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// pollInterval is how often the balancers are refreshed, if the cluster has any.
	pollInterval = 2 * time.Second
	// connectionsShown is how often a changed number of connections is written to the API at most.
	connectionsShown = 10 * time.Second
)

// Groups is the group reconciler.
type Groups interface {
	HasBegun(generation model.Generation) bool
	// WakeUp is called when InUse has changed, because the next pass stores it in the settings.
	WakeUp()
}

// Config configures an Adapter.
type Config struct {
	Log logr.Logger
	// Now returns the time since boot.
	Now      func() time.Duration
	Snapshot func() *state.Snapshot
	Groups   Groups
	// Objects returns the cluster's objects, from the API cache or the journal; nil if none are known yet.
	Objects func() *apicache.Reader
	// Reports returns the monitor's reports.
	Reports func() []monitor.GroupReport
	// Send sends a message about a balancer to another node.
	Send func(to model.NodeID, balancer string, w *balance.Word)
	// InUse is the initial value of Adapter.InUse, from the stored settings.
	InUse bool
	// OnStatusChange is called when Status has changed for a resource.
	OnStatusChange func(kube.Key)
}

// Adapter keeps a balancing.Hub informed about this host, and tracks the status of each balancer.
type Adapter struct {
	cfg  Config
	hub  *balancing.Hub
	wake chan struct{}
	// any is true if the API has a balancer; relist asks to check that again.
	any, relist atomic.Bool

	mu sync.Mutex
	// shown is the last reported status of each balancer, by UID.
	shown map[string]shownShares
}

// New returns an adapter with a new hub.
func New(cfg Config) *Adapter {
	a := &Adapter{cfg: cfg, wake: make(chan struct{}, 1), shown: map[string]shownShares{}}
	a.relist.Store(true)
	a.any.Store(cfg.InUse)
	a.hub = balancing.New(balancing.Options{Send: cfg.Send, Now: cfg.Now, Changed: a.WakeUp, Log: cfg.Log})
	return a
}

// Hub returns the hub. The caller runs it, and passes it the messages of other nodes.
func (a *Adapter) Hub() *balancing.Hub { return a.hub }

// InUse reports whether the API has any load balancer.
func (a *Adapter) InUse() bool { return a.any.Load() }

type shownShares struct {
	status *v1alpha1.BalancerStatus
	at     time.Time
}

// Inputs returns the changes that the adapter depends on.
func (a *Adapter) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{
		Membership: a.MembershipChanged,
		Object:     a.ObjectChanged,
		Group:      func(*monitor.GroupReport) { a.WakeUp() },
		Assignments: func(changed []*v1alpha1.ResourceGroup) {
			if changed == nil {
				a.ObjectChanged(nil)
			}
		},
	}
}

// WakeUp requests a refresh. It never blocks.
func (a *Adapter) WakeUp() {
	select {
	case a.wake <- struct{}{}:
	default:
	}
}

// ObjectChanged takes each changed object of the API cache. nil stands for all objects.
func (a *Adapter) ObjectChanged(obj kube.Object) {
	if r, is := obj.(*v1alpha1.Resource); obj == nil || is && r.Spec.NetworkLoadBalancer != nil {
		a.relist.Store(true)
		a.WakeUp()
	}
}

// Run keeps the hub up to date until ctx ends.
func (a *Adapter) Run(ctx context.Context) {
	pacer := poll.NewPacer(pollInterval)
	for {
		a.MembershipChanged()
		a.refresh()
		if a.any.Load() || a.relist.Load() {
			pacer.Request()
		}
		select {
		case <-ctx.Done():
			return
		case <-a.wake:
		case <-pacer.Ticks():
		}
	}
}

// MembershipChanged passes the current view to the hub. It does so on the caller's goroutine, because a lost member's
// clients are waiting.
func (a *Adapter) MembershipChanged() {
	s := a.cfg.Snapshot()
	if s.Self.ID == 0 {
		return
	}
	at := balancing.Standing{Self: s.Self, Acting: s.Acting, Begun: a.cfg.Groups.HasBegun(s.Self.Generation)}
	if s.View != nil {
		at.View, at.Members = s.View.ID, s.View.Members
	}
	a.hub.Stand(at)
}

// refresh finds the balancers among what runs here, and tells the hub what there is for them.
func (a *Adapter) refresh() {
	w := a.cfg.Objects()
	if w == nil {
		return // what was wanted last still is
	}
	if a.relist.Swap(false) {
		a.list(w)
	}
	if !a.any.Load() {
		return
	}
	for _, report := range a.cfg.Reports() {
		for i := range report.Resources {
			key := kube.Key{Namespace: report.Group.Namespace, Name: report.Resources[i].Name}
			r, err := w.Resource(key)
			if err != nil || r == nil || r.Spec.NetworkLoadBalancer == nil || r.Identity() != report.Resources[i].UID {
				continue
			}
			if offer, usable := offerOf(r, &report); usable {
				a.hub.Change(r.Identity(), offer)
			}
			if a.told(r.Identity()) {
				a.cfg.OnStatusChange(key)
			}
		}
	}
}

// list looks whether the cluster has balancers at all: without any, agents need no connections for them.
func (a *Adapter) list(w *apicache.Reader) {
	all, err := w.AllResources()
	if err != nil {
		a.relist.Store(true)
		return
	}
	is := slices.ContainsFunc(all, func(r *v1alpha1.Resource) bool { return r.Spec.NetworkLoadBalancer != nil })
	if a.any.Swap(is) != is {
		a.cfg.Groups.WakeUp()
	}
}

// offerOf is what this host has for a balancer: itself, or those of its containers that are online. A spec that is not accepted is not used.
func offerOf(r *v1alpha1.Resource, report *monitor.GroupReport) (balancing.Offer, bool) {
	if !snapshot.Usable(r) {
		return balancing.Offer{}, false
	}
	spec := r.Spec.NetworkLoadBalancer
	o := balancing.Offer{Settings: snapshot.BalancerSettings(spec, r.Generation)}
	if len(spec.Containers) == 0 || spec.AlsoHost {
		o.Containers = append(o.Containers, "")
	}
	for _, other := range report.Resources {
		if slices.Contains(spec.Containers, other.Name) && other.State == model.ResourceOnline {
			o.Containers = append(o.Containers, other.Name)
		}
	}
	return o, true
}

// Offer returns this host's backends for a balancer that is starting.
func (a *Adapter) Offer(uid string) (balancing.Offer, bool) {
	w := a.cfg.Objects()
	if w == nil {
		return balancing.Offer{}, false
	}
	for _, report := range a.cfg.Reports() {
		for _, reported := range report.Resources {
			if reported.UID != uid {
				continue
			}
			r, err := w.Resource(kube.Key{Namespace: report.Group.Namespace, Name: reported.Name})
			if err != nil || r == nil || r.Identity() != uid || r.Spec.NetworkLoadBalancer == nil {
				return balancing.Offer{}, false
			}
			return offerOf(r, &report)
		}
	}
	return balancing.Offer{}, false
}

// told notes what there is to tell of a balancer, and reports whether that is news.
func (a *Adapter) told(uid string) bool {
	shares, connections, ok := a.hub.Shares(uid)
	a.mu.Lock()
	defer a.mu.Unlock()
	last := a.shown[uid]
	if !ok {
		delete(a.shown, uid)
		return last.status != nil
	}
	status := &v1alpha1.BalancerStatus{Connections: int32(connections)} //nolint:gosec // bounded by the kernel's table
	for _, s := range shares {
		status.Shares = append(status.Shares, v1alpha1.BalancerShare{Rule: s.Rule, Container: s.Container, Buckets: int32(s.Buckets)}) //nolint:gosec // 4096 at most
	}
	if last.status != nil && slices.Equal(last.status.Shares, status.Shares) &&
		(last.status.Connections == status.Connections || time.Since(last.at) < connectionsShown) {
		return false
	}
	a.shown[uid] = shownShares{status: status, at: time.Now()}
	return true
}

// Status returns a balancer's status for the API, or nil if it has none. known is false until the hub has adopted what the
// previous agent left.
func (a *Adapter) Status(uid string) (status *v1alpha1.BalancerStatus, known bool) {
	if a.hub.Expects(uid) {
		return nil, false
	}
	a.mu.Lock()
	_, told := a.shown[uid]
	a.mu.Unlock()
	if !told {
		a.told(uid)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.shown[uid].status, true
}

// Expect makes the hub wait for the balancers that the previous agent left running.
func (a *Adapter) Expect(store *runstate.Store) {
	records, _ := store.Resources() // the monitor tells of those that cannot be read
	for _, r := range records {
		if r.Type == networkloadbalancer.Name && r.Live() {
			a.hub.Expect(r.Resource.UID)
		}
	}
}
