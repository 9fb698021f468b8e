package resourcegroup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

// The replay of a large failover is bound by the API server's writes. It needs only one for each group if the manager waits for
// the new owners' reports, and then writes each assignment together with its outcome.
const (
	// bulkGroups is the number of groups from which a replay is done that way.
	bulkGroups = 20
	// reportStall is how long the replay waits for reports when none arrives. Agents may pause for 3 s between two.
	reportStall = 4 * time.Second
)

// bulkReplay is the state of a large replay.
type bulkReplay struct {
	// release ends the precedence that keeps other controllers from describing the outdated assignments.
	release func()
	// online is the number of groups that the agents reported online at the last check, and progress when it last rose.
	online   int
	progress time.Time
	// token is the last page that was written, at wroteAt. Its acknowledgement takes a moment to reach the cache.
	token   string
	wroteAt time.Time
}

// lostOwner returns a test for node generations that are not in the last view.
func lostOwner(o *snapshot.Objects) func(model.Member) bool {
	view := o.LastView()
	return func(m model.Member) bool {
		generation, member := view.Generation(m.ID)
		return view != nil && (!member || generation != m.Generation)
	}
}

// awaitsOutcomes reports whether the replay of a large failover should wait for the new owners' reports, or for the next page.
func (r *Reconciler) awaitsOutcomes(o *snapshot.Objects, now time.Time) bool {
	stored, begun := r.replays.Load(o.Name)
	if !begun {
		if snapshot.GivenTo(o.Groups, lostOwner(o)) < bulkGroups {
			return false
		}
		stored = &bulkReplay{release: r.Precedence.Decide(), progress: now}
		r.replays.Store(o.Name, stored)
	}
	b := stored.(*bulkReplay)
	if _, token := o.JournalPage(); token == b.token && now.Sub(b.wroteAt) < reportStall {
		return true
	}
	online, missing := countOutcomes(o)
	if online > b.online {
		b.online, b.progress = online, now
	}
	return missing > 0 && now.Sub(b.progress) < reportStall
}

// endReplay is called when no journal is pending.
func (r *Reconciler) endReplay(cluster string) {
	if stored, begun := r.replays.LoadAndDelete(cluster); begun {
		stored.(*bulkReplay).release()
		r.lateResources.Store(cluster, true)
	}
}

// countOutcomes counts the groups that a member reports online, and the other groups that have lost their owner.
func countOutcomes(o *snapshot.Objects) (online, missing int) {
	lost, reported := lostOwner(o), map[string]bool{}
	for _, n := range o.Nodes {
		agent := n.Status.Agent
		if agent == nil || lost(model.Member{ID: model.NodeID(n.Status.ID), Generation: model.Generation(agent.Generation)}) {
			continue
		}
		for i := range agent.Groups {
			if g := &agent.Groups[i]; g.Online != nil {
				reported[g.UID] = true
			}
		}
	}
	others := slices.DeleteFunc(slices.Clone(o.Groups), func(g *v1alpha1.ResourceGroup) bool { return reported[g.Identity()] })
	return len(reported), snapshot.GivenTo(others, lost)
}

// addOutcomes changes, in a large replay, each failover that is a group's last entry of the page to the status that follows from
// it, if the group is online by now. Owners and epochs stay as the agents decided them. It returns the entries that it changed.
func (r *Reconciler) addOutcomes(o *snapshot.Objects, entries []replica.Entry) (completed []*replica.Entry) {
	if _, bulk := r.replays.Load(o.Name); !bulk {
		return nil
	}
	last := map[string]*replica.Entry{}
	for i := range entries {
		last[entries[i].UID] = &entries[i]
	}
	replayed := *o
	replayed.Groups = slices.Clone(o.Groups)
	var pending []int
	for i, g := range o.Groups {
		switch e := last[g.Identity()]; {
		case !beginsFailover(e) || e.Outdated(g.Status.Assignment):
		case e.Status.Assignment.Epoch > replica.EpochOf(g):
			after := *g
			after.Status = *e.StatusOver(&g.Status)
			replayed.Groups[i], pending = &after, append(pending, i)
		case showsOutcome(g, e.Status.Assignment): // an earlier attempt has written it
			e.Status, completed = &g.Status, append(completed, e)
		}
	}
	if len(pending) == 0 {
		return completed
	}
	applyReports(&replayed)
	round := decision.NewRound(&replayed, 0, r.Clock.Now())
	for _, i := range pending {
		g := replayed.Groups[i]
		if outcome := round.Status(g, i, settlement(round, g)); outcome.State == v1alpha1.GroupOnline {
			e := last[g.Identity()]
			e.Status, completed = outcome, append(completed, e)
		}
	}
	return completed
}

// beginsFailover reports whether an entry, which may be nil, assigns the group of a lost node.
func beginsFailover(e *replica.Entry) bool {
	if e == nil || e.Status == nil || !e.Decided || e.Status.State == v1alpha1.GroupOnline {
		return false
	}
	a, failover := e.Status.Assignment, e.Status.LastFailover
	return a != nil && a.Node != "" && failover != nil && failover.Epoch == a.Epoch && failover.Reason != string(model.ReasonResourceFailed)
}

func showsOutcome(g *v1alpha1.ResourceGroup, a *v1alpha1.Assignment) bool {
	return g.Status.State == v1alpha1.GroupOnline && g.Status.Owner == a.Node && replica.EpochOf(g) == a.Epoch
}

// settlement returns the round's decision about a group if it only drops previous owners that the new owner has proven stopped.
// That proof holds whatever the rest of the journal says. Every other decision has to wait for the end of the replay.
func settlement(round *decision.Round, g *v1alpha1.ResourceGroup) *policy.Decision {
	d, a := round.Decision(snapshot.Key(g)), g.Status.Assignment
	report := snapshot.AgentReport(round.Objects.Node(a.Node), g.Identity())
	if d == nil || d.Kind != policy.Settle || report == nil || report.ProvenEpoch != a.Epoch {
		return nil
	}
	return d
}

// summarize replaces the Events that announce completed failovers with one Event for each lost node and session.
func (r *Reconciler) summarize(ctx context.Context, o *snapshot.Objects, completed []*replica.Entry) error {
	recorded := map[*v1alpha1.Node]bool{}
	for _, e := range completed {
		failover := e.Status.LastFailover
		if failover == nil || o.Node(failover.From) == nil {
			continue
		}
		e.Events = slices.DeleteFunc(e.Events, func(event status.Event) bool { return event.Reason == failover.Reason })
		lost := o.Node(failover.From)
		if recorded[lost] {
			continue
		}
		recorded[lost] = true
		session := *e
		session.ID.Number = 0 // gives the Event the same name on every page
		note := fmt.Sprintf("the agents failed over the groups of %s; see status.lastFailover of each group", lost.Name)
		if err := r.recordPast(ctx, lost, &session, []status.Event{{Warning: true, Reason: "GroupsFailedOver", Action: "Failover", Note: note}}); err != nil {
			return err
		}
	}
	return nil
}

// pageWritten notes a page of a large replay as written.
func (r *Reconciler) pageWritten(cluster, token string) {
	if stored, bulk := r.replays.Load(cluster); bulk {
		b := stored.(*bulkReplay)
		b.token, b.wroteAt = token, r.Clock.Now()
	}
}
