package overview

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

func TestStandbyOnWhichTheGroupFailed(t *testing.T) {
	g := &model.Group{Failures: []model.Failure{
		{Kind: model.FailureNode, Node: "a"}, {Kind: model.FailureResource, Node: "c", Resource: "web"},
	}}
	for name, want := range map[string]string{"a": "", "b": "", "c": "FailedThere"} {
		n := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
		n.Status.Agent = &v1alpha1.AgentStatus{}
		if got, _ := new(standbyJudge).doubt(g, n); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestLossOfANodeThatWasNotReady(t *testing.T) {
	n := &v1alpha1.Node{}
	n.Status.State = v1alpha1.NodeDown
	n.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, LastTransitionTime: metav1.Unix(200, 0)}}
	n.Status.UngracefulExits = []metav1.Time{metav1.Unix(100, 0), metav1.Unix(300, 0)}
	if got := nodeOf(n).Since.Unix(); got != 300 {
		t.Errorf("down since %d", got)
	}
}
