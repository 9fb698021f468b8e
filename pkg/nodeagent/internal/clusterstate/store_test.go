package clusterstate

import (
	"errors"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	ownCluster = "0123456789abcdef"
	peerID     = model.NodeID(2)
)

// host is node a of a cluster of two.
type host struct {
	store   *Store
	now     time.Duration
	members *state.Snapshot
	cache   *apicache.Reader
	apiUp   bool
	// published is the peer's status in the API cache.
	published *v1alpha1.AgentStatus
}

func (h *host) Reader() *apicache.Reader { return h.cache }
func (h *host) Reachable() bool          { return h.apiUp }

func objectsOf(clusterID string) *snapshot.Objects {
	cluster := &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}}
	cluster.Status.ClusterID = clusterID
	peer := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "b"}, Spec: v1alpha1.NodeSpec{ClusterName: "demo"}}
	peer.Status = v1alpha1.NodeStatus{ID: int32(peerID), Agent: &v1alpha1.AgentStatus{Generation: 1}}
	return &snapshot.Objects{Name: "demo", Cluster: cluster, Nodes: []*v1alpha1.Node{peer}}
}

func cacheOf(o *snapshot.Objects) *apicache.Reader {
	return &apicache.Reader{Cache: apicache.NewCopyReader(o, nil).Cache}
}

// newHost returns a host whose agent has just started, and has found the API server and its peer.
func newHost() *host {
	objects := objectsOf(ownCluster)
	h := &host{now: time.Hour, cache: cacheOf(objects), published: objects.Nodes[0].Status.Agent}
	h.members = &state.Snapshot{Settings: &state.Settings{
		Cluster: "demo", ClusterID: ownCluster, Nodes: []state.NodeSettings{{ID: 1, Name: "a"}, {ID: peerID, Name: "b"}},
	}}
	h.members.Self.ID = 1
	h.members.Keeping = true
	h.members.View = &membership.View{Members: []model.Member{{ID: 1}, {ID: peerID}}}
	h.store = New(Config{
		Cluster: "demo", API: h,
		Now:      func() time.Duration { return h.now },
		Snapshot: func() *state.Snapshot { return h.members },
		Settings: func() *state.Settings { return h.members.Settings },
	})
	h.set(access{ownAPI: true, peerAPI: true})
	return h
}

type access struct{ ownAPI, peerAPI, silent bool }

func (h *host) set(a access) {
	h.apiUp = a.ownAPI
	h.members.ReachesAPI = a.ownAPI
	h.members.Peers = []membership.PeerStatus{{ID: peerID, Generation: 1, ReachesAPI: a.peerAPI, Silent: a.silent}}
	h.store.APIChanged(a.ownAPI)
	h.store.MembershipChanged()
}

func TestStatusIsOldDuringAndJustAfterAnOutage(t *testing.T) {
	for name, tc := range map[string]struct {
		outage access
		want   Doubt
	}{
		"this host cannot read":   {access{peerAPI: true}, NoAPI},
		"the peer cannot publish": {access{ownAPI: true}, PeerWithoutAPI},
		"the peer is silent":      {access{ownAPI: true, peerAPI: true, silent: true}, PeerSilent},
	} {
		h := newHost()
		want := func(when string, doubt Doubt) {
			t.Helper()
			if h.store.CatchingUp() != (doubt == CatchingUp) {
				t.Errorf("%s, %s: CatchingUp is %t", name, when, h.store.CatchingUp())
			}
			got := h.store.Peer(peerID, 0)
			if got.Doubt != doubt || (got.Agent != nil) != (doubt == NoDoubt) || got.Published != h.published {
				t.Errorf("%s, %s: got %+v, want the doubt %d", name, when, got, doubt)
			}
		}
		want("after the agent's start", CatchingUp)
		h.now += CatchUp
		want("before the outage", NoDoubt)

		h.set(tc.outage)
		want("as the outage begins", tc.want)
		h.now += time.Minute
		want("during the outage", tc.want)

		h.set(access{ownAPI: true, peerAPI: true})
		h.now += CatchUp - time.Millisecond
		h.store.MembershipChanged() // an unrelated change does not restart the time
		want("just after the outage", CatchingUp)
		h.now += time.Millisecond
		want("after the catch-up", NoDoubt)
	}
}

