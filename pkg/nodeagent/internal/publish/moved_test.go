package publish

import (
	"testing"

	"github.com/go-logr/logr/testr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// TestMovedIsLetGo: the old owner says that it has taken the resource offline when its monitor has nothing of it any more, and not before;
// also an agent that was restarted in between. Nor before it has obeyed a version of the group that tells of the departure. A later owner may have
// started it too: it says so itself, once all before it are harmless.
func TestMovedIsLetGo(t *testing.T) {
	old := resourcetype.Identity{UID: "g1", Namespace: "demo", Name: "old"}
	with := lifecycle.Report{Running: 5, Resources: []lifecycle.ResourceReport{{UID: "r1", Name: "disk", State: model.ResourceOfflinePending}}}
	for name, tc := range map[string]struct {
		reports []monitor.GroupReport
		change  func(*v1alpha1.Resource)
		want    v1alpha1.ResourceState
		told    func(*state.Applied)
	}{
		"nothing is known yet":        {nil, nil, v1alpha1.ResourceOnline, nil},
		"it is being stopped":         {[]monitor.GroupReport{{Group: old, Report: with}}, nil, v1alpha1.ResourceOfflinePending, nil},
		"it is gone":                  {[]monitor.GroupReport{{Group: old, Report: with}, {Group: old, Report: lifecycle.Report{Running: 5}}}, nil, v1alpha1.ResourceOffline, nil},
		"it is gone, agent restarted": {[]monitor.GroupReport{{Group: old, Report: lifecycle.Report{Running: 5}}}, nil, v1alpha1.ResourceOffline, nil},
		"an older epoch":              {[]monitor.GroupReport{{Group: old, Report: lifecycle.Report{Running: 4}}}, nil, v1alpha1.ResourceOnline, nil},
		"another group's report": {[]monitor.GroupReport{
			{Group: resourcetype.Identity{UID: "g3", Namespace: "demo", Name: "third"}, Report: lifecycle.Report{Running: 9}},
		}, nil, v1alpha1.ResourceOnline, nil},
		"another node's": {
			[]monitor.GroupReport{{Group: old, Report: lifecycle.Report{Running: 5}}}, func(r *v1alpha1.Resource) { r.Status.Node = "node-b" }, v1alpha1.ResourceOnline, nil,
		},
		"not moved": {
			[]monitor.GroupReport{{Group: old, Report: lifecycle.Report{Running: 5}}}, func(r *v1alpha1.Resource) { r.Spec.GroupName = "old" }, v1alpha1.ResourceOnline, nil,
		},
		"later owners would not know": {
			[]monitor.GroupReport{{Group: old, Report: lifecycle.Report{Running: 5}}}, nil, v1alpha1.ResourceOnline,
			func(a *state.Applied) { a.Departed[0].Generation = 3 },
		},
		"a later owner": {
			[]monitor.GroupReport{{Group: old, Report: lifecycle.Report{Running: 7}}}, func(r *v1alpha1.Resource) { r.Status.Node = "node-b" },
			v1alpha1.ResourceOffline, nil,
		},
		"a later owner, which had it in another group before": {
			[]monitor.GroupReport{
				{Group: resourcetype.Identity{UID: "g3", Namespace: "demo", Name: "third"}, Report: lifecycle.Report{Released: 3, Resources: with.Resources}},
				{Group: old, Report: lifecycle.Report{Running: 7}},
			}, func(r *v1alpha1.Resource) { r.Status.Node = "node-b" }, v1alpha1.ResourceOffline, nil,
		},
		"its own status, an earlier owner may be alive": {
			[]monitor.GroupReport{{Group: old, Report: lifecycle.Report{Running: 5}}}, nil, v1alpha1.ResourceOnline,
			func(a *state.Applied) {
				a.Desired.Unproven = []model.Owner{{Node: "node-b", ID: 2, Generation: 1, Epoch: 4}}
			},
		},
		"a later owner, an earlier one may be alive": {
			[]monitor.GroupReport{{Group: old, Report: lifecycle.Report{Running: 7}}}, func(r *v1alpha1.Resource) { r.Status.Node = "node-b" },
			v1alpha1.ResourceOnline, func(a *state.Applied) {
				a.Desired.Unproven = []model.Owner{{Node: "node-b", ID: 2, Generation: 1, Epoch: 5}}
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			scheme, err := agenttest.NewScheme()
			if err != nil {
				t.Fatal(err)
			}
			disk := agenttest.MovedDisk()
			if tc.change != nil {
				tc.change(disk)
			}
			api := fake.NewClientBuilder().WithScheme(scheme).WithObjects(disk).WithStatusSubresource(&v1alpha1.Resource{}).Build()
			told := state.Applied{Run: true, Departed: []v1alpha1.DepartedResource{{UID: "r1", Generation: 4}}}
			for _, report := range tc.reports {
				told.Epoch = report.Running
			}
			if tc.told != nil {
				tc.told(&told)
			}
			p := New(Config{
				Log: testr.New(t), NodeName: "node-a", Writer: agenttest.Server{Client: api},
				API:    agenttest.API{Objects: func() *apicache.Reader { return agenttest.ReaderOf(api) }, Up: func() bool { return true }},
				Source: &fakeSource{applied: func(string) (state.Applied, bool) { return told, true }},
			})
			for _, report := range tc.reports {
				p.GroupReported(report)
			}
			p.Resync()
			if err := p.writeResource(t.Context(), client.ObjectKeyFromObject(disk)); err != nil {
				t.Fatal(err)
			}
			var got v1alpha1.Resource
			if err := api.Get(t.Context(), client.ObjectKeyFromObject(disk), &got); err != nil {
				t.Fatal(err)
			}
			epoch := int64(5)
			if got.Status.State == v1alpha1.ResourceOffline {
				epoch = int64(told.Epoch)
			}
			if got.Status.State != tc.want || got.Status.Epoch != epoch || got.Status.GroupName != "old" {
				t.Errorf("the status is %s of group %s at epoch %d, want %s", got.Status.State, got.Status.GroupName, got.Status.Epoch, tc.want)
			}
		})
	}
}
