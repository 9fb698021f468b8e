package publish

import (
	"context"
	"fmt"
	"reflect"
	"sync"
	"time"

	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/client-go/util/workqueue"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
)

const (
	writeTimeout = 3 * time.Second
	// resourceWriters write statuses of resources in parallel; those of one resource stay in order.
	resourceWriters = 8
	// settleDelay is how long the status of a resource settles before it is written. Nothing is decided from it, so a state that lasts
	// less is not worth a write, least of all while the word that a group is released is on its way.
	settleDelay = 60 * time.Millisecond
	// passingDelay is the same for a state that a resource is only passing through.
	passingDelay = 500 * time.Millisecond
	// A write of the Node's status that took minRest or more is followed by a pause as long, up to maxRest.
	minRest, maxRest = 50 * time.Millisecond, 500 * time.Millisecond
)

// Publisher writes status.agent of this node's Node and the statuses of the Resources that it owns. It computes a status when it
// writes it, so changes that come faster than they can be written become one write.
type Publisher struct {
	cfg Config
	// now reads the wall clock.
	now func() time.Time

	nodes     workqueue.TypedRateLimitingInterface[string]
	resources workqueue.TypedRateLimitingInterface[kube.Key]

	mu sync.Mutex
	// reports are the last of each group, by uid.
	reports map[string]monitor.GroupReport
	// members are the uids of the groups that have reported a resource of each name, the latest first. There are several after a
	// group is recreated or a resource changes groups.
	members map[kube.Key][]string
	// written is the last status of each resource that was written successfully, with the uid of the object.
	written  map[kube.Key]writtenStatus
	nodeEcho echoTracker

	// lastNode is the last status.agent that was written, lazySince when it began to differ in what can wait. They belong to the
	// one worker of nodes.
	lastNode  *v1alpha1.AgentStatus
	lazySince time.Time
	// nodeRest is until when the next write of it rests, unless it has a new view. With a thousand groups it is a large object, and each
	// group's news would keep the API server from what it is waited for.
	nodeRest time.Time
	refresh  refreshLimiter
	rollCall rollCall
	lazy     *rate.Limiter
	// backlogsDue is when the next write may happen that changes only the backlogs of instances.
	backlogsDue time.Time
}

// New returns a publisher, which queues changes until Run is called.
func New(cfg Config) *Publisher {
	return NewStepped(cfg, time.Now, newQueue[string]("node"), newQueue[kube.Key]("resources"))
}

// NewStepped returns a publisher with the caller's clock and queues. A simulation passes their items to StepNode and StepResource
// instead of calling Run.
func NewStepped(
	cfg Config, now func() time.Time, nodes workqueue.TypedRateLimitingInterface[string], resources workqueue.TypedRateLimitingInterface[kube.Key],
) *Publisher {
	return &Publisher{
		cfg: cfg, now: now, nodes: nodes, resources: resources,
		reports: map[string]monitor.GroupReport{}, members: map[kube.Key][]string{}, written: map[kube.Key]writtenStatus{},
		lazy: rate.NewLimiter(rate.Every(lazyInterval), lazyBurst),
	}
}

// Pending returns how many statuses of each kind are queued.
func (p *Publisher) Pending() (nodes, resources int) { return p.nodes.Len(), p.resources.Len() }

type writtenStatus struct {
	uid    string
	status v1alpha1.ResourceStatus
	echo   echoTracker
}

func newQueue[T comparable](name string) workqueue.TypedRateLimitingInterface[T] {
	return workqueue.NewTypedRateLimitingQueueWithConfig(
		workqueue.NewTypedItemExponentialFailureRateLimiter[T](20*time.Millisecond, 2*time.Second),
		workqueue.TypedRateLimitingQueueConfig[T]{Name: name},
	)
}

// Inputs returns the changes that the publisher depends on.
func (p *Publisher) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{
		Membership: p.MembershipChanged,
		Host:       p.NodeChanged,
		Group:      func(r *monitor.GroupReport) { p.GroupReported(*r) },
		Object: func(obj kube.Object) {
			if obj == nil {
				p.Resync()
				return
			}
			p.ObjectChanged(obj)
		},
		API: func(reachable bool) {
			if reachable {
				p.Resync()
			}
		},
	}
}

// NodeChanged queues status.agent to be recomputed, and written if it differs.
func (p *Publisher) NodeChanged() { p.nodes.Add(p.cfg.NodeName) }

