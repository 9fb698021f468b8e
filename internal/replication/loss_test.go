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

func TestDamagedCopyIsNotSaidToHaveEveryWrite(t *testing.T) {
	var damaged v1alpha1.ResourceInstance
	damaged.Node = "node-b"
	damaged.RecordVersion = "1.1"
	damaged.Role = v1alpha1.RoleReplica
	damaged.InSync = true
	damaged.Reason = v1alpha1.InstanceReasonDataDamaged
	if advice := Sentence(Set{damaged}.Choices()); !strings.Contains(advice, "may lose acknowledged writes") {
		t.Errorf("the advice is: %s", advice)
	}
}
