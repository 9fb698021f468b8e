package validation

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

func promotableAgent(name, group string) *v1alpha1.Resource {
	return &v1alpha1.Resource{ObjectMeta: meta(name), Spec: v1alpha1.ResourceSpec{GroupName: group, Type: v1alpha1.TypeOCF,
		ResourceParameters: v1alpha1.ResourceParameters{OCF: &v1alpha1.OCF{
			Provider: "heartbeat", Agent: "redis", Promotable: &v1alpha1.OCFPromotable{Failover: v1alpha1.OCFFailoverManual},
		}}}}
}

func TestPromotableSettingsAndEdits(t *testing.T) {
	accept := func(r *v1alpha1.Resource) { r.Status.Accepted = &v1alpha1.AcceptedResource{Spec: *r.Spec.DeepCopy()} }
	for name, tc := range map[string]struct {
		change func(*snapshot.Objects, *v1alpha1.Resource)
		field  string
	}{
		"valid":   {func(_ *snapshot.Objects, r *v1alpha1.Resource) { accept(r) }, ""},
		"level 1": {func(o *snapshot.Objects, _ *v1alpha1.Resource) { o.Cluster.Status.FunctionalLevel = 1 }, "spec.ocf.promotable"},
		"load-balanced": {func(o *snapshot.Objects, _ *v1alpha1.Resource) {
			o.Groups[0].Spec.Mode = v1alpha1.GroupModeLoadBalanced
		}, "spec.groupName"},
		"separate monitor": {func(_ *snapshot.Objects, r *v1alpha1.Resource) { r.Spec.SeparateMonitor = true }, "spec.separateMonitor"},
		"cluster-aware":    {func(_ *snapshot.Objects, r *v1alpha1.Resource) { r.Spec.ClusterAware = &v1alpha1.ClusterAware{} }, "spec.clusterAware"},
		"checkpoints": {func(_ *snapshot.Objects, r *v1alpha1.Resource) {
			r.Spec.Checkpoints = []v1alpha1.Checkpoint{{Path: "/etc/redis"}}
		}, "spec.checkpoints"},
		"promotable removed": {func(_ *snapshot.Objects, r *v1alpha1.Resource) { accept(r); r.Spec.OCF.Promotable = nil }, "spec.ocf.promotable"},
		"promotable added": {func(_ *snapshot.Objects, r *v1alpha1.Resource) {
			accept(r)
			r.Status.Accepted.Spec.OCF.Promotable = nil
		}, "spec.ocf.promotable"},
		"regrouped": {func(_ *snapshot.Objects, r *v1alpha1.Resource) { accept(r); r.Spec.GroupName = "news" }, "spec.groupName"},
	} {
		o, r := good(), promotableAgent("db", "shop")
		o.Resources = []*v1alpha1.Resource{r}
		tc.change(o, r)
		refused := false
		for _, f := range Check(o).OfResource("demo", "db") {
			refused = refused || !f.Warning && (tc.field == "" || f.Field == tc.field)
		}
		if refused != (tc.field != "") {
			t.Errorf("%s: got %v, want an error about %q", name, Check(o).All(), tc.field)
		}
		if r.Status.Accepted != nil && tc.field != "" && Resolve(o).OfResource(r) == nil {
			t.Errorf("%s: the last accepted spec does not stay in effect", name)
		}
	}
}

func TestInstanceLimitRefusesOnlyTheNewResource(t *testing.T) {
	o := good()
	o.Resources = []*v1alpha1.Resource{promotableAgent("a-new", "news")}
	for i := range v1alpha1.MaxAgentInstances {
		r := promotableAgent(fmt.Sprint("db-", i), "shop")
		r.Spec.PossibleOwners = []string{"a"}
		r.Status.Accepted = &v1alpha1.AcceptedResource{Spec: r.Spec}
		o.Resources = append(o.Resources, r)
	}
	if found := tooManyInstances(newScope(o)); len(found) != 1 || found[0].Name != "a-new" {
		t.Errorf("got %v, want one finding about a-new", found)
	}
	o.Resources[0].Spec.PossibleOwners = []string{"b"}
	if found := tooManyInstances(newScope(o)); len(found) > 0 {
		t.Errorf("on another node: got %v", found)
	}
}

func TestPromotableChangesGroupsOnlyOffline(t *testing.T) {
	for name, change := range map[string]func(*snapshot.Objects){
		"accepted":          func(*snapshot.Objects) {},
		"level 3":           func(o *snapshot.Objects) { o.Cluster.Status.FunctionalLevel = 3 },
		"old group online":  func(o *snapshot.Objects) { o.Groups[0].Spec.DesiredState = v1alpha1.DesiredOnline },
		"new group online":  func(o *snapshot.Objects) { o.Groups[1].Spec.DesiredState = v1alpha1.DesiredOnline },
		"old group deleted": func(o *snapshot.Objects) { o.Groups = o.Groups[1:] },
		"former owner not fenced": func(o *snapshot.Objects) {
			o.Groups[0].Status.Assignment = &v1alpha1.Assignment{Unproven: []v1alpha1.UnprovenOwner{{Node: "a"}}}
		},
	} {
		o := good()
		o.Cluster.Status.FunctionalLevel = 4
		for _, g := range o.Groups {
			g.Spec.DesiredState = v1alpha1.DesiredOffline
		}
		r := promotableAgent("db", o.Groups[0].Name)
		r.Status.Accepted = &v1alpha1.AcceptedResource{Spec: *r.Spec.DeepCopy()}
		r.Spec.GroupName = o.Groups[1].Name
		o.Resources = []*v1alpha1.Resource{r}
		change(o)
		if found := promotable(newScope(o)); (len(found) == 0) != (name == "accepted") {
			t.Errorf("%s: got %v", name, found)
		}
	}
}