func TestRelayedStatusAgesByTheLocalClock(t *testing.T) {
	const maxAge = 2 * time.Second
	for _, clockError := range []time.Duration{-24 * time.Hour, 0, 24 * time.Hour} {
		h := newHost()
		h.set(access{ownAPI: true})
		written := &metav1.Time{Time: time.Now().Add(clockError)}
		relayed := &v1alpha1.AgentStatus{Interfaces: []v1alpha1.AgentInterface{{ReachSince: written}}}
		h.store.Relayed(peerID, relayed)
		if h.store.Peer(peerID, 0).Agent != nil {
			t.Error("a reader that accepts no relayed status gets one")
		}

		h.now += maxAge
		if h.store.Peer(peerID, maxAge).Agent != relayed {
			t.Errorf("with a clock error of %s, a new status does not count", clockError)
		}
		h.now += time.Millisecond
		if h.store.Peer(peerID, maxAge).Agent != nil {
			t.Errorf("with a clock error of %s, an old status counts", clockError)
		}
	}
}

func TestPeersShuttingDown(t *testing.T) {
	h := newHost()
	h.published.Shutdown = &v1alpha1.AgentShutdown{InProgress: true}
	if len(h.store.PeersShuttingDown()) != 1 {
		t.Error("this host does not wait for a peer that shuts down")
	}
	h.set(access{ownAPI: true})
	if len(h.store.PeersShuttingDown()) != 0 {
		t.Error("this host waits for a peer that cannot publish the end of its shutdown")
	}
}

func TestChoiceOfObjects(t *testing.T) {
	h := newHost()
	store := h.store
	if store.Objects() != h.cache || store.Confirmed() != h.cache {
		t.Error("a healthy host does not use the API cache")
	}
	h.set(access{})
	if store.Objects() != h.cache || store.Confirmed() != nil {
		t.Error("during an outage, the cache must be usable but must confirm no deletion")
	}

	store.Gate.Set(&assignment.Source{Pending: true})
	if _, err := store.List(); !errors.Is(err, ErrNoCopy) {
		t.Errorf("with a journal that has no copy, List returns %v", err)
	}
	journal := apicache.NewCopyReader(objectsOf(ownCluster), nil)
	store.Gate.Set(&assignment.Source{Pending: true, Journal: journal})
	if store.Objects() != journal {
		t.Error("a host with a journal does not use its copy")
	}

	store.Gate.Set(&assignment.Source{UseAPI: true})
	h.set(access{ownAPI: true})
	h.cache = cacheOf(objectsOf("another cluster"))
	if store.Objects() != nil || store.Confirmed() != nil || store.Reader() != h.cache {
		t.Error("only Reader may return the objects of another cluster")
	}
}

func TestStoredCopyWaitsForTheAPI(t *testing.T) {
	h := newHost()
	h.cache = nil
	h.store.SetStored(replica.Of(objectsOf(ownCluster)), false)
	if h.store.ObjectsOrStored() != nil {
		t.Error("an ordinary start uses the stored copy")
	}
	h.now += storedCopyDelay
	if got := h.store.ObjectsOrStored(); got == nil || !got.FromJournal || h.store.Objects() != nil {
		t.Error("without the API server, ObjectsOrStored alone must return the stored copy")
	}
}

func TestSubscriptionsRunInOrder(t *testing.T) {
	h := newHost()
	var calls []string
	record := func(call string) func() { return func() { calls = append(calls, call) } }
	h.store.Subscribe(Subscription{Host: record("first host"), Membership: record("first membership")})
	h.store.Subscribe(Subscription{
		Membership: record("second membership"), Object: func(kube.Object) { record("object")() },
	})

	h.store.MembershipChanged()
	h.store.ObjectChanged(nil)
	if want := []string{"first membership", "second membership", "first host", "object"}; !slices.Equal(calls, want) {
		t.Errorf("got %q, want %q", calls, want)
	}
}
