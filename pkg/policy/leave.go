package policy

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// leave looks after a group whose living owner is not where it should stay, or that was given up.
func (p *planner) leave(g *groupState) {
	switch {
	case g.Invalid != "" && !p.forced(g):
		p.hold(g)
	case p.mustLeave(g) != "" && p.drain(g):
	case g.Move != nil:
		p.move(g)
	default:
		p.handleFailure(g)
	}
}

// handleFailure decides about a group that has failed on a living owner, or has recovered there.
func (p *planner) handleFailure(g *groupState) {
	r := p.failureOf(g)
	switch {
	case retryRequested(g) && g.State == model.GroupFailed:
		p.retryNow(g, "an operator requested a retry")
	case r != nil && r.Unmet != "" && g.Priority != 0:
		p.handleUnmet(g, r)
	case !g.FailedSince.IsZero() && r == nil && p.well(g):
		p.decide(g, Decision{
			Kind: Recover, Reason: model.ReasonRecovered, FailedSince: new(time.Time{}), Note: "the group is online again",
			ResetFailures: !g.BacksOff, ResetWhenStable: g.BacksOff,
		})
	case !g.FailedSince.IsZero():
		p.retry(g, g.FailedSince, model.ReasonThresholdExceeded, "the group has failed over too often")
	case r != nil:
		p.failed(g, r)
	default:
		p.settleLater(g)
	}
}

// hasFailed reports whether handleFailure has anything to consider.
func (p *planner) hasFailed(g *groupState) bool {
	return !g.FailedSince.IsZero() || p.failureOf(g) != nil || retryRequested(g) && g.State == model.GroupFailed
}

// retryRequested reports whether an operator has asked for a retry since the group's last assignment.
func retryRequested(g *groupState) bool {
	return g.RetryEpoch != 0 && g.RetryEpoch == g.Assignment.Epoch
}

// hold keeps a group whose spec is not usable where it runs: taken offline, it could not be started again.
func (p *planner) hold(g *groupState) {
	p.note(g.Key, model.ReasonInvalid, g.Invalid)
	if g.Move == nil {
		p.settleLater(g)
		return
	}
	p.decide(g, Decision{Kind: FinishMove, Reason: model.ReasonMoveRefused, Move: refuse(g, g.Invalid), Note: "the move was refused: " + g.Invalid})
}

func (p *planner) settleLater(g *groupState) {
	if len(g.Assignment.Unproven) > 0 {
		p.todo[stepSettle] = append(p.todo[stepSettle], g.index)
	}
}

// failedReport returns the owner's wish for a failover if it speaks of the present assignment, or nil.
func (p *planner) failedReport(g *groupState) *model.OwnerReport {
	for i := range g.Reports {
		r := &g.Reports[i]
		if r.FailoverWanted != "" && r.FailoverEpoch == g.Assignment.Epoch && r.ID == g.Assignment.ID &&
			r.Generation == g.Assignment.Generation {
			return r
		}
	}
	return nil
}

// failures counts the resource failures within the group's rolling period that took the group from a node; from "" means any.
func (p *planner) failures(g *groupState, node string) int {
	count := 0
	for i := range g.Failures {
		f := &g.Failures[i]
		if f.Kind == model.FailureResource && f.Unmet == "" && p.recent(g, f) && (node == "" || f.Node == node) {
			count++
		}
	}
	return count
}

func (p *planner) recent(g *groupState, f *model.Failure) bool {
	return f.Time.After(p.now.Add(-g.FailoverPeriod)) && !outdated(g, f)
}

// outdated reports whether the group's resources have been edited since the failure.
func outdated(g *groupState, f *model.Failure) bool {
	return f.SpecHash != "" && f.SpecHash != g.SpecHash
}

// failed answers a resource that failed past its restarts: failover while the threshold allows, else Failed until the retry.
func (p *planner) failed(g *groupState, r *model.OwnerReport) {
	switch {
	case g.Priority == 0:
		p.stays(g, model.ReasonPriorityZero, "resource "+r.FailoverWanted+" failed, and a group of priority 0 is not started automatically")
	case p.failures(g, "") >= g.FailoverThreshold:
		p.giveUp(g, r)
	default:
		p.failOver(g, r)
	}
}

func (p *planner) stays(g *groupState, reason model.Reason, message string) {
	p.note(g.Key, reason, message)
	p.settleLater(g)
}

func (p *planner) giveUp(g *groupState, r *model.OwnerReport) {
	message := fmt.Sprintf("resource %s failed, and the group has used up its failovers (%d within %s)",
		r.FailoverWanted, p.failures(g, ""), g.FailoverPeriod)
	p.note(g.Key, model.ReasonThresholdExceeded, message)
	p.decide(g, Decision{Kind: GiveUp, Reason: model.ReasonThresholdExceeded, FailedSince: new(p.now), Unplanned: true, Note: message})
}