// MembershipChanged is NodeChanged without the rate limit, because other nodes wait for a new view.
func (p *Publisher) MembershipChanged() {
	p.refresh.hurry.Store(true)
	p.NodeChanged()
}

// GroupReported takes a report from the monitor and queues the statuses that it changes.
func (p *Publisher) GroupReported(r monitor.GroupReport) {
	p.mu.Lock()
	before := p.reports[r.Group.UID]
	p.reports[r.Group.UID] = r
	if r.Gone {
		delete(p.reports, r.Group.UID)
	}
	for _, resource := range r.Resources {
		key := kube.Key{Namespace: r.Group.Namespace, Name: resource.Name}
		p.noteMember(key, r.Group.UID)
		if !contains(before, resource.UID, func(b int) bool {
			return before.Running == r.Running && before.Migration == r.Migration && reflect.DeepEqual(before.Resources[b], resource)
		}) {
			p.resources.AddAfter(key, settlesIn(resource.State))
		}
	}
	for _, resource := range before.Resources {
		if !contains(r, resource.UID, func(int) bool { return true }) {
			p.resources.Add(kube.Key{Namespace: r.Group.Namespace, Name: resource.Name}) // nothing of it is here any more
		}
	}
	p.mu.Unlock()
	p.NodeChanged()
}

// ResourceChanged queues a resource's status to be recomputed, and written if it differs.
func (p *Publisher) ResourceChanged(key kube.Key) { p.resources.AddAfter(key, settleDelay) }

func settlesIn(s model.ResourceState) time.Duration {
	if s == model.ResourceOnlinePending || s == model.ResourceOfflinePending {
		return passingDelay
	}
	return settleDelay
}

func contains(r monitor.GroupReport, uid string, same func(int) bool) bool {
	for i := range r.Resources {
		if r.Resources[i].UID == uid {
			return same(i)
		}
	}
	return false
}

// Resync compares all statuses with the API cache, for example after the API server was unreachable.
func (p *Publisher) Resync() {
	p.mu.Lock()
	p.nodeEcho.rearm()
	for key := range p.members {
		p.rearmEcho(key)
		p.resources.Add(key)
	}
	p.mu.Unlock()
	p.NodeChanged()
	p.review()
}

// GroupReports returns the last report of each group.
func (p *Publisher) GroupReports() []monitor.GroupReport {
	p.mu.Lock()
	defer p.mu.Unlock()
	reports := make([]monitor.GroupReport, 0, len(p.reports))
	for _, r := range p.reports {
		reports = append(reports, r)
	}
	return reports
}

// Run writes statuses until ctx ends.
func (p *Publisher) Run(ctx context.Context) {
	var workers sync.WaitGroup
	workers.Go(func() {
		work(ctx, p, p.nodes, func(ctx context.Context, _ string) error { return p.writeNode(ctx) })
	})
	for range resourceWriters {
		workers.Go(func() { work(ctx, p, p.resources, p.writeResource) })
	}
	<-ctx.Done()
	p.nodes.ShutDown()
	p.resources.ShutDown()
	workers.Wait()
}

func work[T comparable](ctx context.Context, p *Publisher, queue workqueue.TypedRateLimitingInterface[T], write func(context.Context, T) error) {
	for {
		item, closed := queue.Get()
		if closed {
			return
		}
		bounded, cancel := context.WithTimeout(ctx, p.cfg.API.Reader().Timeout(writeTimeout))
		err := write(bounded, item)
		cancel()
		if err != nil {
			if ctx.Err() == nil {
				p.cfg.Log.V(1).Info("Failed to write a status; retrying", "object", item, "reason", err.Error())
			}
			queue.AddRateLimited(item)
		} else {
			queue.Forget(item)
		}
		queue.Done(item)
	}
}

