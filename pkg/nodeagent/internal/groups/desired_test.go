package groups

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestJudge(t *testing.T) {
	mine := v1alpha1.Assignment{Node: "node-a", NodeID: 1, Generation: 3, Epoch: 5, ViewID: v1alpha1.ViewID{Number: 7}}
	others := v1alpha1.Assignment{Node: "node-b", NodeID: 2, Generation: 1, Epoch: 5, ViewID: v1alpha1.ViewID{Number: 7}}
	withdrawn := v1alpha1.Assignment{Epoch: 5, ViewID: v1alpha1.ViewID{Number: 7}}
	with := func(a v1alpha1.Assignment, change func(*v1alpha1.Assignment)) *v1alpha1.Assignment {
		change(&a)
		return &a
	}
	listed := func(generation int64) func(*v1alpha1.Assignment) {
		return func(a *v1alpha1.Assignment) {
			a.Unproven = []v1alpha1.UnprovenOwner{{Node: "node-a", NodeID: 1, Generation: generation, Epoch: 4}}
		}
	}
	for name, tc := range map[string]struct {
		assignment *v1alpha1.Assignment
		standing   *state.Snapshot
		known      bool
		want       lifecycle.Verdict
		since      uint64
		obeyed     model.Epoch
	}{
		"never assigned":        {nil, agenttest.InView(7, true), true, lifecycle.VerdictNone, 0, 0},
		"mine":                  {&mine, agenttest.InView(7, true), false, lifecycle.VerdictRun, 0, 0},
		"mine, in a later view": {&mine, agenttest.InView(9, true), false, lifecycle.VerdictRun, 0, 0},
		"R10: made in a view that is not mine yet":    {&mine, agenttest.InView(6, true), false, lifecycle.VerdictWait, 0, 0},
		"R10: not acting":                             {&mine, agenttest.InView(7, false), false, lifecycle.VerdictWait, 0, 0},
		"R10: no view":                                {&mine, agenttest.InView(0, false), false, lifecycle.VerdictWait, 0, 0},
		"O3: for an older life of mine":               {with(mine, func(a *v1alpha1.Assignment) { a.Generation = 2 }), agenttest.InView(7, true), true, lifecycle.VerdictNone, 0, 0},
		"O3: for a life that has not begun":           {with(mine, func(a *v1alpha1.Assignment) { a.Generation = 4 }), agenttest.InView(7, true), true, lifecycle.VerdictNone, 0, 0},
		"O7: an epoch that cannot be":                 {with(mine, func(a *v1alpha1.Assignment) { a.Epoch = int64(model.MaxEpoch) + 1 }), agenttest.InView(7, true), true, lifecycle.VerdictNone, 0, 0},
		"another's, nothing of it here":               {&others, agenttest.InView(7, true), false, lifecycle.VerdictNone, 0, 0},
		"another's, something of it here":             {&others, agenttest.InView(7, true), true, lifecycle.VerdictStop, 0, 0},
		"withdrawn, nothing of it here":               {&withdrawn, agenttest.InView(7, true), false, lifecycle.VerdictNone, 0, 0},
		"O1: withdrawn, something of it here":         {&withdrawn, agenttest.InView(7, true), true, lifecycle.VerdictStop, 0, 0},
		"O1: withdrawn, the one before never seen":    {with(withdrawn, listed(3)), agenttest.InView(7, true), false, lifecycle.VerdictStop, 0, 0},
		"O1: another's, I am asked for my answer":     {with(others, listed(3)), agenttest.InView(7, true), false, lifecycle.VerdictStop, 0, 0},
		"O3: asked for an answer of an older life":    {with(withdrawn, listed(2)), agenttest.InView(7, true), false, lifecycle.VerdictNone, 0, 0},
		"R10: a withdrawal of a view not mine yet":    {&withdrawn, agenttest.InView(6, true), true, lifecycle.VerdictWait, 0, 0},
		"a withdrawal without quorum is not carried":  {&withdrawn, agenttest.InView(7, false), true, lifecycle.VerdictWait, 0, 0},
		"R10: made before my life first acted":        {&mine, agenttest.InView(9, true), false, lifecycle.VerdictOld, 9, 0},
		"R10: made in the first view that I acted in": {&mine, agenttest.InView(9, true), false, lifecycle.VerdictRun, 7, 0},
		"R10: it runs here already":                   {&mine, agenttest.InView(9, true), true, lifecycle.VerdictRun, 9, 5},
	} {
		t.Run(name, func(t *testing.T) {
			if got := judge(tc.assignment, tc.standing, tc.since, tc.known, tc.obeyed); got != tc.want {
				t.Errorf("got %s, want %s", got, tc.want)
			}
		})
	}
}

