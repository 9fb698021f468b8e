package policy

import (
	"slices"

	"github.com/quorate/quorate/pkg/model"
)

// plannedWithdrawal begins a planned move. If the target needs nothing but the owner's release, it reserves the next epoch for the
// target, and the two hosts complete the move without another decision (O49).
func (p *planner) plannedWithdrawal(g *groupState, target *nodeState, reason model.Reason) (model.Assignment, bool) {
	if p.awaitsMigration(g, target, reason) {
		return model.Assignment{}, false
	}
	if why := p.migrationObstacle(g); why != "" {
		p.note(g.Key, model.ReasonWaitingForMigration, "the group cannot move live yet: "+why)
		return model.Assignment{}, false
	}
	a, ok := p.withdrawal(g, target, reason)
	if !ok || !p.s.Cluster.HandOver || !enforced(RuleHandOver) {
		return a, ok
	}
	if !enforced(RuleLostOwner) {
		a.Unproven = slices.DeleteFunc(a.Unproven, func(o model.Owner) bool { return !p.alive(o) })
	}
	onlyOwner := len(a.Unproven) == 1 && a.Unproven[0].ID == g.Assignment.ID
	// Nothing would move a group of priority 0 on from a successor that turns out to be unfit. A live migration tests the
	// successor first.
	mayStart := (g.Priority != 0 || g.MovesLive) && g.Invalid == "" && g.Namesake == "" && p.providersStay(g)
	if onlyOwner && mayStart && a.Epoch < model.MaxEpoch-1 {
		a.Unproven = append(a.Unproven, model.Owner{Node: target.Name, ID: target.ID, Generation: target.life, Epoch: a.Epoch + 1})
		p.countMigration(g, target)
	}
	return a, true
}

// providersStay reports whether all groups that this one depends on serve, and none of them may be about to move.
func (p *planner) providersStay(g *groupState) bool {
	return p.missingProvider(g) == "" && !slices.ContainsFunc(g.DependsOn, func(key model.GroupKey) bool {
		provider := &p.groups[p.byKey[key]]
		return provider.decided || provider.step != stepNone
	})
}

// handingOver reports whether the group's withdrawal names a successor.
func handingOver(g *model.Group) bool { return g.Assignment.Successor() != nil }

// continueHandOver records, awaits or cancels a hand-over. No other placement may replace one, because the successor can start at
// any moment.
func (p *planner) continueHandOver(g *groupState) {
	former, next := &g.Assignment.Unproven[0], *g.Assignment.Successor()
	target, exists := p.byID[next.ID]
	switch {
	case p.awaitsMigrationEnd(g):
		p.note(g.Key, model.ReasonWaitingForMigration, "migrating from "+former.Node+" to "+next.Node)
	case !p.alive(next) && enforced(RuleStay):
		p.loseSuccessor(g, former, next.Node)
	case !exists || !p.alive(next) || p.proven(g.Group, next):
		p.cancelHandOver(g, next.Node+" has left the view or given the group up")
	case p.proven(g.Group, *former):
		p.endHandOver(g, &p.nodes[target])
	case p.awaitsOwner(g, !p.nodes[target].Connected):
		p.note(g.Key, model.ReasonWaitingForStop, p.stoppingText(g, former))
	case g.Move != nil:
		p.cancelHandOver(g, "an operator requested another move")
	case !p.successorMayStart(g):
		p.cancelHandOver(g, next.Node+" can no longer start the group")
	case p.alive(*former):
		p.note(g.Key, model.ReasonWaitingForStop, p.stoppingText(g, former))
	default:
		p.confirmHandOver(g, &p.nodes[target])
	}
}

// endHandOver decides about a group that its owner has released.
func (p *planner) endHandOver(g *groupState, successor *nodeState) {
	if p.strandsGroup(g, successor) {
		p.cancelHandOver(g, successor.Name+" can no longer run the group")
		return
	}
	p.confirmHandOver(g, successor)
}

func (p *planner) successorMayStart(g *groupState) bool {
	return g.Invalid == "" && p.missingProvider(g) == "" && (p.target(g) != nil || p.finishesAnyway(g))
}

// loseSuccessor ends a hand-over whose successor has left the view. An owner that still serves keeps the group.
func (p *planner) loseSuccessor(g *groupState, former *model.Owner, successor string) {
	switch {
	case p.mayStay(g, *former):
		p.undoHandOver(g, &p.nodes[p.byID[former.ID]])
	case p.awaitsOwner(g, false):
		why := successor + " has left the view; waiting for " + former.Node + " to end the hand-over"
		p.note(g.Key, model.ReasonWaitingForStop, why)
	default:
		p.cancelHandOver(g, successor+" has left the view or given the group up")
	}
}

// awaitsOwner reports whether a cancellation must wait until the owner has released the group or declined. It would stop
// the group, and then need an answer from a successor that may not be listening.
func (p *planner) awaitsOwner(g *groupState, successorCutOff bool) bool {
	former := g.Assignment.Unproven[0]
	i, exists := p.byID[former.ID]
	mayDecline := exists && p.alive(former) && p.nodes[i].Connected
	stopping := slices.ContainsFunc(g.Reports, func(r model.OwnerReport) bool {
		return r.ID == former.ID && r.Floor >= g.Assignment.Epoch
	})
	return mayDecline && (!stopping || successorCutOff)
}

// declined reports whether a report shows that the owner has declined the hand-over (O49).
func declined(g *model.Group, r *model.OwnerReport) bool {
	if !handingOver(g) || r.Running != g.Assignment.Epoch {
		return false
	}
	former := g.Assignment.Unproven[0]
	return r.ID == former.ID && r.Generation == former.Generation
}

