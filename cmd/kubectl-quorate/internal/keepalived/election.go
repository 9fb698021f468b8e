package keepalived

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/importer/report"
)

// allTrackers are those of the instance and of its sync group.
func (in *instance) allTrackers() []tracker {
	if in.sync == nil {
		return in.trackers
	}
	return slices.Concat(in.sync.trackers, in.trackers)
}

// effectivePriority is the priority when the trackers that have failed weigh so much in total.
func (in *instance) effectivePriority(penalty int) int {
	if in.priority == ownerPriority {
		return ownerPriority
	}
	priority := in.priority - penalty
	for _, t := range in.allTrackers() {
		if t.kind != trackFile { // a file's weight multiplies its content, which is 0 when healthy
			priority += t.bonus()
		}
	}
	return min(max(priority, 1), ownerPriority-1)
}

// rank orders the owners as VRRP elects them while all are healthy: by priority, then by address.
func (im *importer) rank(g *group) {
	lead := g.routers[0]
	slices.SortStableFunc(g.owners, func(a, b *host) int {
		return cmp.Or(cmp.Compare(lead.on(b).effectivePriority(0), lead.on(a).effectivePriority(0)), lead.on(b).source.Compare(lead.on(a).source))
	})
	for _, r := range g.routers {
		for i, h := range g.owners[1:] {
			switch in, better := r.on(h), r.on(g.owners[i]); cmp.Compare(in.effectivePriority(0), better.effectivePriority(0)) {
			case 0:
				im.add(report.Changed, in.at, "reorder preferredOwners if needed", "hosts %s and %s have the same priority: %[1]s is preferred", better.host.Name, h.Name)
			case 1:
				im.add(report.Changed, in.at, "reorder preferredOwners if needed",
					"the instances of the sync group prefer different hosts: the priorities of %s were used", lead.on(h).name)
			}
		}
	}
}

// failback follows the best host's settings. In VRRP each host decides for itself whether it takes the addresses from a worse one.
func (im *importer) failback(g *group) v1alpha1.Failback {
	lead := g.routers[0]
	best, lowest := lead.on(g.owners[0]), lead.on(g.owners[len(g.owners)-1]).effectivePriority(0)
	if best.effectivePriority(0) == lowest {
		return v1alpha1.Failback{Policy: v1alpha1.FailbackNever}
	}
	for _, r := range g.routers {
		for _, in := range r.instances {
			if in.effectivePriority(0) > lowest && (in.preempts != best.preempts || in.preempts && in.delay != best.delay) {
				im.add(report.Changed, in.at, "check spec.failback", "a group has one failback policy: that of %s on host %s was used", best.name, best.host.Name)
			}
		}
	}
	if !best.preempts {
		return v1alpha1.Failback{Policy: v1alpha1.FailbackNever}
	}
	failback := v1alpha1.Failback{Policy: v1alpha1.FailbackImmediate}
	if best.delay > 0 {
		failback.Delay = &metav1.Duration{Duration: best.delay}
	}
	return failback
}

// losesElection reports whether a healthy host takes a router from the best host once that has lost so much priority.
func (g *group) losesElection(r *router, penalty int) bool {
	priority := r.on(g.owners[0]).effectivePriority(penalty)
	return slices.ContainsFunc(g.owners[1:], func(h *host) bool { return r.on(h).preempts && r.on(h).effectivePriority(0) > priority })
}