func missing(generation int64) []metav1.Condition {
	return []metav1.Condition{{
		Type: v1alpha1.ConditionAccepted, Status: metav1.ConditionFalse, Reason: v1alpha1.ResourceReasonMissingDependency, ObservedGeneration: generation,
	}}
}

// TestUnaccepted: what the manager has not accepted in its present form never reaches the host.
func TestUnaccepted(t *testing.T) {
	group := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Name: "shop"}}
	for name, tc := range map[string]struct {
		conditions []metav1.Condition
		generation int64
		group      []metav1.Condition
		want       string
	}{
		"accepted":                 {agenttest.Accepted(2, metav1.ConditionTrue), 2, nil, ""},
		"refused":                  {agenttest.Accepted(2, metav1.ConditionFalse), 2, nil, "disk"},
		"not looked at":            {nil, 1, nil, "disk"},
		"changed since":            {agenttest.Accepted(2, metav1.ConditionTrue), 3, nil, "disk"},
		"the group is refused":     {agenttest.Accepted(2, metav1.ConditionTrue), 2, agenttest.Accepted(1, metav1.ConditionFalse), "shop"},
		"the group is accepted":    {agenttest.Accepted(2, metav1.ConditionTrue), 2, agenttest.Accepted(1, metav1.ConditionTrue), ""},
		"a dependency is gone":     {missing(2), 2, nil, ""},
		"gone, and changed since":  {missing(2), 3, nil, "disk"},
		"accepted in the meantime": {agenttest.Accepted(3, metav1.ConditionTrue), 3, nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Name: "disk", Generation: tc.generation}}
			r.Status.Conditions = tc.conditions
			group.Status.Conditions = tc.group
			around := &groupContext{resources: []*v1alpha1.Resource{r}}
			if got := around.unaccepted(group); got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestDiskPaths(t *testing.T) {
	named := func(name string) *v1alpha1.Resource {
		return &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Name: name}}
	}
	data, raw, box := named("data"), named("raw"), named("box")
	data.Spec.LoopbackDisk = &v1alpha1.LoopbackDisk{MountPath: "/srv/data"}
	raw.Spec.PhysicalDisk = &v1alpha1.PhysicalDisk{Device: "/dev/sdx"}
	box.Spec.Container = &v1alpha1.Container{Mounts: []v1alpha1.ContainerMount{
		{Disk: "data", Path: "/a"}, {Disk: "raw", Path: "/b"}, {Disk: "other", Path: "/c"}, {HostPath: "/opt/x", Path: "/d"},
	}}
	all := []*v1alpha1.Resource{data, raw, box}
	if got := diskPathsOf(box, all); len(got) != 1 || got["data"] != "/srv/data" {
		t.Errorf("the container's disks are %v", got)
	}
	if got := diskPathsOf(data, all); got != nil {
		t.Errorf("a disk's disks are %v", got)
	}
}

