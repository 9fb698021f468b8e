package policy

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

const (
	// revisitDelay is how long a group stays away from a node that it left for a missing precondition. It doubles with each
	// futile visit, up to maxRevisitDelay. Without the API server it keeps doubling, because moves use the journal's few epochs.
	revisitDelay        = 15 * time.Second
	maxRevisitDelay     = 30 * time.Second
	maxRevisitDoublings = 16
)

// handleUnmet moves a group whose owner lacks a precondition to a node that has it. If there is none, the group stays, and
// the owner's agent keeps retrying. Neither counts toward the failover threshold.
func (p *planner) handleUnmet(g *groupState, r *model.OwnerReport) {
	owner := &p.nodes[g.owner]
	if what := hasAgain(g.Group, owner.Node, owner.Node, r); what != "" && g.RetryPeriod > 0 {
		p.retryNow(g, what+" "+owner.Name)
		return
	}
	n := p.findMet(g, r)
	// An owner that cannot be told would never release the group, and its report may be stale.
	if n == nil || !owner.Connected {
		next := "it starts as soon as the cause is fixed"
		if g.RetryPeriod <= 0 {
			next = "it is not retried there"
		}
		p.stays(g, model.Reason(r.Unmet), "the group cannot run on "+owner.Name+p.missingOn(g, owner, r)+" and no other node is eligible; "+next)
		return
	}
	a, ok := p.withdrawal(g, n, model.ReasonResourceFailed)
	if !ok {
		return
	}
	p.decide(g, Decision{
		Kind: Withdraw, Reason: a.Reason, Assignment: a, From: owner.Name, Unplanned: true, Placed: p.displaced(g), FailedSince: p.clearFailed(g),
		Failure: &model.Failure{
			Kind: model.FailureResource, Node: owner.Name, Resource: r.FailoverWanted, Time: p.now,
			Unmet: r.Unmet, Attempts: lastUnmet(g, owner).Attempts + 1,
		},
		Note: fmt.Sprintf("resource %s failed on %s (%s); failing over to %s", r.FailoverWanted, owner.Name, r.Unmet, n.Name),
	})
}

// missingOn names, in parentheses, the images, disks or network that the node lacks. It is empty if none is known.
func (p *planner) missingOn(g *groupState, n *nodeState, r *model.OwnerReport) string {
	what := ""
	switch {
	case r.Unmet == model.PreconditionImage:
		what = missingImages(p, g, n)
	case r.Unmet == model.PreconditionStorage:
		what = hiddenDisks(p, g, n)
	case r.Unmet == model.PreconditionPromotable && notPromotable(p, g, n):
		return " (" + whyUnfit(p, g, n) + ")"
	case r.FailedNetwork != "":
		what = "network " + r.FailedNetwork
	}
	if what == "" {
		return ""
	}
	return " (it lacks " + what + ")"
}

// findMet returns the best node that is expected to have the precondition, or nil.
func (p *planner) findMet(g *groupState, r *model.OwnerReport) *nodeState {
	_, found := p.find(g, search{occasion: resourceFailed, from: g.owner, exclude: g.owner, reason: model.Reason(r.Unmet)})
	var met []uint16
	for _, i := range found.eligible {
		n := &p.nodes[i]
		why := lacks(g, n, r)
		if why == "" && !p.mayRevisit(g, n, r) {
			why = "was already tried"
		}
		if why == "" {
			met = append(met, i)
			continue
		}
		found.others = append(found.others, Candidate{Node: n.Name, ID: n.ID, Reasons: []model.Reason{model.Reason(r.Unmet)}, Message: n.Name + " " + why})
	}
	found.eligible = met
	p.noteCandidates(g.Key, found)
	if len(met) == 0 {
		return nil
	}
	return &p.nodes[met[0]]
}

// lacks says why the node is no better than the owner, or "". The filters already cover hidden disks and missing images.
func lacks(g *groupState, n *nodeState, r *model.OwnerReport) string {
	// The node may hear nobody only because the owner has lost its address.
	betterConnected := g.CutOff[g.Assignment.Node] == r.FailedNetwork && g.CutOff[n.Name] == ""
	switch {
	case r.Unmet == model.PreconditionAddressInUse:
		return "would find the address in use too"
	case slices.Contains(n.Isolated, r.FailedNetwork) && !betterConnected:
		return "has lost network " + r.FailedNetwork + " too"
	case r.Unmet == model.PreconditionMountBusy && slices.ContainsFunc(g.Disks, func(d string) bool { return slices.Contains(n.BusyDisks, d) }):
		return "has processes that hold a disk of the group"
	case occupiedDisk(g, n) != "":
		return "has files in the mount point of a disk of the group"
	}
	return ""
}

// mayRevisit reports whether the group may go to a node that it may have left for a missing precondition before.
func (p *planner) mayRevisit(g *groupState, n *nodeState, r *model.OwnerReport) bool {
	last := lastUnmet(g, n)
	if last.Attempts == 0 || p.newFault(g, r) || p.fitterThanOwner(g, r, last.Attempts) {
		return true
	}
	// The node's clock dates its facts. One that runs ahead must not make an old fact look new after every visit.
	regained := func(since time.Time) bool {
		p.lookAgain(since)
		return since.After(last.Time) && !since.After(p.now)
	}
	switch {
	case g.RetryPeriod <= 0:
		return false
	case regained(n.Reached[r.FailedNetwork]), regained(n.JoinedAt),
		slices.ContainsFunc(g.Images, func(image string) bool { return regained(n.GotImages[image]) }):
		return true
	}
	delay := revisitDelay << min(last.Attempts-1, maxRevisitDoublings)
	if !p.s.Autonomous {
		delay = min(delay, maxRevisitDelay)
	}
	if g.ApplicationOnline {
		delay = max(delay, g.RetryPeriod) // a guess is rarely worth stopping an application for
	}
	due := last.Time.Add(delay)
	p.lookAgain(due)
	return !due.After(p.now)
}

// newFault reports whether the owner has had the group for a while and fails it for the first time. Earlier failures on
// other nodes say little about such a fault. It holds once for each node until the group stays online, so it cannot cause a loop.
func (p *planner) newFault(g *groupState, r *model.OwnerReport) bool {
	return lastUnmet(g, &p.nodes[g.owner]).Attempts == 0 && r.FailedAt.Sub(g.Assignment.Time) >= revisitDelay
}

// lastUnmet returns the latest failure for a missing precondition on the node, or the zero value.
func lastUnmet(g *groupState, n *nodeState) model.Failure {
	for _, f := range slices.Backward(g.Failures) {
		if f.Unmet != "" && f.Node == n.Name {
			return f
		}
	}
	return model.Failure{}
}