func (p *planner) failOver(g *groupState, r *model.OwnerReport) {
	n, candidates := p.find(g, search{occasion: resourceFailed, from: g.owner, exclude: g.owner, reason: model.ReasonResourceFailed})
	p.noteCandidates(g.Key, candidates)
	if n == nil {
		n = p.despiteQuarantine(g, g.owner)
	}
	if n == nil {
		since := r.FailedAt
		if since.IsZero() {
			since = g.Assignment.Time
		}
		reason, message := nobody(candidates)
		p.retry(g, since, reason, "resource "+r.FailoverWanted+" failed; "+message)
		return
	}
	a, ok := p.withdrawal(g, n, model.ReasonResourceFailed)
	if !ok {
		return
	}
	p.decide(g, Decision{
		Kind: Withdraw, Reason: a.Reason, Assignment: a, From: g.Assignment.Node, Unplanned: true, Placed: p.displaced(g),
		Failure: &model.Failure{Kind: model.FailureResource, Node: g.Assignment.Node, Resource: r.FailoverWanted, Time: p.now, SpecHash: g.SpecHash},
		Note:    fmt.Sprintf("resource %s failed on %s; failing over to %s", r.FailoverWanted, g.Assignment.Node, n.Name),
	})
}

// retry begins the cycle again where the group is, RetryPeriod after it came to a stop, or as soon as that is there again for want of
// which it did: a new epoch on the same node, on which the agent starts what failed. After the failover threshold was reached the count
// begins again too (A16).
func (p *planner) retry(g *groupState, since time.Time, reason model.Reason, message string) {
	due := since.Add(g.RetryPeriod)
	if g.RetryPeriod <= 0 {
		p.stays(g, reason, message+"; it is not retried")
		return
	}
	why := fmt.Sprintf("%s have passed since the failure", g.RetryPeriod)
	if due.After(p.now) {
		why = p.causeGone(g)
	}
	if why == "" {
		p.lookAgain(due)
		p.stays(g, reason, message+nextRetry(g))
		return
	}
	p.retryNow(g, why)
}

// nextRetry ends a sentence about a failure with when the resource is retried.
func nextRetry(g *groupState) string {
	if g.BacksOff {
		return "; its node retries it at least once a minute"
	}
	return "; it is retried " + g.RetryPeriod.String() + " after the failure"
}

// retryNow gives the owner a new epoch, on which its agent starts the failed resources.
func (p *planner) retryNow(g *groupState, why string) {
	owner := &p.nodes[g.owner]
	a, ok := p.assignment(g, owner, model.ReasonRetry)
	if !ok {
		return
	}
	p.decide(g, Decision{
		Kind: Assign, Reason: a.Reason, Assignment: a, From: owner.Name, Unplanned: true, ResetFailures: !g.FailedSince.IsZero(),
		FailedSince: p.clearFailed(g), Note: why + ": retrying the group",
	})
}

// drain takes the group from a living owner that may not keep it. It says whether there was anything to decide: as long as no
// other node may take the group it stays, since stopping it would help nobody.
func (p *planner) drain(g *groupState) bool {
	owner := &p.nodes[g.owner]
	reason := p.mustLeave(g)
	n, candidates := p.findPlanned(g, search{occasion: drained, from: g.owner, exclude: -1})
	p.noteCandidates(g.Key, candidates)
	if p.forced(g) && owner.Connected && (n == nil || g.Invalid != "") {
		p.evict(g, owner, candidates)
		return true
	}
	if n == nil {
		p.noteCannotLeave(g, reason, candidates)
		return false
	}
	if !owner.Connected {
		p.note(g.Key, model.ReasonAgentDisconnected, "the group must leave "+owner.Name+", but the agent there cannot reach the API server")
		return false
	}
	target := p.drainTarget(g, n, candidates)
	if target == nil {
		return false
	}
	a, ok := p.plannedWithdrawal(g, target, reason)
	if !ok {
		return false
	}
	d := Decision{
		Kind: Withdraw, Reason: reason, Assignment: a, From: owner.Name, Placed: p.displaced(g), FailedSince: p.clearFailed(g),
		Note: fmt.Sprintf("%s is no longer eligible for the group (%s); moving it to %s", owner.Name, reason, target.Name),
	}
	if reason == model.ReasonAffinity {
		d.Note = "the group follows its required affinity to " + target.Name + ": " + absentLeaders(p, g, owner)
	}
	if g.Move != nil {
		p.answerMove(g, target, &d)
	}
	p.decide(g, d)
	return true
}

