package publish

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/snapshot"
)

// staleRetry is how soon it is asked again whether it is known what is left of an earlier life.
const staleRetry = time.Second

// clearStaleStatus retracts a running status that an earlier generation of this node wrote before it lost quorum or
// rebooted. Without quorum no manager reassigns the group, so no other node would correct it.
func (p *Publisher) clearStaleStatus(ctx context.Context, w *apicache.Reader, r *v1alpha1.Resource) error {
	shared, err := p.shared(w, r)
	if err != nil {
		return err
	}
	before, key := p.shown(r, shared), kube.KeyOf(r)
	if !p.saidToRun(&before) || snapshot.HeldByOther(r) || p.reported(r) {
		return nil
	}
	if !p.cfg.Source.GenerationBegun() {
		p.resources.AddAfter(key, staleRetry)
		return nil
	}
	status := before
	status.State, status.Reason, status.OnlineSince = v1alpha1.ResourceOffline, v1alpha1.ResourceReasonStopped, nil
	status.Message = p.cfg.NodeName + " has since lost quorum or restarted, and the resource no longer runs there"
	status.LastTransitionTime = &metav1.MicroTime{Time: p.now().Truncate(time.Microsecond)}
	return p.writeIfChanged(ctx, r, key, &before, status, shared)
}

// reported says that a report has the resource, or its group, which may be about to have it.
func (p *Publisher) reported(r *v1alpha1.Resource) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, report := range p.reports {
		if report.Group.Namespace == r.Namespace && report.Group.Name == r.Spec.GroupName || contains(report, r.Identity(), func(int) bool { return true }) {
			return true
		}
	}
	return false
}

// saidToRun says that a status has something of the resource on this node.
func (p *Publisher) saidToRun(s *v1alpha1.ResourceStatus) bool {
	return s.Node == p.cfg.NodeName &&
		(s.State == v1alpha1.ResourceOnline || s.State == v1alpha1.ResourceOnlinePending || s.State == v1alpha1.ResourceOfflinePending)
}

// GenerationBegan replaces the reports of the previous generation with present, and queues the statuses that may now be
// stale.
func (p *Publisher) GenerationBegan(present []monitor.GroupReport) {
	p.mu.Lock()
	clear(p.reports)
	for _, r := range present {
		p.reports[r.Group.UID] = r
	}
	p.mu.Unlock()
	p.review()
}

// review has the resources looked at that no report brings up: those of which this node may have to say that it has let go, and those that it has
// said to be here.
func (p *Publisher) review() {
	p.lookAt(func(r *v1alpha1.Resource) bool {
		if snapshot.HeldByOther(r) || p.saidToRun(&r.Status) {
			return true
		}
		own := p.shown(r, true)
		return p.saidToRun(&own)
	})
}

// ResourcesDeparted queues the statuses of the resources that were moved out of a group.
func (p *Publisher) ResourcesDeparted(from *v1alpha1.ResourceGroup) {
	p.lookAt(func(r *v1alpha1.Resource) bool {
		return snapshot.HeldByOther(r) && r.Namespace == from.Namespace && r.Status.GroupName == from.Name
	})
}

func (p *Publisher) lookAt(wanted func(*v1alpha1.Resource) bool) {
	w := p.cfg.API.Reader()
	if w == nil {
		return
	}
	resources, err := w.AllResources() // from memory
	if err != nil {
		return // the objects are not there yet; when they are, everything is looked at again
	}
	for _, r := range resources {
		if wanted(r) {
			p.resources.AddAfter(kube.KeyOf(r), settleDelay)
		}
	}
}
