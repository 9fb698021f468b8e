package snapshot

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestFrozenAnswerOfAHolder(t *testing.T) {
	const frozen = "TOKEN/7+100"
	at := func(version string) []*v1alpha1.Resource {
		return []*v1alpha1.Resource{{}, {ObjectMeta: metav1.ObjectMeta{ResourceVersion: version}}}
	}
	for version, want := range map[string]string{"100": frozen, "opaque": "TOKEN/7"} {
		if got := WithHolderVersion(AnswerRollCall("TOKEN", 7), at(version)); got != want {
			t.Errorf("the answer is %q, want %q", got, want)
		}
	}
	agent := &v1alpha1.AgentStatus{RollCall: frozen}
	if view, answered := RollCallAnswer(agent, "TOKEN"); view != 7 || !answered {
		t.Errorf("view %d, answered %v", view, answered)
	}
	for version, want := range map[string]bool{"99": false, "100": true, "101": true} {
		if got := (&Objects{Resources: at(version)}).ShowsHolder(agent); got != want {
			t.Errorf("a cache at version %s shows the holder: %v", version, got)
		}
	}
}
