package snapshot

import (
	"fmt"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// TestArrived: a resource that was moved waits until its old group has let go of it, and until the new one's epoch is above the old.
func TestArrived(t *testing.T) {
	const left = v1alpha1.ResourceReasonLeftGroup
	for name, tc := range map[string]struct {
		status v1alpha1.ResourceStatus
		want   bool
	}{
		"new":                     {v1alpha1.ResourceStatus{}, true},
		"of an older agent":       {v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline, Epoch: 9}, true},
		"the group's own":         {v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline, Epoch: 9, GroupName: "web"}, true},
		"online there":            {v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline, Epoch: 3, GroupName: "old"}, false},
		"failed there":            {v1alpha1.ResourceStatus{State: v1alpha1.ResourceFailed, Epoch: 3, GroupName: "old"}, false},
		"its owner is dead":       {v1alpha1.ResourceStatus{State: v1alpha1.ResourceUnknown, Epoch: 3, GroupName: "old"}, false},
		"offline there":           {v1alpha1.ResourceStatus{State: v1alpha1.ResourceOffline, Epoch: 3, GroupName: "old"}, false},
		"released":                {v1alpha1.ResourceStatus{State: v1alpha1.ResourceOffline, Reason: left, Epoch: 3, GroupName: "old"}, true},
		"offline at this epoch":   {v1alpha1.ResourceStatus{State: v1alpha1.ResourceOffline, Reason: left, Epoch: 5, GroupName: "old"}, false},
		"offline at a higher one": {v1alpha1.ResourceStatus{State: v1alpha1.ResourceOffline, Reason: left, Epoch: 6, GroupName: "old"}, false},
	} {
		r := &v1alpha1.Resource{Spec: v1alpha1.ResourceSpec{GroupName: "web"}, Status: tc.status}
		if got := Arrived(r, model.Epoch(5)); got != tc.want {
			t.Errorf("%s: Arrived() = %v", name, got)
		}
	}
}

// TestLetGo: a dead owner's word ends only with the proof that it is harmless, a living one's only with itself.
func TestLetGo(t *testing.T) {
	r := &v1alpha1.Resource{
		ObjectMeta: metav1.ObjectMeta{UID: "r1", Generation: 4}, Spec: v1alpha1.ResourceSpec{GroupName: "web"},
		Status: v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline, Epoch: 3, GroupName: "old"},
	}
	group := func(a *v1alpha1.Assignment, told int64, mode v1alpha1.GroupMode) *v1alpha1.ResourceGroup {
		return &v1alpha1.ResourceGroup{Spec: v1alpha1.ResourceGroupSpec{Mode: mode}, Status: v1alpha1.ResourceGroupStatus{
			Assignment: a, Departed: []v1alpha1.DepartedResource{{UID: "r0", Generation: 9}, {UID: "r1", Generation: told}},
		}}
	}
	unproven := []v1alpha1.UnprovenOwner{{Node: "a", NodeID: 1, Generation: 1, Epoch: 3}}
	for name, tc := range map[string]struct {
		old  *v1alpha1.ResourceGroup
		want bool
	}{
		"the group is gone":            {nil, true},
		"its owner has it":             {group(&v1alpha1.Assignment{Node: "a", Epoch: 3}, 4, ""), false},
		"withdrawn, and still busy":    {group(&v1alpha1.Assignment{Epoch: 4, Unproven: unproven}, 4, ""), false},
		"withdrawn, and released":      {group(&v1alpha1.Assignment{Epoch: 4}, 4, ""), true},
		"later owners would not know":  {group(&v1alpha1.Assignment{Epoch: 4}, 3, ""), false},
		"elsewhere, unproven":          {group(&v1alpha1.Assignment{Node: "b", Epoch: 4, Unproven: unproven}, 4, ""), false},
		"elsewhere, which has to tell": {group(&v1alpha1.Assignment{Node: "b", Epoch: 4}, 4, ""), false},
		"never assigned":               {group(nil, 4, ""), false},
		"on several nodes":             {group(&v1alpha1.Assignment{Epoch: 4}, 4, v1alpha1.GroupModeLoadBalanced), false},
	} {
		if got := LetGo(r, tc.old); got != tc.want {
			t.Errorf("%s: LetGo() = %v", name, got)
		}
	}
}

// TestNoteDeparted: what leaves is noted at its latest generation, what is back is not, and the list stays bounded: what has arrived makes room
// for what has not.
func TestNoteDeparted(t *testing.T) {
	resource := func(uid string, generation int64) *v1alpha1.Resource {
		return &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{UID: types.UID(uid), Generation: generation}}
	}
	before := []v1alpha1.DepartedResource{{UID: "gone", Generation: 2}, {UID: "back", Generation: 2}, {UID: "leaves", Generation: 2}}
	got := NoteDeparted(before, []*v1alpha1.Resource{resource("leaves", 7)}, []*v1alpha1.Resource{resource("back", 3), resource("stays", 1)})
	want := []v1alpha1.DepartedResource{{UID: "gone", Generation: 2}, {UID: "leaves", Generation: 7}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if again := NoteDeparted(got, []*v1alpha1.Resource{resource("leaves", 7)}, nil); !slices.Equal(again, want) {
		t.Errorf("it does not rest: %v", again)
	}
	if none := NoteDeparted(nil, nil, []*v1alpha1.Resource{resource("stays", 1)}); none != nil {
		t.Errorf("nothing has left, and it notes %v", none)
	}
	var many []*v1alpha1.Resource
	for i := range v1alpha1.MaxDeparted + 5 {
		many = append(many, resource(fmt.Sprint(i), 1))
	}
	if got = NoteDeparted(want, many[:v1alpha1.MaxDeparted-1], nil); len(got) != v1alpha1.MaxDeparted || got[0].UID != "leaves" {
		t.Errorf("the oldest does not make room: %d entries, the first is %v", len(got), got[0])
	}
	if got = NoteDeparted(want, many, nil); len(got) != v1alpha1.MaxDeparted || got[0].UID != "0" {
		t.Errorf("what leaves does not come first: %d entries, the first is %v", len(got), got[0])
	}
}
