package apiobjects

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/quorate/quorate/api/v1alpha1"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func scheme(t *testing.T) *runtime.Scheme {
	s := runtime.NewScheme()
	must(t, clientgoscheme.AddToScheme(s))
	must(t, v1alpha1.AddToScheme(s))
	return s
}

// TestReader reads one cluster of two, and knows whether its reporter is heard.
func TestReader(t *testing.T) {
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: v1alpha1.SystemNamespace, Name: v1alpha1.ReporterLeaseName("demo")}}
	renew := func(at time.Time) {
		now := metav1.NewMicroTime(at)
		lease.Spec.RenewTime, lease.Spec.HolderIdentity = &now, new("a")
	}
	renew(time.Now().Add(-time.Minute))
	var forbidden bool
	api := fake.NewClientBuilder().WithScheme(scheme(t)).WithObjects(
		&v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}, Status: v1alpha1.ClusterStatus{Quorate: true}},
		&v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: v1alpha1.NodeSpec{ClusterName: "demo"}},
		&v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "x"}, Spec: v1alpha1.NodeSpec{ClusterName: "other"}},
		&v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "n", Name: "g"}, Spec: v1alpha1.ResourceGroupSpec{ClusterName: "demo"}},
		&v1alpha1.Resource{
			ObjectMeta: metav1.ObjectMeta{Namespace: "n", Name: "r"}, Spec: v1alpha1.ResourceSpec{GroupName: "g"},
			Status: v1alpha1.ResourceStatus{State: v1alpha1.ResourceOffline},
		},
		&v1alpha1.Resource{
			ObjectMeta: metav1.ObjectMeta{Namespace: "n", Name: "unseen"}, Spec: v1alpha1.ResourceSpec{GroupName: "g"},
		},
		&v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "n", Name: "orphan"}, Spec: v1alpha1.ResourceSpec{GroupName: "none"},
			Status: v1alpha1.ResourceStatus{State: v1alpha1.ResourceOffline}},
		lease,
	).WithInterceptorFuncs(interceptor.Funcs{Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
		if _, is := o.(*coordinationv1.Lease); is && forbidden {
			return errors.New("forbidden")
		}
		return c.Get(ctx, key, o, opts...)
	}}).Build()
	reader := &Reader{Client: api, Cluster: "demo"}
	look := func(wantFresh bool) {
		t.Helper()
		o, _, err := reader.Objects(t.Context())
		must(t, err)
		if len(o.Nodes) != 1 || len(o.Groups) != 1 || len(o.Resources) != 1 || o.Resources[0].Name != "r" || o.Fresh != wantFresh {
			t.Errorf("objects %d nodes, %d groups, %d resources, fresh %v; want one each, fresh %v",
				len(o.Nodes), len(o.Groups), len(o.Resources), o.Fresh, wantFresh)
		}
	}
	look(false)
	renew(time.Now().Add(-30 * time.Second)) // by another host's clock; what counts is that it was renewed
	must(t, api.Update(t.Context(), lease))
	look(true)
	forbidden = true
	_, unseen, err := reader.Objects(t.Context())
	must(t, err)
	if len(unseen) != 1 || !strings.Contains(unseen[0].Object, "demo-reporter") {
		t.Errorf("unseen %+v, want the Lease", unseen)
	}
	if _, _, err := (&Reader{Client: api, Cluster: "none"}).Objects(t.Context()); err == nil || !strings.Contains(err.Error(), "none") {
		t.Errorf("a cluster that is not there: %v", err)
	}
}

