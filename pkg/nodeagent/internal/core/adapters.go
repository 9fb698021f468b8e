package core

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/publish"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// ObjectChanged implements apicache.Observer.
func (c *Core) ObjectChanged(obj kube.Object) { c.State.ObjectChanged(obj) }

// ReachabilityChanged implements apicache.Observer. The heartbeats announce the change before any component acts on it.
func (c *Core) ReachabilityChanged(ctx context.Context, reachable bool) {
	if c.cfg.Membership.SetReachesAPI(ctx, reachable) == nil { // it fails only when the agent exits
		c.State.APIChanged(reachable)
	}
}

// ClockOffsetChanged implements apicache.Observer.
func (c *Core) ClockOffsetChanged() { c.State.HostChanged() }

// Observe collects the inputs of this host's status.
func (c *Core) Observe() *publish.Observation {
	o := &publish.Observation{
		Snapshot: c.cfg.Membership.Snapshot(), Reports: sorted(c.Publisher.GroupReports()), Problems: c.Problems.List(),
		Boot: c.cfg.Boot, Assignments: c.State.Gate.Current(),
	}
	o.CanFence, o.Fencings, o.Confirmations = c.Fencer.Report()
	c.host.Describe(o)
	o.Interfaces = c.Reach.Annotate(o.Interfaces)
	return o
}

// GenerationBegun reports whether it is known what the node's previous generation left behind.
func (c *Core) GenerationBegun() bool {
	return c.Groups.HasBegun(c.cfg.Membership.Snapshot().Self.Generation)
}

func sorted(reports []monitor.GroupReport) []monitor.GroupReport {
	slices.SortFunc(reports, func(x, y monitor.GroupReport) int {
		if x.Group.Namespace == y.Group.Namespace { // the same order, without building two strings
			return strings.Compare(x.Group.Name, y.Group.Name)
		}
		return strings.Compare(x.Group.String(), y.Group.String())
	})
	return reports
}

// statusSource implements publish.Source.
type statusSource struct{ *Core }

func (s statusSource) Applied(uid string) (state.Applied, bool) { return s.Groups.Applied(uid) }
func (s statusSource) EpochFloor(uid string) model.Epoch        { return s.host.Epochs.Floor(uid) }
func (s statusSource) Journal() *v1alpha1.AgentJournal          { return s.State.Gate.Current().Status }

func (s statusSource) RollCallEnded(ctx context.Context, objects *apicache.Reader) bool {
	return s.Groups.RollCallEnded(ctx, objects)
}

func (s statusSource) BalancerStatus(uid string) (*v1alpha1.BalancerStatus, bool) {
	if s.host.BalancerStatus == nil {
		return nil, true
	}
	return s.host.BalancerStatus(uid)
}

// journalNode implements journal.Node and journal.Witness.
type journalNode struct{ *Core }

func (n journalNode) HasBegun(generation model.Generation) bool { return n.Groups.HasBegun(generation) }
func (n journalNode) Keep(k *autonomy.Keep)                     { n.Witness.Keep(k) }

// Report asks the monitor itself, because the publisher may not have its latest reports yet (S5).
func (n journalNode) Report(before map[string]v1alpha1.ResourceStatus) *autonomy.Report {
	o := n.Observe()
	o.Reports = sorted(n.host.Monitor.Reports())
	return n.Publisher.JournalReport(o, before)
}

// groupsObserver implements groups.Observer.
type groupsObserver struct{ *Core }

func (o groupsObserver) Reconciling(count int) time.Duration { return o.host.Reconciling(count) }

func (o groupsObserver) Reconciled() {
	if o.host.OnHandOver != nil && o.Groups.HandingOver() {
		o.host.OnHandOver()
	}
	o.State.HostChanged()
}

func (o groupsObserver) GenerationBegan(present []monitor.GroupReport) {
	o.Publisher.GenerationBegan(present)
}

func (o groupsObserver) ResourcesDeparted(from *v1alpha1.ResourceGroup) {
	o.Publisher.ResourcesDeparted(from)
}
