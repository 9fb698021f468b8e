package diagnosis

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// leaseSilence is how long the reporter's Lease may go without a renewal while its view still counts as current.
	leaseSilence = 7 * time.Second
	// duplicateReportInterval is how often a duplicate renews its report.
	duplicateReportInterval = time.Minute
	// maxReportedAddresses is the API's limit.
	maxReportedAddresses = 8
)

// IdentityAPI is the part of the API connection that an Identity uses.
type IdentityAPI interface {
	UncheckedReader() *apicache.Reader
	ServerTime() time.Time
	ReportDuplicate(ctx context.Context, report *v1alpha1.DuplicateAgent) error
}

// IdentityConfig configures an Identity.
type IdentityConfig struct {
	Log      logr.Logger
	NodeName string
	API      IdentityAPI
	Snapshot func() *state.Snapshot
	// Addresses lists the addresses of this host.
	Addresses func() ([]netip.Addr, error)
	Problems  *state.Problems
}

// Identity finds out whether this agent runs on a clone of its node's host.
//
// Heartbeats use the Node's addresses. If this host has none of them and no quorum, but the published view has the node as a member,
// then either the view is out of date or another host is that member. Until that is clear, the agent writes nothing. The view is out
// of date if the reporter stops renewing its Lease, or publishes one without the node. Otherwise this agent is a duplicate, and remains
// one while the real host is down, until this host gets one of the Node's addresses.
type Identity struct {
	cfg   IdentityConfig
	pacer *poll.Pacer
	// duplicate is the verdict. staleView means that the reporter's Lease has stopped.
	duplicate, staleView atomic.Bool

	// The rest belongs to Run. doubtSince is zero while there is no doubt.
	doubtSince, renewedAt, reportedAt time.Time
	renewal                           string
}

// NewIdentity returns an Identity that has no doubt until the API cache is filled.
func NewIdentity(cfg IdentityConfig) *Identity {
	return &Identity{cfg: cfg, pacer: poll.NewPacer(time.Second)}
}

// Inputs returns the changes that the check depends on.
func (i *Identity) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{Membership: i.pacer.Request}
}

// IsDuplicate implements apicache.Identity.
func (i *Identity) IsDuplicate() bool { return i.duplicate.Load() }

// InDoubt implements apicache.Identity. It does not wait for Run, so that even the first write is withheld.
func (i *Identity) InDoubt() bool {
	if i.duplicate.Load() {
		return true
	}
	node := i.foreignNode()
	return node != nil && !i.staleView.Load() && i.publishedAsMember(node)
}

// foreignNode returns the agent's Node if this host has neither quorum nor any of the Node's addresses.
func (i *Identity) foreignNode() *v1alpha1.Node {
	if i.cfg.Snapshot().Keeping {
		return nil
	}
	w := i.cfg.API.UncheckedReader()
	if w == nil {
		return nil
	}
	node, err := w.Node(i.cfg.NodeName)
	if err != nil || node == nil {
		return nil
	}
	here, err := i.cfg.Addresses()
	isHere := func(a v1alpha1.NodeAddress) bool {
		address, err := netip.ParseAddr(a.Address)
		return err == nil && slices.Contains(here, address)
	}
	if err != nil || slices.ContainsFunc(node.Spec.Addresses, isHere) {
		return nil
	}
	return node
}

func (i *Identity) publishedAsMember(node *v1alpha1.Node) bool {
	nodes, err := i.cfg.API.UncheckedReader().Nodes()
	if err != nil {
		return false
	}
	nodes = slices.DeleteFunc(nodes, func(n *v1alpha1.Node) bool { return n.Spec.ClusterName != node.Spec.ClusterName })
	view, _ := (&snapshot.Objects{Nodes: nodes}).Published()
	return view != nil && slices.ContainsFunc(view.Members, func(m v1alpha1.AgentViewMember) bool { return m.ID == node.Status.ID })
}

// Run resolves doubts, and reports a duplicate, until ctx ends. A host with quorum has no doubt, so it checks nothing.
func (i *Identity) Run(ctx context.Context) {
	i.pacer.Run(ctx, func() bool {
		withoutQuorum := !i.cfg.Snapshot().Keeping
		bounded, cancel := context.WithTimeout(ctx, leaseSilence/2)
		defer cancel()
		i.step(bounded, time.Now())
		return withoutQuorum
	})
}

func (i *Identity) step(ctx context.Context, now time.Time) {
	node := i.foreignNode()
	switch {
	case node == nil:
		i.duplicate.Store(false)
		i.cfg.Problems.SetOne(v1alpha1.ProblemDuplicateAgent, "", "")
		i.endDoubt()
	case i.duplicate.Load():
		i.report(ctx, now)
	case !i.publishedAsMember(node):
		i.endDoubt()
	case i.viewOutlastsDoubt(ctx, node, now):
		i.duplicate.Store(true)
		message := fmt.Sprintf("node %s is up on another host, and this host has none of its addresses, so this is probably a clone; "+
			"stop this agent, remove its state directory, and give the host its own Node and credentials", node.Name)
		i.cfg.Log.Info("Another agent runs as this node; ignoring the API server", "reason", message)
		i.cfg.Problems.SetOne(v1alpha1.ProblemDuplicateAgent, "", message)
		i.report(ctx, now)
	}
}

func (i *Identity) endDoubt() {
	i.doubtSince = time.Time{}
	i.staleView.Store(false)
}

// viewOutlastsDoubt reports whether the reporter has kept renewing its Lease for longer than it needs to publish a view without a
// silent node. It compares versions of the Lease, not clocks.
func (i *Identity) viewOutlastsDoubt(ctx context.Context, node *v1alpha1.Node, now time.Time) bool {
	var lease coordinationv1.Lease
	key := kube.Key{Namespace: v1alpha1.SystemNamespace, Name: v1alpha1.ReporterLeaseName(node.Spec.ClusterName)}
	err := i.cfg.API.UncheckedReader().Server.Get(ctx, key, &lease)
	renewed := err == nil && lease.ResourceVersion != i.renewal
	if renewed {
		i.renewal = lease.ResourceVersion
	}
	if i.doubtSince.IsZero() || renewed && i.staleView.Load() {
		i.doubtSince, i.renewedAt = now, now
	}
	if renewed {
		i.renewedAt = now
	}
	i.staleView.Store(now.Sub(i.renewedAt) >= leaseSilence)
	needed := leaseSilence
	if s := i.cfg.Snapshot().Settings; s != nil {
		needed += 2 * state.SilenceTimeout(s)
	}
	return i.renewedAt.Sub(i.doubtSince) > needed
}

func (i *Identity) report(ctx context.Context, now time.Time) {
	if now.Sub(i.reportedAt) < duplicateReportInterval {
		return
	}
	report := &v1alpha1.DuplicateAgent{LastSeen: metav1.Time{Time: i.cfg.API.ServerTime()}}
	here, _ := i.cfg.Addresses() // the report matters more than its addresses
	slices.SortFunc(here, netip.Addr.Compare)
	for _, address := range here {
		if address.IsGlobalUnicast() && len(report.Addresses) < maxReportedAddresses {
			report.Addresses = append(report.Addresses, address.String())
		}
	}
	i.reportedAt = now
	if err := i.cfg.API.ReportDuplicate(ctx, report); err != nil {
		i.cfg.Log.Error(err, "Failed to report the duplicate agent; kubectl quorate status does not show it")
	}
}