// writeNode writes status.agent if it differs from what was written last.
func (p *Publisher) writeNode(ctx context.Context) error {
	w := p.cfg.API.Reader()
	if w == nil || !p.cfg.API.Reachable() {
		return nil // Resync comes when the API server does
	}
	began := p.now()
	if wait := p.refresh.due(began); wait > 0 {
		p.nodes.AddAfter(p.cfg.NodeName, wait)
		return nil
	}
	looked := sync.OnceFunc(func() { p.refresh.took(began, p.now()) })
	defer looked()
	node, err := w.Node(p.cfg.NodeName)
	if err != nil || node == nil {
		return err
	}
	begun := p.cfg.Source.GenerationBegun()
	o := p.cfg.Source.Observe()
	o.before = node.Status.Agent
	if p.lastNode != nil && (o.before == nil || o.before.View == nil || newerView(p.lastNode.View, o.before.View)) {
		o.before = p.lastNode // the cache has not caught up with our own last write
	}
	p.withholdOnline(w, o.Reports)
	status := AgentStatus(o)
	if err := p.remember(w, o, status); err != nil {
		return err
	}
	holders := func() ([]*v1alpha1.Resource, bool) { return p.holdersShown(w, o) }
	if status.RollCall, err = p.rollCall.update(w, o.Snapshot, begun, holders); err != nil {
		return err
	}
	if p.isWritten(node, status) {
		p.lazySince = time.Time{}
		return nil
	}
	news := newerView(status.View, o.beforeView())
	if wait := p.dueIn(status, p.issued(w, status), news); wait > 0 {
		p.nodes.AddAfter(p.cfg.NodeName, wait)
		return nil
	}
	looked()
	began = p.now()
	if err := p.writeAgent(ctx, status); err != nil {
		p.lastNode = nil
		return err
	}
	p.cfg.Log.V(1).Info("Node status written", "took", p.now().Sub(began).String())
	if news {
		p.cfg.Log.Info("View published", "view", status.View.ID.Number, "after", p.now().Sub(o.Snapshot.Installed).String())
	}
	p.wroteNode(w, status, began)
	return nil
}

// wroteNode records a write that began at the given time, and sets the pause before the next one.
func (p *Publisher) wroteNode(w *apicache.Reader, status *v1alpha1.AgentStatus, began time.Time) {
	p.lastNode, p.lazySince = status, time.Time{}
	p.nodeRest = restAfter(began, p.now())
	if p.cfg.Throttle.defers(w, model.GroupKey{}, p.now()) {
		p.nodeRest = p.now().Add(throttleRest)
		p.refresh.next = p.nodeRest
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.nodeEcho.wrote(p.now())
}

// isWritten says that the API server has the status, as far as is known here.
func (p *Publisher) isWritten(node *v1alpha1.Node, status *v1alpha1.AgentStatus) bool {
	p.awaitEcho(node)
	if p.lastNode == nil && equality.Semantic.DeepEqual(node.Status.Agent, status) {
		p.lastNode = status
	}
	return p.lastNode != nil && equality.Semantic.DeepEqual(p.lastNode, status)
}

// dueIn is how long the write of a changed status waits. That of a new view, or of an answer to a roll call, never does.
func (p *Publisher) dueIn(status *v1alpha1.AgentStatus, issued map[string]*v1alpha1.Assignment, newView bool) time.Duration {
	wait := p.debounce(status, issued)
	if answers := p.lastNode != nil && p.lastNode.RollCall != status.RollCall; wait == 0 && !newView && !answers {
		wait = p.nodeRest.Sub(p.now())
	}
	return wait
}

// restAfter is when the pause after a write ends.
func restAfter(began, ended time.Time) time.Time {
	took := ended.Sub(began)
	if took < minRest {
		return ended
	}
	return ended.Add(min(took, maxRest))
}

// awaitEcho looks whether the last write of the node's status has come back, and forgets it when the API server has lost it.
func (p *Publisher) awaitEcho(node *v1alpha1.Node) {
	if p.lastNode == nil || equality.Semantic.DeepEqual(node.Status.Agent, p.lastNode) {
		return
	}
	p.mu.Lock()
	wait, setBack := p.nodeEcho.missing(node.ResourceVersion, p.now())
	p.mu.Unlock()
	if wait > 0 {
		p.nodes.AddAfter(p.cfg.NodeName, wait)
	}
	if setBack {
		p.lastNode = nil
	}
}

// apply sends a status by server-side apply: this agent's fields and no others.
func (p *Publisher) apply(ctx context.Context, kind string, key kube.Key, status any, as string) error {
	began := p.now()
	version, err := p.cfg.Writer.Apply(ctx, kube.Applied{
		Kind: kind, Key: key, Manager: as, Fields: map[string]any{"status": status}, Subresource: "status",
	})
	p.cfg.Metrics.ObserveWrite(kind, began, version, err)
	if err != nil {
		return fmt.Errorf("writing the status of %s %s: %w", kind, key, err)
	}
	return nil
}
