package publish

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestWithholdOnline(t *testing.T) {
	p := New(Config{})
	defer p.nodes.ShutDown()
	defer p.resources.ShutDown()
	for name, tc := range map[string]struct {
		here  lifecycle.ResourceReport
		shown int64
		want  bool
	}{
		"online":                      {lifecycle.ResourceReport{UID: "ip", State: model.ResourceOnline}, 4, true},
		"failed since":                {lifecycle.ResourceReport{UID: "ip", State: model.ResourceFailed}, 4, false},
		"unknown to this node":        {lifecycle.ResourceReport{UID: "other", State: model.ResourceOnline}, 4, false},
		"failed, with its own status": {lifecycle.ResourceReport{UID: "ip", State: model.ResourceFailed}, 5, true},
	} {
		w := apicache.NewCopyReader(&snapshot.Objects{Resources: []*v1alpha1.Resource{{
			ObjectMeta: metav1.ObjectMeta{Name: "ip", UID: "ip"}, Spec: v1alpha1.ResourceSpec{GroupName: "shop"},
			Status: v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline, Node: "c", Epoch: tc.shown},
		}}}, nil)
		reports := make([]monitor.GroupReport, 1)
		r := &reports[0]
		r.Group.Name, r.Running, r.AllOnline, r.Resources = "shop", 5, true, []lifecycle.ResourceReport{tc.here}
		p.withholdOnline(w, reports)
		if r.AllOnline != tc.want {
			t.Errorf("%s: reported online: %t", name, r.AllOnline)
		}
	}
}