// keepWithOwner ends a declined hand-over. The successor needs no proof, because it never gets the release.
func (p *planner) keepWithOwner(g *groupState, owner *nodeState) {
	a, ok := p.assignment(g, owner, g.Assignment.Reason)
	if !ok {
		return
	}
	next := *g.Assignment.Successor()
	a.Unproven = orNone(slices.DeleteFunc(a.Unproven, func(o model.Owner) bool { return o == next && p.alive(o) }))
	why := next.Node + " did not get ready, so the group stays on " + owner.Name + "; check the agent on " + next.Node
	recorded := owner.Name
	switch {
	case a.Reason == model.ReasonNodeCannotRecord:
		why = owner.Name + " runs the group and has declined the hand-over, so the group stays there"
	case g.MovesLive:
		a.Reason = model.ReasonMigrationFailed
		why = migrationFailure(g, owner.ID) + "; the group stays on " + owner.Name
	default:
		recorded = next.Node // so that the next attempt avoids that node
	}
	d := Decision{Kind: Assign, Reason: a.Reason, Assignment: a, From: owner.Name, Note: why}
	if g.Move == nil { // an outcome would also use up a newer request
		d.Move = &MoveOutcome{Target: recorded, Outcome: MoveDiverted, Message: why}
	}
	p.decide(g, d)
}

// confirmHandOver assigns the group to the successor, which may already run it.
func (p *planner) confirmHandOver(g *groupState, target *nodeState) {
	s, d := p.searchFor(g)
	_, candidates := p.find(g, s)
	p.noteCandidates(g.Key, candidates)
	a, ok := p.assignment(g, target, d.Reason)
	if !ok {
		return
	}
	// The reserved epoch stands for a start that needs no proof. Any other start gets an epoch of its own.
	reserved := g.Assignment.LastEpoch()
	asReserved := len(a.Unproven) == 0 && a.View == g.Assignment.View && knownEpoch(g.Group) == reserved
	if asReserved {
		a.Epoch = reserved
	}
	if d.Reason == model.ReasonMove {
		d.Move = &MoveOutcome{Target: target.Name, Outcome: MoveDone}
	}
	d.Kind, d.Assignment, d.Note = Assign, a, p.whyNode(g, target, s)
	p.noteRestart(g, &d)
	p.decide(g, d)
}

// mayStay reports whether the owner may keep a group that it has not released yet.
func (p *planner) mayStay(g *groupState, owner model.Owner) bool {
	i, exists := p.byID[owner.ID]
	optional := g.Assignment.Reason == model.ReasonMove || g.Assignment.Reason == model.ReasonFailback
	living := slices.DeleteFunc(p.ownersBefore(g.Group), func(o model.Owner) bool { return !p.alive(o) })
	onlyOwner := len(living) == 1 && living[0].ID == owner.ID
	mayRun := g.Move == nil && g.Invalid == "" && p.missingProvider(g) == ""
	return exists && optional && onlyOwner && mayRun && p.mayReturn(g, &p.nodes[i])
}

// undoHandOver gives the group back to its owner, where it keeps running (O9). The lost successor stays unproven, because the owner's
// release may have reached it.
func (p *planner) undoHandOver(g *groupState, owner *nodeState) {
	a, ok := p.assignment(g, owner, g.Assignment.Reason)
	if !ok {
		return
	}
	if !enforced(RuleSuccessor) {
		a.Unproven = nil
	}
	why := g.Assignment.Target + " has left the view, so the group stays on " + owner.Name
	d := Decision{Kind: Assign, Reason: a.Reason, Assignment: a, From: owner.Name, Note: why}
	d.Move = &MoveOutcome{Target: owner.Name, Outcome: MoveDiverted, Message: why}
	p.decide(g, d)
}

// cancelHandOver withdraws the group from both hosts. The ordinary second step of a move follows.
func (p *planner) cancelHandOver(g *groupState, why string) {
	a, ok := p.withdrawal(g, nil, g.Assignment.Reason)
	if !ok {
		return
	}
	a.Target = g.Assignment.Target
	if former := g.Assignment.Unproven[0]; p.remembersOrigin(g) && p.proven(g.Group, former) {
		a.Unproven = slices.Insert(a.Unproven, 0, former)
	}
	a.Unproven = slices.DeleteFunc(a.Unproven, func(o model.Owner) bool {
		return o.Node == a.Target && !enforced(RuleSuccessor) || o.Node != a.Target && !enforced(RuleFormerOwner)
	})
	g.next = p.destination(g)
	p.decide(g, Decision{Kind: Withdraw, Reason: a.Reason, Assignment: a, From: p.lastOwner(g), Note: "the hand-over was cancelled: " + why})
}

// startedBySuccessor reports whether the report shows the start that the hand-over allows.
func startedBySuccessor(g *model.Group, r *model.OwnerReport) bool {
	next := g.Assignment.Successor()
	return next != nil && next.ID == r.ID && next.Generation == r.Generation && next.Epoch == r.Running
}

// erasedReservation returns the highest epoch that a hand-over may have reserved before a restore erased it, or 0. Agents report only
// the withdrawal's own epoch.
func (p *planner) erasedReservation(g *model.Group) (reserved model.Epoch) {
	if !p.s.Cluster.HandOver {
		return 0
	}
	for i := range g.Reports {
		r := &g.Reports[i]
		if seen := max(r.Released, r.Floor); seen > max(g.Assignment.LastEpoch(), r.Running) {
			reserved = max(reserved, seen+1)
		}
	}
	return reserved
}
