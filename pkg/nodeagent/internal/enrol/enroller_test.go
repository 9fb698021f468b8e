package enrol

import (
	"context"
	"net/url"
	"syscall"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// A host without a disk goes on above all that the API server knows of it, and above the views of the others of its cluster.
func TestSeedOfALostDisk(t *testing.T) {
	node := func(cluster string, view int64) *v1alpha1.Node {
		n := &v1alpha1.Node{Spec: v1alpha1.NodeSpec{ClusterName: cluster}}
		n.Status.Agent = &v1alpha1.AgentStatus{Incarnation: 4, Generation: 7, View: &v1alpha1.AgentView{ID: v1alpha1.ViewID{Number: view}}}
		return n
	}
	const margin = membership.LostDiskMargin
	for name, tc := range map[string]struct {
		self   *v1alpha1.Node
		others []*v1alpha1.Node
		want   membership.Persistent
	}{
		"its own report":     {node("demo", 5), nil, membership.Persistent{Incarnation: 4 + margin, Generation: 7 + margin, HighestView: 5 + margin}},
		"another's is later": {node("demo", 5), []*v1alpha1.Node{node("demo", 5), node("demo", 70)}, membership.Persistent{Incarnation: 4 + margin, Generation: 7 + margin, HighestView: 70 + margin}},
		"another cluster's":  {node("demo", 5), []*v1alpha1.Node{node("lab", 70)}, membership.Persistent{Incarnation: 4 + margin, Generation: 7 + margin, HighestView: 5 + margin}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := Seed(tc.self, tc.others); got != tc.want {
				t.Errorf("got %+v, want %+v", got, tc.want)
			}
		})
	}
	if got := Seed(&v1alpha1.Node{Spec: v1alpha1.NodeSpec{ClusterName: "demo"}}, nil); got != (membership.Persistent{}) {
		t.Errorf("a new node begins with %+v", got)
	}
}

type failingServer struct{ err error }

func (s failingServer) Get(context.Context, kube.Key, kube.Object) error { return s.err }

func TestStoredKeysAreNoProblemDuringAnOutage(t *testing.T) {
	const arbiter = "https://arbiter/site"
	stored := &state.Settings{Keys: [][]byte{{1}}, Witness: &state.WitnessSettings{URL: arbiter, Key: []byte{2}}}
	refused := &url.Error{Op: "Get", Err: syscall.ECONNREFUSED}
	for name, tc := range map[string]struct {
		stored   *state.Settings
		url      string
		err      error
		problems int
	}{
		"outage":          {stored, arbiter, refused, 0},
		"timeout":         {stored, arbiter, context.DeadlineExceeded, 0},
		"another arbiter": {stored, "https://other/site", refused, 1},
		"no copies":       {nil, arbiter, refused, 2},
		"deleted":         {stored, arbiter, apierrors.NewNotFound(schema.GroupResource{}, "key"), 2},
	} {
		e := New(Config{Now: func() time.Duration { return time.Hour }, Problems: state.NewProblems(func() {}), Membership: &begunWith{}})
		e.set(tc.stored)
		w, q := &apicache.Reader{Server: failingServer{tc.err}}, &v1alpha1.QuorumConfig{}
		q.Spec.Witness = &v1alpha1.Witness{Arbiter: &v1alpha1.ArbiterWitness{URL: tc.url}}
		e.refreshKeys(t.Context(), w, &v1alpha1.Cluster{})
		key := e.credentials(t.Context(), w, q, tc.stored).ArbiterKey
		wantKey := tc.stored != nil && tc.url == arbiter
		if got := e.cfg.Problems.List(); len(got) != tc.problems || (key != nil) != wantKey {
			t.Errorf("%s: key %v, problems %+v", name, key, got)
		}
	}
}
