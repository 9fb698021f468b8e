package alerts

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/receiver"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/livestatus"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// world is three notifiers on a copy of the objects that nobody updates, as during an API outage.
type world struct {
	*testing.T
	dir     string
	objects *snapshot.Objects

	mu        sync.Mutex
	notifiers map[model.NodeID]*Notifier
	stops     map[model.NodeID]func()
	failures  map[model.NodeID]error
	messages  []string
	attempts  int
	// greylisted is a recipient that the mail server refuses temporarily.
	greylisted string
}

func inWorld(t *testing.T, script func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{
			T: t, dir: t.TempDir(), objects: decisiontest.Large(3, 0), notifiers: map[model.NodeID]*Notifier{},
			stops: map[model.NodeID]func(){}, failures: map[model.NodeID]error{},
		}
		w.objects.Cluster.Status.ClusterID, w.objects.Cluster.Status.Formation = "0123456789abcdef", nil
		for _, n := range w.objects.Nodes {
			n.Status.Agent.Voters = []int32{1, 2, 3}
		}
		hook := v1alpha1.AlertReceiver{Name: "hook", Webhook: &v1alpha1.WebhookReceiver{URLKey: "url"}}
		w.objects.Cluster.Spec.Alerts = &v1alpha1.Alerts{SecretRef: &v1alpha1.SecretReference{}, Receivers: []v1alpha1.AlertReceiver{hook}}
		w.start(1, 2, 3)
		w.after(2 * time.Minute)
		script(w)
	})
}

func (*world) Conceal(text string) string { return text }

func (*world) Get(context.Context, kube.Key, kube.Object) error { return io.EOF }

func (*world) GetWithKey(context.Context, v1alpha1.SecretReference, string) (map[string][]byte, error) {
	return map[string][]byte{"url": []byte("http://127.0.0.1/")}, nil
}

func (w *world) change(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
	for _, n := range w.notifiers {
		n.Changed()
		n.cfg.State.HostChanged()
	}
}

func (w *world) start(ids ...model.NodeID) {
	reader := apicache.NewCopyReader(w.objects, w)
	for _, id := range ids {
		node := w.objects.Nodes[id-1]
		var n *Notifier
		live := w.liveStatus(id, reader, func(from model.NodeID, note *clusterstate.Note[json.RawMessage]) {
			n.Receive(from, note)
		})
		n = New(Config{
			NodeName: node.Name, Cluster: w.objects.Name, Path: filepath.Join(w.dir, node.Name), Secrets: w,
			Problems: state.NewProblems(func() {}), OnChange: func() {},
			Snapshot: live.Snapshot, State: live.Store, Live: live, Attach: live.Exchange.Attach,
			Deliver: func(_ context.Context, to *receiver.Target, m *receiver.Message) error {
				w.mu.Lock()
				defer w.mu.Unlock()
				if to.Mail != nil {
					return w.mail(to.Mail.To, m)
				}
				if w.attempts++; w.failures[id] == nil {
					w.messages = append(w.messages, fmt.Sprint(int(id), ": ", describe(m.Alerts)))
				}
				return w.failures[id]
			},
		})
		ctx, stop := context.WithCancel(w.Context())
		w.change(func() { w.notifiers[id], w.stops[id] = n, stop })
		go n.Run(ctx)
		go live.Exchange.Run(ctx)
	}
}

// liveStatus builds a host's store and its exchange of reports.
func (w *world) liveStatus(
	id model.NodeID, reader *apicache.Reader, onNote func(model.NodeID, *clusterstate.Note[json.RawMessage]),
) *livestatus.Deriver {
	node, started := w.objects.Nodes[id-1], time.Now()
	members := func() *state.Snapshot { return w.snapshot(id) }
	store := clusterstate.New(clusterstate.Config{
		Snapshot: members, Now: func() time.Duration { return time.Since(started) },
	})
	store.Gate.Set(&assignment.Source{Pending: true, Journal: reader})
	exchange := store.NewExchange(clusterstate.ExchangeConfig{
		OnNote: onNote,
		Report: func() *autonomy.Report { return &autonomy.Report{Agent: node.Status.Agent} },
		Send: func(to model.NodeID, key string, data []byte) {
			w.mu.Lock()
			defer w.mu.Unlock()
			if other := w.notifiers[to]; other != nil {
				other.cfg.Live.Exchange.Receive(id, key, data)
			}
		},
	})
	return &livestatus.Deriver{
		NodeName: node.Name, Cluster: w.objects.Name, Snapshot: members, Store: store, Exchange: exchange,
	}
}

