package snapshot

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// promotable is a group with an address and a database that depends on it, on nodes a, b and c with fit replicas.
func promotable() *Objects {
	o := &Objects{Name: "demo", Fresh: true, Cluster: &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo", ResourceVersion: "1"}}}
	o.Nodes = []*v1alpha1.Node{node("a", 1, view(1, 1, 1, 2, 3)), node("b", 2, nil), node("c", 3, nil)}
	for _, n := range o.Nodes {
		n.Generation, n.Labels = 1, map[string]string{"host": n.Name}
		n.Status.Agent.Instances = []v1alpha1.AgentInstance{
			{UID: "db", InstanceStatus: v1alpha1.InstanceStatus{Role: v1alpha1.RoleReplica, Fit: true, RecordVersion: "none"}},
		}
	}
	o.Groups = []*v1alpha1.ResourceGroup{{ObjectMeta: metav1.ObjectMeta{Name: "g", UID: "g"}}}
	db, ip := &v1alpha1.Resource{}, &v1alpha1.Resource{}
	db.Name, db.UID, db.Spec.GroupName, db.Spec.PostgreSQL = "db", "db", "g", &v1alpha1.PostgreSQL{}
	ip.Name, ip.Spec.GroupName, ip.Spec.IPAddress = "ip", "g", &v1alpha1.IPAddress{}
	db.Spec.DependsOn = []v1alpha1.Dependency{{Name: "ip"}}
	o.Resources = []*v1alpha1.Resource{db, ip}
	return o
}

func reportOn(o *Objects, name string) *v1alpha1.AgentInstance {
	return &o.Node(name).Status.Agent.Instances[0]
}

func TestFitNodes(t *testing.T) {
	empty := func(o *Objects, names ...string) {
		for _, name := range names {
			reportOn(o, name).Empty = true
		}
	}
	for name, tc := range map[string]struct {
		change   func(o *Objects)
		fit, why string
	}{
		"all fit":               {func(*Objects) {}, "abc", ""},
		"the agent's message":   {func(o *Objects) { reportOn(o, "b").Fit, reportOn(o, "b").Message = false, "stale" }, "ac", "Resource db: stale"},
		"an earlier generation": {func(o *Objects) { o.Nodes[0].Status.Agent.View.Members[1].Generation = 2 }, "ac", "not reported"},
		"all empty":             {func(o *Objects) { empty(o, "a", "b", "c") }, "abc", ""},
		"empty next to data":    {func(o *Objects) { empty(o, "a", "b") }, "c", "may be data on c"},
		"empty next to silence": {func(o *Objects) { empty(o, "a", "b"); o.Node("c").Status.Agent = nil }, "", "may be data on c"},
		"empty with a record":   {func(o *Objects) { empty(o, "a"); reportOn(o, "a").RecordVersion = "1.1" }, "abc", ""},
		"data on no possible owner": {func(o *Objects) {
			empty(o, "a", "b")
			o.Resources[1].Spec.PossibleOwners = []string{"a", "b"}
		}, "ab", ""},
		"a second resource": {func(o *Objects) {
			second := o.Resources[0].DeepCopy()
			second.Name, second.UID = "second", "second"
			o.Resources = append(o.Resources, second)
		}, "", "Resource second"},
	} {
		o := promotable()
		tc.change(o)
		fit, why := "", ""
		for _, instance := range Build(o, Options{}).Groups[0].Instances {
			if why += instance.Message; instance.Fit {
				fit += instance.Node
			}
		}
		if fit != tc.fit || !strings.Contains(why, tc.why) {
			t.Errorf("%s: fit on %q (%s), want %q (%s)", name, fit, why, tc.fit, tc.why)
		}
	}
}

func TestPromotableGroup(t *testing.T) {
	o := promotable()
	group := func() model.Group { return Build(o, Options{}).Groups[0] }
	if !group().NeedsFencing {
		t.Error("the address fences the promotable resource")
	}
	o.Groups[0].Status.Assignment = &v1alpha1.Assignment{Node: "a", NodeID: 1, Generation: 1, Epoch: 1}
	if got := group().Unpromoted; got != "" {
		t.Errorf("a fit owner cannot promote %s", got)
	}
	reportOn(o, "a").Fit = false
	if got := group().Unpromoted; got != "db" {
		t.Errorf("a pending owner that is not fit cannot promote %q, want db", got)
	}
	o.Resources[0].Status = v1alpha1.ResourceStatus{Node: "a", Epoch: 1, State: v1alpha1.ResourceOnline}
	if got := group().Unpromoted; got != "" {
		t.Errorf("a running owner cannot promote %s", got)
	}
	o.Resources[0].Spec.DesiredState = v1alpha1.DesiredOffline
	if group().Promotable {
		t.Error("a resource that is wanted offline restricts its group")
	}
}

func TestReportsAndLabelsConcernAllGroups(t *testing.T) {
	for name, change := range map[string]func(*Objects){
		"instance": func(o *Objects) { reportOn(o, "b").Fit = false },
		"label":    func(o *Objects) { o.Node("b").Labels = nil },
	} {
		before := promotable()
		after := *before
		after.Nodes = slices.Clone(before.Nodes)
		after.Nodes[1] = after.Nodes[1].DeepCopy()
		if _, small := Touched(before, &after); !small {
			t.Fatal("nothing has changed yet")
		}
		change(&after)
		if _, small := Touched(before, &after); small {
			t.Errorf("a changed %s causes no full round", name)
		}
	}
}

func TestHasInstance(t *testing.T) {
	requirement := func(operator v1alpha1.LabelOperator, values ...string) *v1alpha1.NodeSelector {
		return &v1alpha1.NodeSelector{MatchExpressions: []v1alpha1.LabelRequirement{{Key: "host", Operator: operator, Values: values}}}
	}
	for _, tc := range []struct {
		selector *v1alpha1.NodeSelector
		possible []string
		want     string
	}{
		{nil, nil, "abc"},
		{&v1alpha1.NodeSelector{}, []string{"a", "b"}, "ab"},
		{&v1alpha1.NodeSelector{MatchLabels: map[string]v1alpha1.LabelValue{"host": "b"}}, nil, "b"},
		{requirement("NotIn", "a"), []string{"a", "b"}, "b"},
		{requirement("DoesNotExist"), nil, ""},
		{requirement("In"), nil, ""}, // invalid
	} {
		o := promotable()
		o.Groups[0].Spec.NodeSelector, o.Resources[1].Spec.PossibleOwners = tc.selector, tc.possible
		agents, policy := "", ""
		for _, n := range o.Nodes {
			if HasInstance(o.Groups[0], o.Resources, n) {
				agents += n.Name
			}
		}
		for _, instance := range Build(o, Options{}).Groups[0].Instances {
			policy += instance.Node
		}
		if agents != tc.want || policy != tc.want {
			t.Errorf("%+v and %v: agents run instances on %q, policy expects them on %q, want %q", tc.selector, tc.possible, agents, policy, tc.want)
		}
	}
}

func TestRefusedSelectorStopsNoInstance(t *testing.T) {
	o := promotable()
	g := o.Groups[0]
	g.Status.Accepted = &v1alpha1.AcceptedGroup{Spec: g.Spec}
	g.Spec.NodeSelector = &v1alpha1.NodeSelector{MatchLabels: map[string]v1alpha1.LabelValue{"host": "mistyped"}}
	if !HasInstance(g, o.Resources, o.Nodes[0]) {
		t.Error("a selector that is not accepted is in effect")
	}
}

func TestBacklogsConcernOneGroup(t *testing.T) {
	before := promotable()
	reportOn(before, "b").Archive = &v1alpha1.ArchiveStatus{}
	after := *before
	after.Nodes = slices.Clone(before.Nodes)
	after.Nodes[1] = after.Nodes[1].DeepCopy()
	report := reportOn(&after, "b")
	report.LagBytes, report.Archive.Pending = 1<<20, 4
	if touched, small := Touched(before, &after); !small || !slices.Equal(touched, []int{0}) || report.Archive.Pending != 4 {
		t.Errorf("got %v, %t and %+v; want only the instance's group, and an unchanged report", touched, small, report.Archive)
	}
}
