package autonomy

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
)

func assignedTo(id model.NodeID, epoch int64) *v1alpha1.Assignment {
	return &v1alpha1.Assignment{Node: names[id], NodeID: int32(id), Generation: 1, Epoch: epoch, ViewID: v1alpha1.ViewID{Number: 8, Coordinator: 1}}
}

func (w *world) copyWith(a *v1alpha1.Assignment) *replica.Copy {
	c := replica.Of(w.objects)
	c.Groups[0] = c.Groups[0].DeepCopy()
	c.Groups[0].Status.Assignment = a
	return c
}

// Node a has an uncommitted entry that gives it the group. Node b reports that it runs nothing.
func TestReissueWaitsForAMemberThatMayStart(t *testing.T) {
	handOver := assignedTo(0, 5)
	handOver.Target = "b"
	handOver.Unproven = []v1alpha1.UnprovenOwner{{Node: "c", NodeID: 3, Generation: 1, Epoch: 4}, {Node: "b", NodeID: 2, Generation: 1, Epoch: 6}}
	otherGeneration := assignedTo(2, 5)
	otherGeneration.Generation = 0
	for name, c := range map[string]struct {
		onA, onB *v1alpha1.Assignment
		released int64
		waits    bool
	}{
		"owner in the merged copy":     {onA: assignedTo(2, 5), waits: true},
		"owner in its own copy":        {onA: assignedTo(3, 7), onB: assignedTo(2, 5), waits: true},
		"successor in the merged copy": {onA: handOver, waits: true},
		"released since":               {onA: assignedTo(2, 5), released: 6},
		"another generation":           {onA: otherGeneration},
		"the same owner":               {onA: assignedTo(1, 5)},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3, 4)
			entry := replica.Entry{ID: replica.EntryID{View: w.view.ID}, UID: "u", Status: &v1alpha1.ResourceGroupStatus{Assignment: assignedTo(1, 600)}}
			w.disks[1] = &State{Pending: true, Copy: w.copyWith(c.onA), Journal: []replica.Entry{entry}}
			w.disks[2] = &State{Copy: w.copyWith(c.onB)}
			w.released = c.released
			w.start(1)
			w.start(2)
			w.install(9, 1, 2)
			w.pass(time.Second)
			reissued := w.disks[2].Journal[1].Status.Assignment
			listed := slices.ContainsFunc(reissued.Unproven, func(o v1alpha1.UnprovenOwner) bool { return o.Node == "b" })
			if withdrawn := reissued.Node == ""; withdrawn != c.waits || listed != c.waits {
				t.Errorf("reissued %+v; should wait for b: %t", reissued, c.waits)
			}
		})
	}
}

// The coordinator may already have merged the copy with which the member joined.
func TestWitnessCopyIsNotAppliedAfterJoining(t *testing.T) {
	w := newWorld(t, 3, 4)
	w.install(9, 1, 2)
	b := w.machines[2]
	b.Receive(w.now, 1, &Message{Session: Session{View: w.view.ID, Serial: 1}, Lead: &Lead{}})
	b.WitnessRead(w.now, &State{Copy: w.copyWith(assignedTo(2, 5))}, "")
	if a := w.assignment(2); a.Node != "c" {
		t.Fatalf("b applies %+v, which the coordinator does not know", a)
	}
	w.pass(time.Second)
	if a := w.assignment(1); a.Node != "b" || a.Epoch != 5 {
		t.Errorf("the merged copy has %+v, not the witness's assignment", a)
	}
}

// A restarted agent has forgotten that it joined the session, but the coordinator has not.
func TestWitnessCopyIsNotAppliedAfterARestart(t *testing.T) {
	w := newWorld(t, 3, 4)
	w.disks[2] = &State{Pending: true, Copy: replica.Of(w.objects)}
	w.start(2)
	w.install(9, 1, 2)
	w.machines[2].WitnessRead(w.now, &State{Copy: w.copyWith(assignedTo(2, 5))}, "")
	if a := w.assignment(2); a.Node != "c" {
		t.Fatalf("b applies %+v, which the coordinator does not know", a)
	}
	w.install(10, 2)
	if a := w.assignment(2); a.Node != "b" || a.Epoch != 5 {
		t.Errorf("the next view has %+v, not the witness's assignment", a)
	}
}
