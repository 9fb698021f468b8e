package resourcegroup

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/internal/rollcall"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestAwaitsJournal(t *testing.T) {
	n := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Status: v1alpha1.NodeStatus{ID: 1, Agent: &v1alpha1.AgentStatus{
		View: &v1alpha1.AgentView{Quorate: true, Members: []v1alpha1.AgentViewMember{{ID: 1}}},
	}}}
	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Name: "shop"}}
	g.Status.Assignment = &v1alpha1.Assignment{Node: "c", Epoch: 4}
	app := &v1alpha1.Resource{Spec: v1alpha1.ResourceSpec{GroupName: "shop"}, Status: v1alpha1.ResourceStatus{Node: "a", GroupName: "shop"}}
	o := &snapshot.Objects{
		Cluster: &v1alpha1.Cluster{Spec: v1alpha1.ClusterSpec{Autonomy: v1alpha1.AutonomyEnabled}},
		Nodes:   []*v1alpha1.Node{n}, Groups: []*v1alpha1.ResourceGroup{g}, Resources: []*v1alpha1.Resource{app},
	}
	r, began := &Reconciler{}, time.Now()
	state := &roll{}
	r.rolls.Store(o.Name, state)
	for _, step := range []struct {
		after time.Duration
		epoch int64
		want  bool
		calls bool
	}{
		{0, 4, false, false}, {0, 517, true, false}, {journalTimeout / 2, 517, true, false}, {journalTimeout, 517, true, true},
		{journalTimeout, 517, false, false}, {time.Hour, 517, false, false}, {time.Hour, 1029, true, false},
	} {
		app.Status.Epoch, state.call = step.epoch, rollcall.New("old", o)
		if got := r.awaitsJournal(o, began.Add(step.after)); got != step.want {
			t.Errorf("epoch %d after %v: waits is %t", step.epoch, step.after, got)
		}
		if calls := state.call == nil; calls != step.calls {
			t.Errorf("epoch %d after %v: a new roll call is %t", step.epoch, step.after, calls)
		}
	}
}
