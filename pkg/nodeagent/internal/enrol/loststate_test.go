package enrol

import (
	"context"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// begunWith records the seed with which membership begins.
type begunWith struct {
	Membership
	seed *membership.Persistent
}

func (b *begunWith) Snapshot() *state.Snapshot { return &state.Snapshot{} }

func (b *begunWith) Begin(_ context.Context, _ *state.Settings, seed membership.Persistent) error {
	b.seed = &seed
	return nil
}

func TestLostMembershipFile(t *testing.T) {
	const id, margin = "00000000000000aa", membership.LostDiskMargin
	files, err := state.OpenFiles(t.TempDir(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	member := &begunWith{}
	cfg := Config{
		Log: logr.Discard(), Now: func() time.Duration { return time.Hour }, NodeName: "a", Cluster: "demo", Files: files,
		Problems: state.NewProblems(func() {}), Membership: member,
		Stored: &state.Settings{Cluster: "demo", ClusterID: id, NodeName: "a", Self: 1, Interval: time.Second, Threshold: 10},
	}
	e := New(cfg)
	if e.Settings() != nil || len(cfg.Problems.List()) != 1 {
		t.Fatalf("without the API server: settings %+v, problems %+v", e.Settings(), cfg.Problems.List())
	}

	// The agent has already replaced its last report, so only the manager's records tell of the past.
	node := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: v1alpha1.NodeSpec{ClusterName: "demo"}}
	node.Status = v1alpha1.NodeStatus{ID: 1, Generation: 7, Agent: &v1alpha1.AgentStatus{}}
	cluster := &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}}
	cluster.Spec.Heartbeat.KeySecretRef = v1alpha1.SecretReference{Namespace: "system", Name: "key"}
	cluster.Status = v1alpha1.ClusterStatus{ClusterID: "00000000000000bb", Membership: &v1alpha1.Membership{ViewID: v1alpha1.ViewID{Number: 90}}}
	key := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "system", Name: "key"}, Data: map[string][]byte{"key": make([]byte, minKeySize)}}
	if usable, _ := e.Sync(t.Context(), agenttest.ReaderOf(agenttest.NewClient(t, node, cluster, key))); usable || member.seed != nil {
		t.Fatal("the node has joined another cluster")
	}
	cluster.Status.ClusterID = id
	usable, _ := e.Sync(t.Context(), agenttest.ReaderOf(agenttest.NewClient(t, node, cluster, key)))
	want := membership.Persistent{Incarnation: 7 + margin, Generation: 7 + margin, HighestView: 90 + margin, LongestHold: 10 * time.Second}
	if !usable || member.seed == nil || *member.seed != want || len(cfg.Problems.List()) > 0 {
		t.Errorf("usable %t, seed %+v, problems %+v; want seed %+v", usable, member.seed, cfg.Problems.List(), want)
	}

	if err := files.SavePersistent(&want); err != nil {
		t.Fatal(err)
	}
	if New(cfg).Settings() == nil {
		t.Error("a host with both files waits for the API server")
	}
}
