// Package alerts tells people about the cluster's problems. The agents send, because the manager and the API server may
// be on the host that has died. docs/design/notifications.md describes the design.
//
// Nothing else in the agent waits for this package.
package alerts

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/receiver"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/livestatus"
	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// FileName is in the state directory.
const FileName = "alerts.json"

// Secrets supplies the receivers' credentials, also without the API server.
type Secrets interface {
	GetWithKey(ctx context.Context, ref v1alpha1.SecretReference, key string) (map[string][]byte, error)
	// Conceal removes the values of Secrets from a text.
	Conceal(text string) string
}

// Config configures a Notifier.
type Config struct {
	Log               logr.Logger
	NodeName, Cluster string
	Path              string
	Snapshot          func() *state.Snapshot
	State             *clusterstate.Store
	// Live derives the statuses when the stored ones are outdated.
	Live    *livestatus.Deriver
	Secrets Secrets
	// Attach passes this notifier's state to the other agents, and Deliver a message to a receiver.
	Attach   func(clusterstate.Attachment)
	Deliver  func(context.Context, *receiver.Target, *receiver.Message) error
	Problems *state.Problems
	// OnChange is called when TestResults has changed.
	OnChange func()
}

// Notifier sends this host's share of the notifications.
type Notifier struct {
	cfg     Config
	work    chan func()
	pacer   *poll.Pacer
	changes atomic.Uint64
	tests   atomic.Pointer[[]v1alpha1.AgentAlertTest]

	inUse, observing, managerSilent atomic.Bool

	// The rest belongs to Run.
	cluster  *v1alpha1.Cluster
	lanes    map[string]*lane
	peers    peers
	observer observer
	store    store
}

// New returns a notifier.
func New(cfg Config) *Notifier {
	n := &Notifier{cfg: cfg, work: make(chan func(), 128), pacer: poll.NewPacer(time.Second)}
	n.peers = peers{statuses: clusterstate.Received[clusterstate.SenderStatus]{}, started: time.Now()}
	n.tests.Store(new([]v1alpha1.AgentAlertTest))
	return n
}

// Inputs returns the changes that the notifier depends on.
func (n *Notifier) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{Host: n.Changed, Object: func(kube.Object) { n.Changed() }}
}

// Changed says that an object, the membership or this host's status has changed. It never blocks.
func (n *Notifier) Changed() {
	n.changes.Add(1)
	n.pacer.Request()
}

// InUse reports whether the cluster has receivers.
func (n *Notifier) InUse() bool { return n.inUse.Load() }

// TestResults returns status.agent.alertTest.
func (n *Notifier) TestResults() []v1alpha1.AgentAlertTest { return *n.tests.Load() }

// Run sends notifications until ctx ends. It can hang in a file system, so the agent must not wait for it.
func (n *Notifier) Run(ctx context.Context) {
	n.store.open(ctx, n.cfg.Log, n.cfg.Path)
	go n.watchManager(ctx)
	n.pacer.Request()
	for {
		select {
		case <-ctx.Done():
			return
		case do := <-n.work:
			do()
		case <-n.pacer.Ticks():
			n.step(ctx, time.Now())
		}
	}
}

func (n *Notifier) step(ctx context.Context, now time.Time) {
	w, s := n.cfg.State.ObjectsOrStored(), n.cfg.Snapshot()
	if w == nil || s.Settings == nil {
		n.pacer.Request() // the stored copy becomes usable without an event
		return
	}
	n.observer.noteAgents(s, now)
	if cluster, _ := w.Cluster(n.cfg.Cluster); cluster != nil && cluster != n.cluster {
		n.configure(cluster, now)
	}
	own := n.standing(s, now)
	// The second host observes too, so that it knows how long a problem has lasted when the first one fails.
	places := map[string]int{}
	observing := false
	// Hosts that start together become warm together, and each must hear that of the others before it puts itself first.
	ranked := own
	ranked.Warm = own.Warm && now.Sub(n.observer.agents[s.Self.ID].at) >= warmUp+gather
	for key := range n.lanes {
		places[key] = n.peers.place(s, &ranked, key, now)
		observing = observing || places[key] <= 1
	}
	n.observing.Store(observing)
	if observing {
		n.observe(w, s, now)
	} else {
		n.observer.picture = picture{}
		n.observer.at = time.Time{}
	}
	for key, l := range n.lanes {
		n.advance(ctx, l, places[key] == 0, now)
	}
	n.cfg.Attach(n.attachment(s, own, now))
	n.publish()
	n.store.save(n.lanes)

	// Without receivers, the notifier sleeps until something changes.
	if len(n.lanes) > 0 || len(n.store.last.Lanes) > 0 {
		n.pacer.Request()
	}
}

func (n *Notifier) standing(s *state.Snapshot, now time.Time) clusterstate.SenderStatus {
	start, member := n.observer.agents[s.Self.ID]
	own := clusterstate.SenderStatus{
		Warm: member && now.Sub(start.at) >= warmUp, Digests: map[string]uint64{}, Failing: map[string]bool{},
	}
	for key, l := range n.lanes {
		l.told.prune(now)
		own.Digests[key] = l.told.digest()
		own.Failing[key] = l.unreachable || l.invalid != ""
	}
	return own
}

func (n *Notifier) configure(cluster *v1alpha1.Cluster, now time.Time) {
	settings := cmp.Or(cluster.Spec.Alerts, &v1alpha1.Alerts{})
	lanes := map[string]*lane{}
	for _, spec := range settings.Receivers {
		key := laneKey(&spec)
		l := n.lanes[key]
		if l == nil {
			l = &lane{spec: spec}
			l.lowest = cmp.Or(problem.Severity(spec.Severity), problem.Warning)
			l.told = ledger{startID: {SentAt: now.Truncate(time.Second).Add(-time.Second)}}
			n.store.restore(key, l)
		}
		l.secret = settings.SecretRef
		lanes[key] = l
	}
	n.cluster = cluster
	n.lanes = lanes
	n.inUse.Store(len(lanes) > 0)
}

func (n *Notifier) publish() {
	var problems []v1alpha1.AgentProblem
	var tests []v1alpha1.AgentAlertTest
	for _, key := range slices.Sorted(maps.Keys(n.lanes)) {
		l := n.lanes[key]
		if why := cmp.Or(l.invalid, l.failure); why != "" {
			problems = append(problems, v1alpha1.AgentProblem{
				Reason: problem.ReceiverFailing, Object: l.spec.Name, Message: "this host cannot notify the receiver: " + why,
			})
		}
		if token := n.testToken(l); token != "" && token == l.test.Token {
			tests = append(tests, l.test)
		}
	}
	n.cfg.Problems.Set(problemSource, problems)
	if !slices.Equal(*n.tests.Swap(&tests), tests) {
		n.cfg.OnChange()
	}
}
