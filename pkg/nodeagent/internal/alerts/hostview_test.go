package alerts

import (
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
)

// An operator who reads "drained" may reboot the host.
func TestBusyNodeIsNotDrained(t *testing.T) {
	inWorld(t, func(w *world) {
		w.kill(1, 2, 3)
		synctest.Wait()
		decisiontest.AddGroup(w.objects, 0, w.objects.Nodes[0])
		w.objects.Nodes[0].Spec.Availability = v1alpha1.AvailabilityDrained
		w.start(1, 2, 3)

		got, err := w.notifiers[2].cfg.Live.State(time.Now())
		if err != nil {
			w.Fatal(err)
		}
		st := got.Objects.Nodes[0].Status
		drained := meta.FindStatusCondition(st.Conditions, v1alpha1.NodeConditionDrained)
		if st.Role != v1alpha1.NodeActive || drained.Reason != v1alpha1.NodeReasonDraining {
			w.Errorf("the node that still runs a group is %s, with %+v", st.Role, drained)
		}
	})
}
