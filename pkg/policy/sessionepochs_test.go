package policy

import (
	"testing"

	"github.com/quorate/quorate/pkg/model"
)

func TestManagerSkipsSessionEpochs(t *testing.T) {
	for _, c := range []struct {
		floor, want model.Epoch
		autonomous  bool
	}{
		{floor: 9, want: 9},
		{floor: 517, want: 517 + model.SessionEpochs},
		{floor: 517, want: 517, autonomous: true},
		{floor: model.MaxEpoch - 1, want: model.MaxEpoch - 1},
	} {
		p := &planner{s: &model.Snapshot{Autonomous: c.autonomous}}
		g := &model.Group{Assignment: model.Assignment{Epoch: 4}, Reports: []model.OwnerReport{{Floor: c.floor}}}
		if got := p.lastEpoch(g); got != c.want {
			t.Errorf("floor %d, autonomous %t: the next epoch follows %d, want %d", c.floor, c.autonomous, got, c.want)
		}
	}
}