func TestNetworkName(t *testing.T) {
	resource := func(name string, dependsOn ...v1alpha1.Dependency) *v1alpha1.Resource {
		r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Name: name}}
		r.Spec.DependsOn = dependsOn
		return r
	}
	name := resource("name", v1alpha1.Dependency{Name: "ip"})
	name.Spec.NetworkName = &v1alpha1.NetworkName{Name: "orders"}
	all := []*v1alpha1.Resource{
		resource("ip"), name, resource("share", v1alpha1.Dependency{AnyOf: []string{"ip", "name"}}),
		resource("app", v1alpha1.Dependency{Name: "share"}), resource("loop", v1alpha1.Dependency{Name: "loop"}), resource("ip6"),
	}
	all[0].Spec.IPAddress = &v1alpha1.IPAddress{Address: "192.0.2.7/24"}
	all[0].Spec.DependsOn = []v1alpha1.Dependency{{AnyOf: []string{"ip6", "name"}}}
	all[5].Spec.IPAddress = &v1alpha1.IPAddress{Address: "2001:db8::7/64"}
	for i, want := range map[int]string{0: "orders", 2: "orders", 3: "orders", 4: ""} {
		if got := snapshot.NetworkNameOf(all[i], all); got != want {
			t.Errorf("%s belongs to %q, want %q", all[i].Name, got, want)
		}
	}
	around := &groupContext{cluster: &v1alpha1.Cluster{}, node: &v1alpha1.Node{}, resources: all}
	for i, want := range map[int]string{0: "[]", 1: "[192.0.2.7 2001:db8::7]", 3: "[]"} {
		got, err := resourceOf(all[i], around)
		if err != nil || fmt.Sprint(got.Addresses) != want {
			t.Errorf("%s has the addresses %v, %v, want %v", all[i].Name, got.Addresses, err, want)
		}
	}
}

func TestFailToken(t *testing.T) {
	for value, want := range map[string]string{
		"": "", "x1": "x1", " x1 ": "x1", "a/x1": "x1", "b/x1": "", "a/": "", strings.Repeat("x", 65): "",
	} {
		r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{v1alpha1.SimulateFailureAnnotation: value}}}
		if got := failTokenOf(r, &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}}); got != want {
			t.Errorf("%q on node a: token %q, want %q", value, got, want)
		}
	}
}

func TestResourceStartsOnlyOnPossibleOwners(t *testing.T) {
	type status = v1alpha1.ResourceStatus
	for name, tc := range map[string]struct {
		owner  string
		status status
		want   bool
	}{
		"a possible owner":  {"a", status{}, true},
		"new":               {"b", status{}, false},
		"offline here":      {"b", status{Node: "a", State: v1alpha1.ResourceOffline}, false},
		"last on another":   {"b", status{Node: "c", State: v1alpha1.ResourceOnline}, false},
		"running here":      {"b", status{Node: "a", State: v1alpha1.ResourceOnline}, true},
		"running as member": {"b", status{Members: []v1alpha1.ResourceMember{{Node: "a", State: v1alpha1.ResourceOnline}}}, true},
	} {
		r := &v1alpha1.Resource{Spec: v1alpha1.ResourceSpec{PossibleOwners: []string{tc.owner}}, Status: tc.status}
		got, err := resourceOf(r, &groupContext{cluster: &v1alpha1.Cluster{}, node: &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}}})
		if err != nil || got.Online != tc.want {
			t.Errorf("%s: online on node a is %t (%v), want %t", name, got.Online, err, tc.want)
		}
	}
}

func TestUnsupportedOn(t *testing.T) {
	address := func(network string) *v1alpha1.Resource {
		r := &v1alpha1.Resource{}
		r.Spec.IPAddress = &v1alpha1.IPAddress{Network: network, Address: "192.0.2.7/24"}
		return r
	}
	service := &v1alpha1.Resource{}
	service.Spec.GenericService = &v1alpha1.GenericService{Unit: "web.service"}
	node := &v1alpha1.Node{Spec: v1alpha1.NodeSpec{Addresses: []v1alpha1.NodeAddress{{Network: "east"}}}}
	if snapshot.Unsupported(address("east"), node) || !snapshot.Unsupported(address("west"), node) || snapshot.Unsupported(service, node) {
		t.Error("only the address of the other site is unsupported")
	}
	node.Status.Agent = &v1alpha1.AgentStatus{Problems: []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemMissingTool, Object: "web.service"}}}
	if !snapshot.Unsupported(service, node) || problemDigest(node.Status.Agent) == problemDigest(nil) {
		t.Error("the missing unit was not noticed")
	}
}

func TestHeldDataAnnotationIsNoStatus(t *testing.T) {
	r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{backup.HeldDataAnnotation: "true"}}}

	got, err := resourceOf(r, &groupContext{cluster: &v1alpha1.Cluster{}, node: &v1alpha1.Node{}})

	if err != nil || !got.HeldData || got.Provisioned {
		t.Errorf("got %v and %+v", err, got)
	}
}