// drainTarget returns the node to which a drain takes the group, or nil if the drain has to wait. An operator's
// request never waits.
func (p *planner) drainTarget(g *groupState, first *nodeState, found Candidates) *nodeState {
	if g.Move == nil {
		return p.nextTarget(g, first, found)
	}
	if t, _ := p.moveTarget(g, first); t != nil && t.index != g.owner {
		return t
	}
	return first
}

// answerMove adds the outcome of a requested move to the decision that drains the group to target.
func (p *planner) answerMove(g *groupState, target *nodeState, d *Decision) {
	switch g.Move.Target {
	case best, target.Name:
		d.Move = &MoveOutcome{Target: target.Name, Token: g.Move.Token, Outcome: MoveAccepted}
		d.Placed = &Placed{ByOperator: true, At: p.now}
		d.Assignment.Reason, d.Reason = model.ReasonMove, model.ReasonMove
	case d.From:
		d.Move = refuse(g, d.Note)
	}
}

// forced says that the group's node is drained by force: what no other node may take goes offline (A44).
func (p *planner) forced(g *groupState) bool { return forcedFrom(g, &p.nodes[g.owner]) }

func forcedFrom(g *groupState, n *nodeState) bool {
	if g.ControlPlane && !n.ShuttingDown {
		return false
	}
	return n.Availability == model.Drained && n.ForceDrain
}

// evict takes a group offline whose node is drained by force. It is placed again as soon as some node may take it.
func (p *planner) evict(g *groupState, owner *nodeState, candidates Candidates) {
	a, ok := p.withdrawal(g, nil, model.ReasonDrain)
	if !ok {
		return
	}
	why := g.Invalid
	if why == "" {
		_, why = nobody(candidates)
	}
	cause := "is being force-drained"
	if owner.ShuttingDown {
		cause = shuttingDown
	}
	p.decide(g, Decision{
		Kind: Withdraw, Reason: a.Reason, Assignment: a, From: owner.Name, Placed: p.displaced(g), FailedSince: p.clearFailed(g),
		Note: fmt.Sprintf("%s %s, and the group is taken offline: %s", owner.Name, cause, why),
	})
}

// best is the target of a move that leaves the choice to Quorate.
const best = "best"

// move carries out the first step of an operator's move, once.
func (p *planner) move(g *groupState) {
	s := search{occasion: moveToBest, from: g.owner, exclude: -1}
	first, candidates := p.findPlanned(g, s)
	p.noteCandidates(g.Key, candidates)
	owner := &p.nodes[g.owner]
	target, why := p.moveTarget(g, first)
	outcome := &MoveOutcome{Target: g.Move.Target, Token: g.Move.Token, Outcome: MoveRefused, Message: why}
	switch {
	case target == nil:
		p.decide(g, Decision{Kind: FinishMove, Reason: model.ReasonMoveRefused, Move: outcome, Note: "the move was refused: " + why})
	case target.index == g.owner:
		outcome.Target, outcome.Outcome, outcome.Message = target.Name, MoveDone, "the group is already there"
		p.decide(g, Decision{
			Kind: FinishMove, Reason: model.ReasonMove, Move: outcome, Placed: &Placed{ByOperator: true, At: p.now},
			Note: "the group is on " + target.Name + " already",
		})
	case !owner.Connected:
		p.stays(g, model.ReasonAgentDisconnected, "the move is waiting: the agent of "+owner.Name+" cannot reach the API server")
	default:
		a, ok := p.plannedWithdrawal(g, target, model.ReasonMove)
		if !ok {
			return
		}
		outcome.Target, outcome.Outcome, outcome.Message = target.Name, MoveAccepted, p.leftBehind(g, target)
		p.decide(g, Decision{
			Kind: Withdraw, Reason: a.Reason, Assignment: a, From: owner.Name, Move: outcome, Placed: &Placed{ByOperator: true, At: p.now},
			FailedSince: p.clearFailed(g), Note: "an operator requested a move to " + target.Name,
		})
	}
}

// moveTarget resolves a move's target. first is the best node by rank, or nil. It returns nil and a sentence when the target may
// not have the group.
func (p *planner) moveTarget(g *groupState, first *nodeState) (*nodeState, string) {
	if g.Move.Target == best {
		if first == nil {
			return nil, "no node is eligible for the group"
		}
		return first, ""
	}
	i, ok := p.byName[g.Move.Target]
	if !ok {
		return nil, "there is no node " + g.Move.Target + " in the cluster"
	}
	if i == g.owner && p.ownerLives(g) {
		return &p.nodes[i], ""
	}
	if reasons, message := p.refusals(g, &p.nodes[i]); len(reasons) > 0 {
		return nil, message
	}
	if _, why := blockedByHolder(g, &p.nodes[i]); why != "" {
		return nil, why
	}
	return &p.nodes[i], ""
}