func (w *world) kill(ids ...model.NodeID) {
	for _, id := range ids {
		w.stops[id]()
		w.change(func() { delete(w.notifiers, id) })
	}
}

func (w *world) snapshot(self model.NodeID) *state.Snapshot {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := &state.Snapshot{Settings: &state.Settings{NodeName: w.objects.Nodes[self-1].Name}}
	s.Self.ID, s.View, s.Keeping, s.ReachesAPI = self, &membership.View{}, len(w.notifiers) > 1, true
	for _, n := range w.objects.Nodes {
		id := model.NodeID(n.Status.ID)
		s.Settings.Nodes = append(s.Settings.Nodes, state.NodeSettings{ID: id, Name: n.Name})
		if w.notifiers[id] != nil {
			s.View.Members = append(s.View.Members, model.Member{ID: id, Generation: model.Generation(n.Status.Generation)})
		}
		if id != self {
			s.Peers = append(s.Peers, membership.PeerStatus{ID: id, Silent: w.notifiers[id] == nil, ReachesAPI: true})
		}
	}
	return s
}

func (w *world) after(d time.Duration, messages ...string) {
	w.Helper()
	time.Sleep(d)
	synctest.Wait()
	w.change(func() { want(w.T, &w.messages, messages...) })
}

func (w *world) fail(err error, ids ...model.NodeID) {
	for _, id := range ids {
		w.change(func() { w.failures[id] = err })
	}
}

func TestSenderDiesAndReturns(t *testing.T) {
	inWorld(t, func(w *world) {
		w.kill(1)
		w.after(6*time.Second, "2: firing NodeDown")
		w.kill(2, 3)
		w.start(2, 3)
		w.after(2 * time.Minute)
		w.start(1)
		w.after(2*time.Minute, "2: resolved NodeDown")
		w.kill(1, 2)
		w.after(time.Minute, "3: firing NoQuorum")
		w.start(1, 2)
		w.after(2*time.Minute, "1: resolved NoQuorum")
	})
}

func TestUnrecordedDecisionsAreNoAlert(t *testing.T) {
	inWorld(t, func(w *world) {
		w.kill(1, 2, 3)
		synctest.Wait()
		w.objects.Cluster.Spec.Alerts.Receivers[0].Severity = "Notice"
		w.objects.Nodes[0].Status.Agent.Journal = &v1alpha1.AgentJournal{Pending: true}
		w.start(1, 2, 3)
		w.after(time.Hour)
	})
}

func TestNextHostSends(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fail(io.EOF, 1)
		w.kill(3)
		w.after(10*time.Second, "2: firing NodeDown")
		if got := w.notifiers[1].cfg.Problems.List(); len(got) != 1 || got[0].Reason != problem.ReceiverFailing {
			w.Errorf("the failing host reports %v", got)
		}
		w.fail(nil, 1)
		w.after(time.Minute, "1: event ReceiverReachable")
	})
}

func TestRateLimitAndNoStaleAlert(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fail(receiver.BusyError{RetryAfter: 3 * time.Minute}, 1, 2, 3)
		w.kill(3)
		w.after(2 * time.Minute)
		if w.attempts != 1 {
			w.Errorf("%d attempts during the pause", w.attempts)
		}
		w.start(3)
		w.fail(nil, 1, 2, 3)
		w.after(3*time.Minute, "1: event ReceiverReachable")
	})
}

func TestStandaloneHostsKnowTheStateWithoutReceivers(t *testing.T) {
	inWorld(t, func(w *world) {
		w.kill(1, 2, 3)
		synctest.Wait()
		api := &v1alpha1.ResourceGroup{Spec: v1alpha1.ResourceGroupSpec{ClusterName: w.objects.Name}}
		api.Namespace, api.Name = v1alpha1.SystemNamespace, snapshot.ControlPlaneGroup
		api.Labels = map[string]string{snapshot.ControlPlaneLabel: w.objects.Name}
		w.objects.Groups, w.objects.Cluster.Spec.Alerts = append(w.objects.Groups, api), nil
		w.start(2, 3)
		doubts := func(want string) *snapshot.Objects {
			got, err := w.notifiers[3].cfg.Live.State(time.Now())
			if err != nil || (got.Doubt == "") != (want == "") || !strings.Contains(got.Doubt, want) {
				w.Fatalf("got %+v, %v; want the doubt %q", got, err, want)
			}
			return got.Objects
		}
		doubts("has not reported")
		w.after(3 * time.Second)
		if first := doubts("").Nodes[0]; first.Status.State == v1alpha1.NodeUp {
			w.Error("the dead node is Up")
		}
		w.kill(2)
		doubts("no quorum")
	})
}
