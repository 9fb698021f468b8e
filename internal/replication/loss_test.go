package replication

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

// A week-old copy that an operator has put back left the in-sync set only a moment ago.
func TestLossOfADivergedCopyNamesNoTime(t *testing.T) {
	var old v1alpha1.ResourceInstance
	old.RecordVersion = "1.1"
	old.Reason = v1alpha1.InstanceReasonDiverged
	old.OutOfSyncSince = new(metav1.Now())
	if loss := (Set{old}).Loss(&old); !strings.Contains(loss, "since they diverged") {
		t.Errorf("the promotion %s", loss)
	}
}
