package forcing

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// hearing returns the nodes a and b, whose last reports say whether they hear each other.
func hearing(aHearsB, bHearsA bool) *snapshot.Objects {
	o := cluster()
	view := o.Nodes[2].Status.Agent.View
	o.Nodes, view.Members = o.Nodes[:2], view.Members[:2]
	o.Nodes[0].Status.Agent.View = view

	link := map[bool]v1alpha1.LinkState{true: v1alpha1.LinkUp, false: v1alpha1.LinkDown}
	o.Nodes[0].Status.Agent.Peers = []v1alpha1.AgentPeer{{Node: "b", State: link[aHearsB]}}
	o.Nodes[1].Status.Agent.Peers = []v1alpha1.AgentPeer{{Node: "a", State: link[bHearsA]}}
	return o
}

func TestSurvivor(t *testing.T) {
	shutDownFirst := hearing(false, false)
	view := shutDownFirst.Nodes[0].Status.Agent.View
	view.Members = slices.Delete(view.Members, 1, 2)

	// b died long ago. a went on with quorum, and has now lost the API server.
	onlyWithoutAPI := hearing(false, true)
	view = onlyWithoutAPI.Nodes[0].Status.Agent.View
	view.Members = view.Members[:1]

	for name, tc := range map[string]struct {
		objects *snapshot.Objects
		want    string
	}{
		"a has died":            {hearing(true, false), "b has no quorum, and gets no heartbeats from a"},
		"b was shut down first": {shutDownFirst, "b has no quorum, and gets no heartbeats from a; a ran last, and may have newer data"},
		"b had left before":     {onlyWithoutAPI, ""},
		"both miss each other":  {hearing(false, false), ""},
		"nobody misses anybody": {hearing(true, true), ""},
	} {
		got := ""
		if n := Survivor(tc.objects); n != nil {
			got = Situation(tc.objects, n)
		}
		if got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
