package overview

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestCheckpointStates(t *testing.T) {
	for state, want := range map[v1alpha1.CheckpointState]Severity{
		v1alpha1.CheckpointSaved: "", v1alpha1.CheckpointInactive: Notice, v1alpha1.CheckpointPending: Warning,
		v1alpha1.CheckpointFailed: Warning, v1alpha1.CheckpointWaiting: Error,
	} {
		r := &v1alpha1.Resource{}
		r.Status.Checkpoint = &v1alpha1.CheckpointStatus{State: state, SavedAt: new(metav1.NewTime(time.Unix(60, 0)))}
		found := checkpointFindings(&snapshot.Objects{}, subject{}, []*v1alpha1.Resource{r})
		if len(found) != min(1, len(want)) || want != "" && found[0].Severity != want {
			t.Errorf("%s: %+v, want severity %q", state, found, want)
		}
		if got := messageOf(r); got != "checkpoint "+string(state)+", last save 1970-01-01T00:01:00Z" {
			t.Errorf("%s: the tree shows %q", state, got)
		}
	}
}
