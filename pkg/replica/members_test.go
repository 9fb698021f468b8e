package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
)

// balancedStatus has one member for each epoch, on nodes a, b, c. 0 is no member, and a negative epoch a withdrawn one.
func balancedStatus(view, counter int64, epochs ...int64) *v1alpha1.ResourceGroupStatus {
	st := &v1alpha1.ResourceGroupStatus{Assignment: &v1alpha1.Assignment{Epoch: counter, ViewID: v1alpha1.ViewID{Number: view}}}
	for i, epoch := range epochs {
		if epoch != 0 {
			st.Members = append(st.Members, v1alpha1.GroupMember{
				Node: string(rune('a' + i)), NodeID: int32(i + 1), Generation: 1, Epoch: max(epoch, -epoch), Withdrawn: epoch < 0,
			})
		}
	}
	return st
}

func TestWrittenMembers(t *testing.T) {
	type status = *v1alpha1.ResourceGroupStatus
	for name, c := range map[string]struct {
		entry, shown, want status
		dropped            []int64
	}{
		"no conflict":            {entry: balancedStatus(9, 516, 1, 2, -516), shown: balancedStatus(8, 3, 1, 2, 3), want: balancedStatus(9, 516, 1, 2, -516)},
		"both changed a member":  {entry: balancedStatus(9, 516, 1, 2, -516), shown: balancedStatus(8, 5, 1, -4, -5), want: balancedStatus(9, 516, 1, -4, -516)},
		"the manager added one":  {entry: balancedStatus(9, 515, -515, 2), shown: balancedStatus(8, 3, 1, 2, 3), want: balancedStatus(9, 515, -515, 2, 3)},
		"only a state changed":   {entry: balancedStatus(8, 2, 1, 2), shown: balancedStatus(8, 3, 1, -3), want: balancedStatus(8, 3, 1, -3)},
		"dropped":                {entry: balancedStatus(9, 515, 1), dropped: []int64{515}, shown: balancedStatus(9, 515, 1, -515), want: balancedStatus(9, 515, 1)},
		"dropped an older epoch": {entry: balancedStatus(8, 2, 1), dropped: []int64{2}, shown: balancedStatus(8, 3, 1, 3), want: balancedStatus(8, 3, 1, 3)},
		"already overtaken":      {entry: balancedStatus(9, 515, 1, -515), shown: balancedStatus(9, 516, 1, 516)},
		"a newer view":           {entry: balancedStatus(9, 515, 1, -515), shown: balancedStatus(10, 600, 600)},
	} {
		e := Entry{ID: EntryID{View: model.ViewID{Number: 9}}, Status: c.entry, Dropped: c.dropped}
		text := func(st status) string {
			if st == nil {
				return "no change"
			}
			return fmt.Sprintf("%+v %+v", *st.Assignment, st.Members)
		}
		got := e.Written(c.shown)
		if text(got) != text(c.want) {
			t.Errorf("%s: got %s, want %s", name, text(got), text(c.want))
		}
		if got == nil {
			continue
		}
		if again := e.Written(got); again != nil && text(again) != text(got) {
			t.Errorf("%s: a second replay gives %s", name, text(again))
		}
	}
}

func TestFloorFor(t *testing.T) {
	g := &v1alpha1.ResourceGroup{Status: *balancedStatus(9, 516, 1, -516)}
	g.Spec.Mode = v1alpha1.GroupModeLoadBalanced
	for node, want := range map[string]int64{"a": 1, "b": 516, "c": 0} {
		if got := FloorFor(g, node); got != want {
			t.Errorf("node %s: floor %d, want %d", node, got, want)
		}
	}
}
