package groups

import (
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// untraced returns the resources that a lost host may still run although the assignment does not list that host.
//
// A successor proves former owners harmless only for the resources that it knows. If its objects lag, it takes a disk
// or an address for the whole proof, and the lost host disappears from the assignment before its deadline.
func (rec *Reconciler) untraced(g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource) map[*v1alpha1.Resource]bool {
	s := rec.cfg.Membership.Snapshot()
	stopping := stoppingHosts(s, rec.cfg.Clock.Now())
	if len(stopping) == 0 || snapshot.Balanced(g) {
		return nil
	}
	awaitsDeadline := slices.ContainsFunc(snapshot.Assignment(g.Status.Assignment).Unproven, func(o model.Owner) bool {
		return slices.Contains(stopping, state.NodeName(s.Settings, o.ID))
	})
	untraced := map[*v1alpha1.Resource]bool{}
	for _, r := range resources {
		untraced[r] = snapshot.Moving(r)
	}
	if !awaitsDeadline {
		// A successor that passes the group on reports all its resources as its own, also those that it never knew.
		last := g.Status.LastFailover
		justFailedOver := last != nil && slices.Contains(stopping, last.From)
		for _, r := range snapshot.Uncovered(resources) {
			untraced[r] = untraced[r] || justFailedOver || r.Status.Node == "" || slices.Contains(stopping, r.Status.Node)
		}
	}
	return untraced
}

// keepUnproven is the same precaution for a resource that already waits here when the assignment drops the lost host.
func (rec *Reconciler) keepUnproven(d, before *monitor.GroupDesired, resources []*v1alpha1.Resource) {
	if !before.Run || len(before.Unproven) == 0 || len(snapshot.Uncovered(resources)) == 0 {
		return
	}
	s := rec.cfg.Membership.Snapshot()
	stopping := stoppingHosts(s, rec.cfg.Clock.Now())
	for _, o := range before.Unproven {
		if slices.Contains(stopping, state.NodeName(s.Settings, o.ID)) && !slices.Contains(d.Unproven, o) {
			d.Unproven = append(d.Unproven, o)
			rec.requeue(false, map[kube.Key]bool{{Namespace: d.Group.Namespace, Name: d.Group.Name}: true})
			rec.requeueAfter(returningRetry)
		}
	}
}

// stoppingHosts returns the lost hosts whose self-fence deadline may not have passed (O4).
func stoppingHosts(s *state.Snapshot, now time.Duration) (names []string) {
	if !enforced(ruleUntraced) {
		return nil
	}
	for _, p := range s.Peers {
		if s.View == nil || s.View.Has(p.ID) || !p.Heard || p.Left {
			continue
		}
		detection := 2 * state.SilenceTimeout(s.Settings) // its lease has ended by then
		if now < min(s.ViewSince, p.LastHeard+detection)+stopTime(s.Settings, p.ID) {
			names = append(names, state.NodeName(s.Settings, p.ID))
		}
	}
	return names
}

func stopTime(settings *state.Settings, id model.NodeID) time.Duration {
	fencing := fencingOf(settings)
	return max(fencing.SelfFence, fencing.Watchdogs[id]) + fencing.Witness + fencing.Margin
}

// postponed has the resources that would have started with their group, but were untraced, and when that last held.
// They do not return to a running group, so they need no check of the API server, which may be down (O47).
type postponed map[string]time.Duration

// postponedFor covers the pauses in which a node applies no assignments.
const postponedFor = time.Minute

func (p *postponed) note(r *v1alpha1.Resource, withGroup bool, now time.Duration) {
	if *p == nil {
		*p = postponed{}
	}
	if withGroup {
		(*p)[r.Identity()] = now
	}
}

// take reports whether the resource was postponed, and forgets that.
func (p *postponed) take(r *v1alpha1.Resource, now time.Duration) bool {
	at, found := (*p)[r.Identity()]
	delete(*p, r.Identity())
	return found && now-at < postponedFor
}
