package netwatch

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

type switchedAPI struct {
	objects snapshot.Objects
	up      bool
	store   *clusterstate.Store
}

// notify passes the state of the API server and of the peers to the store.
func (a *switchedAPI) notify() {
	a.store.APIChanged(a.up)
	a.store.MembershipChanged()
}

func (a *switchedAPI) Reachable() bool { return a.up }

func (a *switchedAPI) Reader() *apicache.Reader {
	return apicache.NewCopyReader(&a.objects, nil)
}

// ownGroup is the group of the host that withReachedPeer returns.
var ownGroup = resourcetype.Identity{Namespace: "demo", Name: "group-00000"}

// withReachedPeer returns a watcher with one peer, whose status says Reached and which does not reply over the mesh.
// Both hosts have reached the API server for a long time.
func withReachedPeer(now *time.Duration) (*ReachWatcher, *switchedAPI) {
	api := &switchedAPI{objects: *decisiontest.Large(2, 1)}
	reached := v1alpha1.AgentInterface{Network: "lan", Reach: v1alpha1.NetworkReached}
	api.objects.Nodes[1].Status.Agent.Interfaces = []v1alpha1.AgentInterface{reached}

	s := &state.Snapshot{Settings: &state.Settings{Cluster: api.objects.Name, NodeName: "node-01", Autonomy: true}}
	s.Self = model.Member{ID: 1, Generation: 1}
	s.View = &membership.View{ID: model.ViewID{Number: 9}, Members: []model.Member{s.Self, {ID: 2, Generation: 1}}}
	s.Settings.Nodes = []state.NodeSettings{{ID: 2, Name: api.objects.Nodes[1].Name}}
	s.Peers = []membership.PeerStatus{{ID: 2, ReachesAPI: true}}

	clock := func() time.Duration { return *now }
	members := func() *state.Snapshot { return s }
	api.store = clusterstate.New(clusterstate.Config{
		Now: clock, Snapshot: members, Settings: func() *state.Settings { return nil }, API: api,
	})
	*now -= time.Minute
	api.up = true
	api.notify()
	*now += time.Minute
	s.Peers[0].ReachesAPI = false

	w := NewReachWatcher(ReachConfig{Now: clock, Boot: decisiontest.Now, Snapshot: members, State: api.store})
	w.networks = map[string]*reach{"lan": {reports: clusterstate.Received[reachMessage]{}}}
	return w, api
}

func TestStatusFromBeforeAnOutageStopsNothing(t *testing.T) {
	const outage, agreed = 30 * time.Second, 3 * time.Second
	const caughtUp = outage + clusterstate.CatchUp
	for name, tc := range map[string]struct {
		ownAPI, peerAPI, silent, olderPeer bool
		givesUpAt                          time.Duration
	}{
		"no outage":                     {ownAPI: true, peerAPI: true, givesUpAt: agreed},
		"neither reaches the API":       {givesUpAt: caughtUp},
		"this host cannot read":         {peerAPI: true, givesUpAt: caughtUp},
		"the peer cannot publish":       {ownAPI: true, givesUpAt: caughtUp},
		"the peer's heartbeats are old": {ownAPI: true, peerAPI: true, silent: true, givesUpAt: caughtUp},
		"an older peer cannot publish":  {ownAPI: true, olderPeer: true, givesUpAt: agreed},
	} {
		var now time.Duration
		w, api := withReachedPeer(&now)
		s := w.cfg.Snapshot()
		if !tc.olderPeer {
			s.Settings.FunctionalLevel = version.Level4
		}
		for now < time.Minute && w.Isolated("lan", ownGroup) == nil {
			now += time.Second
			over := now >= outage
			api.up = tc.ownAPI || over
			s.Peers[0].ReachesAPI = tc.peerAPI || over
			s.Peers[0].Silent = tc.silent && !over
			api.notify()
			w.networks["lan"].look(now, probeResult{})
		}
		if now != tc.givesUpAt {
			t.Errorf("%s: the host gave up its addresses at %s, want %s", name, now, tc.givesUpAt)
		}
	}
}

func TestIsolationOutlastsTheAPI(t *testing.T) {
	now := time.Hour
	w, api := withReachedPeer(&now)
	lan := w.networks["lan"]
	want := func(when string, apiUp, fails bool) {
		api.up = apiUp
		api.notify()
		now += clusterstate.CatchUp
		if err := w.Isolated("lan", ownGroup); (err != nil) != fails {
			t.Errorf("%s: %v", when, err)
		}
	}
	lan.look(time.Second, probeResult{})
	want("the peer's report may be older than the fault", false, false)
	want("with the API", true, true)
	want("after its loss", false, true)
	lan.look(time.Minute, probeResult{carrier: true})
	lan.look(2*time.Minute, probeResult{})
	want("in a later fault", false, false)
}
