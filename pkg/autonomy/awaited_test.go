package autonomy

import (
	"testing"
	"time"
)

// A member without the merged copy has outdated objects, so its complaints must exclude no host (R17).
func TestCoordinatorIsInformedOnceAllHaveTheMergedCopy(t *testing.T) {
	coordinator := lose(t).machines[1]
	if !coordinator.Informed() {
		t.Fatal("the coordinator is not informed although every member has the merged copy")
	}

	coordinator.lead.members[2].at.Begun = false
	if coordinator.Informed() {
		t.Error("the coordinator is informed although a member lacks the merged copy")
	}
}

// Only a session or the API server updates the copy of a member that has just joined (R17).
func TestMemberWithoutASourceIsNotInformed(t *testing.T) {
	w := newWorld(t, 3, 4)
	w.reach(true)
	w.pass(time.Second)
	if !w.machines[2].Informed() {
		t.Fatal("a member that reaches the API server is not informed")
	}

	w.reach(false)
	w.observe()
	if w.machines[2].Informed() {
		t.Error("a member is informed without the API server, and before a session has begun")
	}
}
