package publish

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// lazyDelay is how long changes wait that nobody decides from.
	lazyDelay = time.Second
	// lazyBurst such changes are written as they come, later ones once in lazyInterval: links, interfaces and problems that come and
	// go for hours must not load the API server.
	lazyBurst    = 8
	lazyInterval = timing.LazyStatusInterval
)

// debounce is how long the write of a change may wait that nothing is decided from. When a node dies, all others see links go down
// first and a new view a moment later: the view must not queue up behind the links, here or in the API server.
func (p *Publisher) debounce(status *v1alpha1.AgentStatus, issued map[string]*v1alpha1.Assignment) time.Duration {
	if p.lastNode == nil {
		return 0
	}
	urgent := func(s *v1alpha1.AgentStatus) *v1alpha1.AgentStatus {
		c := *snapshot.WithoutBacklogs(s)
		c.Peers, c.Interfaces, c.Problems, c.RecordNumber, c.Voters = nil, reaches(c.Interfaces), nil, 0, nil
		if snapshot.CannotRecord(s) { // placement depends on it
			c.Problems = []v1alpha1.AgentProblem{{Reason: v1alpha1.ProblemStateNotWritable}}
		}
		if snapshot.HasProblem(s, snapshot.ProblemResetPending) {
			c.Problems = append(c.Problems, v1alpha1.AgentProblem{Reason: snapshot.ProblemResetPending})
		}
		if c.View != nil {
			view := *c.View
			view.ID.Record = 0
			c.View = &view
		}
		c.Groups = p.news(c.Groups, issued)
		return &c
	}
	if !equality.Semantic.DeepEqual(urgent(p.lastNode), urgent(status)) {
		return 0
	}
	if equality.Semantic.DeepEqual(snapshot.WithoutBacklogs(p.lastNode), snapshot.WithoutBacklogs(status)) {
		return p.backlogDelay()
	}
	if p.lazySince.IsZero() {
		p.lazySince = p.now()
	}
	if wait := lazyDelay - p.now().Sub(p.lazySince); wait > 0 {
		return wait
	}
	now := p.now()
	reserved := p.lazy.ReserveN(now, 1)
	wait := reserved.DelayFrom(now)
	if wait > 0 {
		reserved.CancelAt(now)
	}
	return wait
}

// backlogDelay allows one write per lazyInterval for the backlogs of instances alone. They do not use up lazyBurst, so a busy database
// does not delay the report of a host problem.
func (p *Publisher) backlogDelay() time.Duration {
	if wait := p.backlogsDue.Sub(p.now()); wait > 0 {
		return wait
	}
	p.backlogsDue = p.now().Add(lazyInterval)
	return 0
}

// reaches leaves of the interfaces what other nodes decide from: whether anybody is heard on their networks.
func reaches(interfaces []v1alpha1.AgentInterface) []v1alpha1.AgentInterface {
	var list []v1alpha1.AgentInterface
	for _, i := range interfaces {
		if i.Reach != "" {
			list = append(list, v1alpha1.AgentInterface{Network: i.Network, Reach: i.Reach})
		}
	}
	return list
}

// issued are the assignments of the groups of a status, as the API shows them, by the group's uid.
func (p *Publisher) issued(w *apicache.Reader, status *v1alpha1.AgentStatus) map[string]*v1alpha1.Assignment {
	all := map[string]*v1alpha1.Assignment{}
	for _, g := range status.Groups {
		group, err := w.Group(kube.Key{Namespace: g.Namespace, Name: g.Name})
		if err != nil || group == nil || group.Identity() != g.UID {
			continue
		}
		if a := snapshot.AssignmentFor(group, p.cfg.NodeName); a != nil {
			all[g.UID] = a
		}
	}
	return all
}

// news leaves out what the controllers have told this agent themselves: that it knows of the present assignment's epoch and, where
// that is not this node's and nobody waits for its word, that nothing up to it is here. Each such write would stand in the way of
// the word that a group is released.
func (p *Publisher) news(groups []v1alpha1.AgentGroup, issued map[string]*v1alpha1.Assignment) []v1alpha1.AgentGroup {
	var told []v1alpha1.AgentGroup
	for _, g := range groups {
		if a := issued[g.UID]; a != nil && g.Floor <= a.Epoch {
			g.Floor = 0
			if a.Epoch > g.Epoch {
				// How the group came here is over; only that it is gone is awaited.
				g.ProvenEpoch, g.Proofs, g.Fence, g.Online = 0, nil, nil, nil
			}
			elsewhere := a.Node != p.cfg.NodeName
			awaited := slices.ContainsFunc(a.Unproven, func(u v1alpha1.UnprovenOwner) bool { return u.Node == p.cfg.NodeName })
			if elsewhere && !awaited && g.Epoch == 0 && g.Released <= a.Epoch {
				continue
			}
		}
		told = append(told, g)
	}
	return told
}

func newerView(a, b *v1alpha1.AgentView) bool {
	return a != nil && (b == nil || a.ID.Number > b.ID.Number)
}
