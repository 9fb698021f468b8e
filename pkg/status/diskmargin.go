package status

import (
	"math"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// failuresLeftByDisks bounds failuresLeft while members cannot write their state directories.
//
// A new vote record needs every member's disk (R5), so the votes no longer follow the view. And such a member's own vote is not
// dependable: it lasts only as long as its reserve of view numbers (R12), and does not return after a reboot.
func failuresLeftByDisks(o *snapshot.Objects, view *model.View) int32 {
	unwritable := map[model.NodeID]bool{}
	for _, n := range o.Nodes {
		if id := model.NodeID(n.Status.ID); view.Has(id) && snapshot.HasProblem(n.Status.Agent, v1alpha1.ProblemStateNotWritable) {
			unwritable[id] = true
		}
	}
	votes := CountVotes(o)
	switch {
	case len(unwritable) == 0 || votes.record == nil:
		return math.MaxInt32
	case votes.record.WitnessOnly:
		return int32(max(0, len(view.Members)-len(unwritable)-1))
	case mayAwaitRecord(o, view, votes):
		return 0
	}
	dependable := func(id model.NodeID) bool { return view.Has(id) && !unwritable[id] }
	return int32(max(0, votes.record.FailuresLeft(dependable, votes.WitnessHeld)))
}

// mayAwaitRecord reports whether the votes may be changing. Quorum then also needs a majority under the tentative
// record, which no status shows. A record has the number of its view, so none is newer than one of the present view.
func mayAwaitRecord(o *snapshot.Objects, view *model.View, votes Votes) bool {
	changesVote := func(n *v1alpha1.Node) bool {
		return snapshot.MayVote(n) != votes.record.HasVoter(model.NodeID(n.Status.ID))
	}
	return view.ID.Number > votes.record.Number && (dynamicVotes(o) || slices.ContainsFunc(o.Nodes, changesVote))
}
