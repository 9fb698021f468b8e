package state

import (
	"testing"

	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
)

func TestRequiredFencingOutlastsAnEditWhileTheNodeIsDown(t *testing.T) {
	before := &Settings{Nodes: []NodeSettings{{ID: 1, OnlyPower: true}, {ID: 2, OnlyPower: true}, {ID: 3}}}
	edited := &Settings{Nodes: []NodeSettings{{ID: 1}, {ID: 2}, {ID: 3}}}
	now := &Snapshot{}
	now.View = &membership.View{Members: []model.Member{{ID: 1}}}
	KeepFencing(edited, before, now)
	for _, n := range edited.Nodes {
		if want := n.ID == 2; n.OnlyPower != want {
			t.Errorf("node %d: OnlyPower is %t", n.ID, n.OnlyPower)
		}
	}
}
