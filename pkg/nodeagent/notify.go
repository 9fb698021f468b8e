package nodeagent

import (
	"context"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/process"
)

// membershipChanged runs on the membership loop: it only wakes others, the reporter's status first.
func (a *agent) membershipChanged() {
	a.freezer.WakeUp()
	a.journal.WakeUp()
	a.links.WakeUp()
	a.balancers.MembershipChanged()
	a.checkpoints.MembershipChanged()
	a.promotions.MembershipChanged()
	a.groups.WakeUp()
	a.publisher.MembershipChanged()
	a.fencer.WakeUp()
	a.nodeChanged()
}

// groupReported takes a report of the monitor.
func (a *agent) groupReported(r monitor.GroupReport) {
	a.publisher.GroupReported(r)
	a.metrics.GroupReported(&r)
	a.stuck.Observe(&r)
	a.groups.MigrationReported(&r)
	a.balancers.WakeUp()
	if r.Gone || r.Running == 0 {
		a.groups.WakeUp() // it may be the last: the guardian need not watch any more
	}
	a.nodeChanged()
}

// nodeChanged queues a write of the local status, and of status.agent if it differs.
func (a *agent) nodeChanged() {
	a.publisher.NodeChanged()
	a.journal.NodeChanged()
	a.alerts.Changed()
	select {
	case a.changed <- struct{}{}:
	default:
	}
}

// assignmentsChanged takes the groups whose assignments the journal may have changed. nil stands for all groups.
func (a *agent) assignmentsChanged(changed []*v1alpha1.ResourceGroup) {
	if changed == nil {
		a.groups.Touch(nil)
		a.balancers.ObjectChanged(nil)
		a.promotions.ObjectChanged(nil)
	}
	for _, g := range changed {
		a.groups.Touch(g)
		a.promotions.ObjectChanged(g)
	}
	a.groups.WakeUp() // the groups that it could not reconcile are still queued
	a.fencer.WakeUp()
	a.nodeChanged()
}

// apiObserver implements apicache.Observer.
type apiObserver struct{ a *agent }

func (o apiObserver) ObjectChanged(obj kube.Object) {
	a := o.a
	a.journal.ObjectChanged(obj)
	a.alerts.Changed()
	a.groups.Touch(obj)
	a.fencer.WakeUp()
	a.clearer.ObjectChanged(obj)
	a.forcer.ObjectChanged(obj)
	a.diskTest.ObjectChanged(obj)
	a.scanner.ObjectChanged(obj)
	a.strays.ObjectChanged(obj)
	a.balancers.ObjectChanged(obj)
	a.tickles.ObjectChanged(obj)
	a.writers.ObjectChanged(obj)
	a.promotions.ObjectChanged(obj)
	if obj == nil {
		a.publisher.Resync()
		return
	}
	a.publisher.ObjectChanged(obj)
}

func (o apiObserver) ReachabilityChanged(ctx context.Context, reachable bool) {
	if err := o.a.member.SetReachesAPI(ctx, reachable); err == nil && reachable {
		o.a.groups.Touch(nil)
		o.a.publisher.Resync()
	}
}

func (o apiObserver) ClockOffsetChanged() { o.a.nodeChanged() }

// groupsObserver implements groups.Observer.
type groupsObserver struct {
	a  *agent
	gc process.GCTuner
}

func (o *groupsObserver) Reconciling(count int) time.Duration { return o.gc.Observe(count, time.Now()) }

func (o *groupsObserver) Reconciled() {
	if o.a.groups.HandingOver() {
		o.a.links.WakeUp()
	}
	o.a.nodeChanged()
}

func (o *groupsObserver) GenerationBegan(present []monitor.GroupReport) {
	o.a.publisher.GenerationBegan(present)
}

func (o *groupsObserver) ResourcesDeparted(from *v1alpha1.ResourceGroup) {
	o.a.publisher.ResourcesDeparted(from)
}
