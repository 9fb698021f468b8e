package replica

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestKeepEpochs(t *testing.T) {
	at := func(epoch, floor int64, version string) *Copy {
		g := &v1alpha1.ResourceGroup{}
		g.UID, g.ResourceVersion = "u", version
		g.Status.Assignment, g.Status.EpochFloor = &v1alpha1.Assignment{Epoch: epoch}, floor
		return &Copy{Groups: []*v1alpha1.ResourceGroup{g}}
	}
	lagging := at(6, 0, "1")
	cached := lagging.Groups[0]
	lagging.KeepEpochs(at(17415, 0, "1"))
	if got := lagging.Groups[0].Status.EpochFloor; got != 17415 || cached.Status.EpochFloor != 0 {
		t.Errorf("the floor is %d in the copy and %d in the cache, want 17415 and 0", got, cached.Status.EpochFloor)
	}
	if got := Newest(at(6, 0, "2"), lagging).Groups[0].Status.EpochFloor; got != 17415 {
		t.Errorf("the merged floor is %d, want 17415", got)
	}
	current := at(17415, 0, "3")
	if current.KeepEpochs(lagging); current.Groups[0].Status.EpochFloor != 0 {
		t.Errorf("a copy that has caught up has the floor %d", current.Groups[0].Status.EpochFloor)
	}
}
