package overview

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
)

func event(after time.Duration, kind, namespace, name, reason string) eventsv1.Event {
	return eventsv1.Event{
		EventTime: metav1.NewMicroTime(decisiontest.Now.Add(after)), Reason: reason, Note: reason + " it is", Type: "Warning",
		Regarding: corev1.ObjectReference{Kind: kind, Namespace: namespace, Name: name},
	}
}

// TestStory: what is told of whom, in which order.
func TestStory(t *testing.T) {
	o := large(3, 3)
	at := metav1.NewTime(decisiontest.Now)
	o.Groups[0].Status.LastFailover = &v1alpha1.FailoverRecord{ // a resource that failed on a living node: under way
		From: "node-01", To: "node-02", Reason: "ResourceFailed", Time: &at, Epoch: 99, Phases: v1alpha1.FailoverPhases{Decide: &metav1.Duration{Duration: 2 * time.Second}},
	}
	o.Groups[1].Status.LastMove = &v1alpha1.MoveRecord{From: "node-02", To: "node-03", Time: &at, Outcome: v1alpha1.MoveRefused, Message: "it is full"}
	series := event(0, "ResourceGroup", "demo", "group-00002", "Again")
	series.Series = &eventsv1.EventSeries{LastObservedTime: metav1.NewMicroTime(decisiontest.Now.Add(9 * time.Second))}
	events := []eventsv1.Event{
		series,
		event(3*time.Second, "Resource", "demo", "group-00000-ip", "Lost1"),
		event(-time.Minute, "Node", "", "node-01", "Node1"),
		event(4*time.Second, "Node", "", "node-03", "Node3"),
		event(5*time.Second, "Cluster", "", "large", "Cluster1"),
		event(6*time.Second, "ResourceGroup", "other", "group-00000", "NotOurs"),
	}
	for name, tc := range map[string]struct {
		about About
		want  []string
	}{
		"everything":  {About{}, []string{"Node1", "Lost", "Decided", "Moved", "Lost1", "Node3", "Cluster1", "Again"}},
		"a group":     {About{Group: o.Groups[0]}, []string{"Node1", "Lost", "Decided", "Lost1"}},
		"a node":      {About{Node: "node-03"}, []string{"Moved", "Node3"}},
		"not so long": {About{Since: decisiontest.Now.Add(4 * time.Second)}, []string{"Node3", "Cluster1", "Again"}},
	} {
		var got []string
		for _, m := range Story(o, events, tc.about) {
			if m.Phase != "" {
				got = append(got, string(m.Phase))
			} else {
				got = append(got, m.Reason)
			}
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
	var out strings.Builder
	day := ""
	if err := WriteStory(&out, Story(o, events, About{Group: o.Groups[1]}), false, &day); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(out.String(), "planned move from node-02 to node-03: Refused, it is full") || strings.Count(out.String(), "2026-01-01") != 1 {
		t.Errorf("got %q", out.String())
	}
}

// TestTreeOfOddities: what depends on itself or on nothing that is there is shown all the same, and nothing twice.
func TestTreeOfOddities(t *testing.T) {
	o := large(1, 1)
	app, disk, ip := o.Resources[0], o.Resources[1], o.Resources[2]
	app.Status.State, ip.Status.State = v1alpha1.ResourceOffline, v1alpha1.ResourceFailed
	app.Spec.DependsOn = []v1alpha1.Dependency{{Name: "gone"}, {AnyOf: []string{ip.Name, "gone"}}, {Name: disk.Name}}
	disk.Spec.DependsOn = []v1alpha1.Dependency{{Name: ip.Name}}
	tree := Trees(o)[0]
	if len(tree.Resources) != 1 || !slices.Equal(tree.Resources[0].WaitsFor, []string{"gone", "any of " + ip.Name + ", gone"}) {
		t.Fatalf("got %+v", tree.Resources)
	}
	var out strings.Builder
	if err := WriteTrees(&out, []GroupTree{tree}, Style{Now: decisiontest.Now}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"├─ gone", "Missing", "   └─ " + ip.Name, "see above", "waits for gone and any of"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing:\n%s", want, out.String())
		}
	}
	ip.Spec.DependsOn = []v1alpha1.Dependency{{Name: app.Name}} // a circle
	if tree = Trees(o)[0]; len(tree.Resources) != 1 || len(tree.Resources[0].Needs) != 3 {
		t.Errorf("a circle is shown as %+v", tree.Resources)
	}
}

func TestRouteOfAMove(t *testing.T) {
	for want, e := range map[string]v1alpha1.HistoryEntry{" from a to b": {From: "a", To: "b"}, " from a": {From: "a", To: "a"}, " to b": {To: "b"}} {
		if got := route(&e); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
