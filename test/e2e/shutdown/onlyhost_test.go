package shutdown

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/lab"
)

// No manager withdraws the groups of the only running host, so they are still assigned to it when it returns.
func TestOnlyRunningHost(t *testing.T) {
	s := newScene(t, lab.Options{})
	s.AwaitOnline("shop", "")
	s.Must(s.PowerOff(s.Ctx, nodeB))
	s.AwaitOnline("shop", nodeA)
	failuresAfter := func(restart func()) []v1alpha1.GroupFailure {
		epoch := s.Group("shop").Status.Assignment.Epoch
		restart()
		s.AwaitGroup("shop", "is assigned again", func(g *v1alpha1.ResourceGroup) bool {
			return g.Status.Assignment.Epoch > epoch && g.Status.Assignment.Node == nodeA
		})
		s.AwaitOnline("shop", nodeA)
		return s.Group("shop").Status.Failures
	}
	planned := failuresAfter(func() {
		s.Must(s.StopAPI(s.Ctx))
		s.Must(s.Reboot(s.Ctx, nodeA))
		s.Must(s.StartAPI(s.Ctx))
	})
	if len(planned) > 0 {
		t.Errorf("a planned reboot is recorded as %+v", planned)
	}
	unplanned := failuresAfter(func() {
		s.PowerCut(nodeA)
		s.PowerOn(nodeA)
	})
	if len(unplanned) != 1 || unplanned[0].Kind != v1alpha1.FailureNodeDown {
		t.Errorf("a power cut is recorded as %+v, want one NodeDown", unplanned)
	}
}