// TestNodesMayDecide: what the API server shows is not what is in force once the reporter of nodes that decide themselves is silent.
func TestNodesMayDecide(t *testing.T) {
	renewed := metav1.NewMicroTime(time.Now().Add(-time.Minute))
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: v1alpha1.SystemNamespace, Name: v1alpha1.ReporterLeaseName("demo")}}
	lease.Spec.RenewTime = &renewed
	cluster := &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}, Spec: v1alpha1.ClusterSpec{Autonomy: v1alpha1.AutonomyEnabled}}
	api := fake.NewClientBuilder().WithScheme(scheme(t)).WithObjects(cluster, lease).Build()
	reader := &Reader{Client: api, Cluster: "demo"}
	if o, _, err := reader.Objects(t.Context()); !errors.Is(err, errMayDecide) || o != nil {
		t.Errorf("%+v, %v", o, err)
	}
	renewed = metav1.NowMicro()
	must(t, api.Update(t.Context(), lease))
	if o, _, err := reader.Objects(t.Context()); !errors.Is(err, errMayDecide) || o != nil {
		t.Errorf("%+v, %v when the reporter is heard again, and may not have published yet", o, err)
	}
	heard := reader.back
	reader.back = heard.Add(-catchUp)
	if o, _, err := reader.Objects(t.Context()); err != nil || o == nil {
		t.Errorf("%+v, %v when the reporter has had its time, and nothing was decided", o, err)
	}
	reader.back = heard
	node := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: v1alpha1.NodeSpec{ClusterName: "demo"}}
	node.Status.Agent = &v1alpha1.AgentStatus{
		View: &v1alpha1.AgentView{Quorate: true, ID: v1alpha1.ViewID{Number: 1}}, Journal: &v1alpha1.AgentJournal{Token: "page", Page: []byte("x")},
	}
	must(t, api.Create(t.Context(), node))
	if o, _, err := reader.Objects(t.Context()); err != nil || o == nil {
		t.Errorf("%+v, %v when the reporter publishes", o, err)
	}
	pages := node.Status.Agent.Journal
	node.Status.Agent.Journal = nil
	must(t, api.Update(t.Context(), node))
	if o, _, err := reader.Objects(t.Context()); !errors.Is(err, errMayDecide) || o != nil {
		t.Errorf("%+v, %v when the reporter is another one, which publishes nothing yet", o, err)
	}
	must(t, api.Get(t.Context(), client.ObjectKeyFromObject(cluster), cluster))
	cluster.Status.JournalWritten = pages.Token
	must(t, api.Update(t.Context(), cluster))
	if o, _, err := reader.Objects(t.Context()); err != nil || o == nil {
		t.Errorf("%+v, %v when everything is written", o, err)
	}
	node.Status.Agent.Journal = &v1alpha1.AgentJournal{Pending: true}
	node.Status.ID, node.Status.Agent.Generation = 1, 1
	node.Status.Agent.View.Members = []v1alpha1.AgentViewMember{{ID: 1, Generation: 1}}
	must(t, api.Update(t.Context(), node))
	if o, _, err := reader.Objects(t.Context()); !errors.Is(err, errMayDecide) || o != nil {
		t.Errorf("%+v, %v when a node goes by a journal that nobody publishes", o, err)
	}
	must(t, api.Delete(t.Context(), lease))
	if o, _, err := (&Reader{Client: api, Cluster: "demo"}).Objects(t.Context()); !errors.Is(err, errMayDecide) || o != nil {
		t.Errorf("%+v, %v when a node goes by a journal, and no reporter has had the time to take the Lease", o, err)
	}
}

// The resource of a group that has never been placed is refused without being left out.
func TestRefusedResourceIsAuditedOnlyIfItMayHaveRun(t *testing.T) {
	verdict := func(status metav1.ConditionStatus) []metav1.Condition {
		return []metav1.Condition{{Type: v1alpha1.ConditionAccepted, Status: status}}
	}
	for name, status := range map[string]v1alpha1.ResourceStatus{
		"refused":         {Conditions: verdict(metav1.ConditionFalse)},
		"accepted":        {Conditions: verdict(metav1.ConditionTrue)},
		"accepted before": {Conditions: verdict(metav1.ConditionFalse), Accepted: &v1alpha1.AcceptedResource{}},
		"reported":        {Conditions: verdict(metav1.ConditionFalse), State: v1alpha1.ResourceOffline},
	} {
		if got := mayHaveRun(&v1alpha1.Resource{Status: status}); got != (name != "refused") {
			t.Errorf("%s: audited is %t", name, got)
		}
	}
}
