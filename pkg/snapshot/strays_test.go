package snapshot

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/model"
)

func TestOriginalOfAnAdoptionBlocksNoMove(t *testing.T) {
	for _, tc := range []struct {
		desired             v1alpha1.DesiredState
		provisioned, blocks bool
	}{
		{v1alpha1.DesiredOffline, false, false}, {v1alpha1.DesiredOffline, true, true}, {v1alpha1.DesiredOnline, false, true},
	} {
		r := &v1alpha1.Resource{}
		r.Name, r.Spec.DesiredState, r.Status.Provisioned = "db", tc.desired, tc.provisioned
		n := &v1alpha1.Node{Status: v1alpha1.NodeStatus{Agent: &v1alpha1.AgentStatus{
			Problems: []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemStrayCopy, Object: typespec.ProblemObject(r)}},
		}}}
		var group model.Group
		addHostProblems(&group, []*v1alpha1.Resource{r}, &facts{troubled: []*v1alpha1.Node{n}})
		if blocks := len(group.StrayCopies) > 0; blocks != tc.blocks {
			t.Errorf("%+v: stray copies %v", tc, group.StrayCopies)
		}
	}
}
