package overview

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
)

func TestDegradedOnlyWhileEverythingIsServed(t *testing.T) {
	for state, want := range map[v1alpha1.GroupState]Health{
		v1alpha1.GroupOnline: Degraded, v1alpha1.GroupPending: Unhealthy, v1alpha1.GroupFailed: Unhealthy, v1alpha1.GroupPartialOnline: Unhealthy,
	} {
		o := large(3, 2)
		condition(&o.Nodes[2].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, v1alpha1.NodeReasonDown)
		if o.Groups[0].Status.State = state; state != v1alpha1.GroupOnline {
			condition(&o.Groups[0].Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionFalse, string(state))
		}
		v := Of(o, Options{Now: decisiontest.Now})
		if v.Health != Unhealthy || !strings.HasPrefix(v.summary(), string(want)+",") {
			t.Errorf("a node is down and a group is %s: health %s, shown as %q, want %s", state, v.Health, v.summary(), want)
		}
	}
}

func TestLongMessagesKeepTheirCure(t *testing.T) {
	const cause, cure = "the file system is damaged", "run e2fsck -f /dev/disk/by-id/wwn-0x6001405"
	got := Style{}.cut(cause + strings.Repeat(" bad inode;", 80) + cure)
	if !strings.HasPrefix(got, cause) || !strings.HasSuffix(got, cure) || len(got) > 600 {
		t.Errorf("got %q", got)
	}
}
