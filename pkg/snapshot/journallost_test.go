package snapshot

import (
	"testing"

	"github.com/quorate/quorate/pkg/model"
)

func TestSkipLostEpochs(t *testing.T) {
	const assigned, assignedIn, sessionEpochs = 3, 10, 128
	floorIn := func(view uint64) model.Epoch {
		s := &model.Snapshot{View: &model.View{ID: model.ViewID{Number: view}}, Groups: []model.Group{
			{Assignment: model.Assignment{Epoch: assigned, View: model.ViewID{Number: assignedIn}}},
		}}
		skipLostEpochs(s, nil)
		return s.Groups[0].EpochFloor
	}
	if got := floorIn(assignedIn + 3); got < assigned+2*EpochsPerView+sessionEpochs || got+sessionEpochs > assigned+3*EpochsPerView {
		t.Errorf("floor %d is not between the sessions of the last view and of this one", got)
	}
	if same, late := floorIn(assignedIn), floorIn(1<<40); same != 0 || late != 0 {
		t.Errorf("floor %d in the assignment's view, %d in a view that would exhaust the epochs", same, late)
	}
}
