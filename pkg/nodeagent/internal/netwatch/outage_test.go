package netwatch

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/snapshot"
)

type switchedAPI struct {
	objects snapshot.Objects
	up      bool
}

func (a *switchedAPI) Reachable() bool { return a.up }

func (a *switchedAPI) Reader() *apicache.Reader {
	return apicache.NewCopyReader(&a.objects, nil)
}

func TestIsolationOutlastsTheAPI(t *testing.T) {
	peer := &v1alpha1.Node{Status: v1alpha1.NodeStatus{ID: 2, Agent: &v1alpha1.AgentStatus{
		Interfaces: []v1alpha1.AgentInterface{{Network: "lan", Reach: v1alpha1.NetworkReached}},
	}}}
	peer.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue}}
	api := &switchedAPI{objects: snapshot.Objects{Nodes: []*v1alpha1.Node{peer}}}
	s := &state.Snapshot{Settings: &state.Settings{}}
	s.View = &membership.View{Members: []model.Member{{ID: 2}}}
	s.Peers = []membership.PeerStatus{{ID: 2}}
	w := NewReachWatcher(ReachConfig{
		Now: func() time.Duration { return time.Hour }, Snapshot: func() *state.Snapshot { return s }, API: api,
		Objects: api.Reader,
	})
	lan := &reach{}
	w.networks = map[string]*reach{"lan": lan}
	want := func(when string, apiUp, fails bool) {
		api.up = apiUp
		if err := w.Isolated("lan", resourcetype.Identity{}); (err != nil) != fails {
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
