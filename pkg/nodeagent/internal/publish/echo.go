package publish

import (
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/snapshot"
)

// echoTimeout is how long the cache may take to show an own write before the API server is believed to have forgotten it.
const echoTimeout = 3 * time.Second

// echoTracker detects that the API server has lost a write, as after a restore from backup. An unchanged status would
// otherwise never be written again, and the controllers wait for the reports of all members (O6). The zero value is ready
// for use. Publisher.mu guards every tracker.
type echoTracker struct {
	at time.Time
	// version is the resourceVersion for which the loss has been answered: one that stays is no reason to write again and again.
	version string
}

func (e *echoTracker) wrote(now time.Time) { e.at = now }

// rearm lets the same resourceVersion count as a loss again. Restoring one backup twice brings that version back.
func (e *echoTracker) rearm() { e.version = "" }

// shown notes the resourceVersion that the cache has delivered.
func (e *echoTracker) shown(version string) {
	if version != e.version {
		e.rearm()
	}
}

// missing is asked when the object, at this resourceVersion, does not show the last write. It returns how long to wait for it, or
// that it is lost, once for each resourceVersion.
func (e *echoTracker) missing(version string, now time.Time) (wait time.Duration, lost bool) {
	if wait := echoTimeout - now.Sub(e.at); wait > 0 {
		return wait, false
	}
	lost = e.version != version
	e.version = version
	return 0, lost
}

// setBack says that the API server has lost the last status of the resource that was written; shown is what it has of this node's words.
func (p *Publisher) setBack(key kube.Key, object *v1alpha1.Resource, shown *v1alpha1.ResourceStatus) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := p.written[key]
	if equality.Semantic.DeepEqual(*shown, last.status) {
		return false
	}
	wait, lost := last.echo.missing(object.ResourceVersion, p.now())
	if wait > 0 {
		p.resources.AddAfter(key, wait)
	}
	p.written[key] = last
	return lost
}

// rearmEcho rearms the tracker of a resource, if its status was ever written. The caller holds mu.
func (p *Publisher) rearmEcho(key kube.Key) {
	if last, wrote := p.written[key]; wrote {
		last.echo.rearm()
		p.written[key] = last
	}
}

// remember adds to the status what only this node's disk knows of groups, when the API server was set back.
func (p *Publisher) remember(w *apicache.Reader, o *Observation, status *v1alpha1.AgentStatus) error {
	s := o.Snapshot
	if s.Settings == nil {
		return nil
	}
	groups, err := w.Groups(s.Settings.Cluster)
	if err != nil {
		return err
	}
	status.Groups = snapshot.Remembered(status.Groups, groups, s.Self.Generation, p.cfg.Source.EpochFloor)
	if j := p.cfg.Source.Journal(); j != nil {
		status.Journal = j // it may have raised these epochs since the observation (J14)
	}
	return nil
}

// ObjectChanged takes each changed object of the API cache, and schedules a check that this node's own writes have arrived.
func (p *Publisher) ObjectChanged(obj kube.Object) {
	switch o := obj.(type) {
	case *v1alpha1.Cluster:
		if p.rollCall.isNew(o) {
			p.MembershipChanged()
		}
	case *v1alpha1.Node:
		if o.Name == p.cfg.NodeName {
			p.cfg.Metrics.shown(o.ResourceVersion, p.now())
			p.mu.Lock()
			p.nodeEcho.shown(o.ResourceVersion)
			p.mu.Unlock()
			p.nodes.AddAfter(p.cfg.NodeName, echoTimeout)
		}
	case *v1alpha1.Resource:
		key := kube.KeyOf(o)
		p.mu.Lock()
		last, wrote := p.written[key]
		if wrote {
			last.echo.shown(o.ResourceVersion)
			p.written[key] = last
		}
		_, here := p.members[key]
		p.mu.Unlock()
		if here && o.Status.OriginalUID != "" && (o.Status.State == "" || !wrote) {
			p.resources.Add(key) // the object was recovered without this node's status
		}
		if wrote {
			p.resources.AddAfter(key, echoTimeout)
		}
		if snapshot.HeldByOther(o) {
			p.resources.Add(key)
		}
	}
}
