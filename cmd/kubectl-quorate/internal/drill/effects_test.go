package drill

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestOnlyNewCountedFailuresAreNoted(t *testing.T) {
	earlier := v1alpha1.GroupFailure{Kind: v1alpha1.FailureResourceFailed, Node: "b", Resource: "old", Time: metav1.Unix(1, 0)}
	before := &v1alpha1.ResourceGroup{}
	before.Status.Assignment = &v1alpha1.Assignment{Node: "a"}
	before.Status.Failures = []v1alpha1.GroupFailure{earlier}
	now := before.DeepCopy()
	now.Status.Failures = append(now.Status.Failures,
		v1alpha1.GroupFailure{Kind: v1alpha1.FailureResourceFailed, Node: "b", Resource: "app", Time: metav1.Unix(2, 0)},
		v1alpha1.GroupFailure{Kind: v1alpha1.FailureResourceFailed, Node: "c", Resource: "ip", Time: metav1.Unix(3, 0), Precondition: "AddressInUse"})

	notes := (&Plan{group: before}).lastingEffects(now)
	if len(notes) != 1 || !strings.HasPrefix(notes[0], "the failure of app on b counts toward failover.threshold") {
		t.Errorf("notes: %q", notes)
	}
}
