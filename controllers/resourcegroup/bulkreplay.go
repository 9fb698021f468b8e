package resourcegroup

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/chronicle"
	"github.com/quorate/quorate/pkg/decision"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/status"
)

// The replay of a large failover is bound by the API server's writes. It needs only two for each group if the new owners
// write their resources' statuses first, and the manager then writes each assignment together with its outcome.
const (
	// bulkGroups is the number of groups from which a replay is done that way.
	bulkGroups = 20
	// resourceStall is how long the replay waits for resource statuses when none arrives.
	resourceStall = 2 * time.Second
)

// bulkReplay is the state of a large replay.
type bulkReplay struct {
	// release ends the precedence that keeps other controllers from describing the outdated assignments.
	release func()
	// missing is the number of resource statuses that were awaited at the last check, and progress when it last changed.
	missing           int
	checked, progress time.Time
	// token is the last page that was written, at wroteAt. Its acknowledgement takes a moment to reach the cache.
	token   string
	wroteAt time.Time
}

// awaitsResources reports whether the replay of a large failover should wait for the statuses of its resources, or for the
// next page.
func (r *Reconciler) awaitsResources(o *snapshot.Objects, now time.Time) bool {
	stored, begun := r.replays.Load(o.Name)
	if !begun {
		if view := o.LastView(); view == nil || snapshot.GivenTo(o.Groups, func(m model.Member) bool {
			generation, member := view.Generation(m.ID)
			return !member || generation != m.Generation
		}) < bulkGroups {
			return false
		}
		stored = &bulkReplay{release: r.Precedence.Decide()}
		r.replays.Store(o.Name, stored)
	}
	b := stored.(*bulkReplay)
	if _, token := o.JournalPage(); token == b.token && now.Sub(b.wroteAt) < resourceStall {
		return true
	}
	if now.Sub(b.checked) >= awaitedAgain {
		b.checked = now
		if missing := missingStatuses(o); missing != b.missing {
			b.missing, b.progress = missing, now
		}
	}
	return b.missing > 0 && now.Sub(b.progress) < resourceStall
}

// endReplay is called when no journal is pending.
func (r *Reconciler) endReplay(cluster string) {
	if stored, begun := r.replays.LoadAndDelete(cluster); begun {
		stored.(*bulkReplay).release()
	}
}

// missingStatuses counts the resources whose group an agent reports online at an epoch that their status does not show yet.
func missingStatuses(o *snapshot.Objects) int {
	online := map[model.GroupKey]int64{}
	for _, n := range o.Nodes {
		if n.Status.Agent == nil || n.Status.Agent.Journal == nil {
			continue
		}
		for i := range n.Status.Agent.Groups {
			if g := &n.Status.Agent.Groups[i]; g.Online != nil {
				key := model.GroupKey{Namespace: g.Namespace, Name: g.Name}
				online[key] = max(online[key], g.Epoch)
			}
		}
	}
	missing := 0
	for _, res := range o.Resources {
		if len(res.Status.Members) == 0 && res.Status.Epoch < online[snapshot.GroupKeyOf(res)] {
			missing++
		}
	}
	return missing
}

// withOutcomes changes, in a large replay, each group's last entry of the page to the status that follows from it if the group is
// online by now. The assignments stay as the agents decided them. It returns the Events of these changes by the group's identity.
func (r *Reconciler) withOutcomes(o *snapshot.Objects, entries []replica.Entry) map[string][]status.Event {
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
		e := last[g.Identity()]
		if e == nil || e.Status == nil || !e.Decided || e.Status.State == v1alpha1.GroupOnline || snapshot.Balanced(g) {
			continue
		}
		if g.Status.State == v1alpha1.GroupOnline && equality.Semantic.DeepEqual(g.Status.Assignment, e.Status.Assignment) {
			e.Status = &g.Status // an earlier attempt has written the outcome
			continue
		}
		after := *g
		after.Status = *e.StatusOver(&g.Status)
		replayed.Groups[i], pending = &after, append(pending, i)
	}
	if len(pending) == 0 {
		return nil
	}
	round, events := decision.NewRound(&replayed, 0, r.Clock.Now()), map[string][]status.Event{}
	for _, i := range pending {
		g := replayed.Groups[i]
		if outcome := round.Status(g, i, nil); outcome.State == v1alpha1.GroupOnline {
			last[g.Identity()].Status, events[g.Identity()] = outcome, status.GroupEvents(&g.Status, outcome, nil)
		}
	}
	return events
}

// pageWritten notes a page of a large replay as written, and records the Events of withOutcomes.
func (r *Reconciler) pageWritten(o *snapshot.Objects, token string, events map[string][]status.Event) {
	stored, bulk := r.replays.Load(o.Name)
	if !bulk {
		return
	}
	b := stored.(*bulkReplay)
	b.token, b.wroteAt = token, r.Clock.Now()
	for _, g := range o.Groups {
		if list := events[g.Identity()]; len(list) > 0 {
			chronicle.Emit(r.Recorder, g, list)
		}
	}
}
