package alerts

import (
	"context"
	"slices"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/derive"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/override"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// settleTime is how long a new agent may need to find its host's problems again.
	settleTime = time.Minute
	// refreshInterval is for the findings that depend on the time alone.
	refreshInterval = 30 * time.Second
	// managerInterval is how often the manager's Lease is read. A manager renews it several times meanwhile.
	managerInterval = 15 * time.Second
)

// observer keeps the picture up to date.
type observer struct {
	picture picture
	// changes is the count of changes that the picture includes. rest is when it may be computed again.
	changes   uint64
	at, rest  time.Time
	hadQuorum bool
	// agents has the incarnation of each member's agent, and since when it is known.
	agents map[model.NodeID]agentStart
}

type agentStart struct {
	incarnation uint64
	at          time.Time
}

// noteAgents records which agents have just started or joined.
func (ob *observer) noteAgents(s *state.Snapshot, now time.Time) {
	agents := map[model.NodeID]agentStart{}
	if s.Quorate() {
		ob.hadQuorum = true
		for _, m := range s.View.Members {
			peer, _ := s.Peer(m.ID)
			start, known := ob.agents[m.ID]
			if !known || start.incarnation != peer.Incarnation {
				start = agentStart{peer.Incarnation, now}
			}
			agents[m.ID] = start
		}
	}
	ob.agents = agents
}

// observe computes the picture again if something has changed. That takes at most a tenth of the time, and never
// competes with the first second of a failover.
func (n *Notifier) observe(w *apicache.Reader, s *state.Snapshot, now time.Time) {
	ob := &n.observer
	changes := n.changes.Load()
	outdated := changes != ob.changes || now.Sub(ob.at) >= refreshInterval || ob.picture.complete != s.Quorate()
	if outdated && !now.Before(ob.rest) && now.Sub(s.Installed).Abs() >= time.Second {
		if o, err := apicache.Objects(w, n.cfg.Cluster); err == nil && o.Cluster != nil {
			next := picture{complete: s.Quorate(), unprobed: changedRecently(o.Groups, now)}
			next.setAlerts(n.findings(o, w, s, now), &ob.picture, now)
			if next.complete {
				next.setEvents(o, now)
			}
			ob.picture = next
			ob.changes = changes
			ob.at = now
			ob.rest = now.Add(min(10*time.Since(now), spacing/3))
		}
	}
	ob.picture.absent = map[string]bool{}
	ob.picture.doubtful = map[string]bool{}
	for _, node := range s.Settings.Nodes {
		start, member := ob.agents[node.ID]
		ob.picture.absent[node.Name] = !member
		ob.picture.doubtful[node.Name] = now.Sub(start.at) < settleTime
	}
}

// findings are those of `status`. They do not depend on the manager or the API server, which may have died too.
// If the statuses in o are outdated, it replaces them.
func (n *Notifier) findings(
	o *snapshot.Objects, w *apicache.Reader, s *state.Snapshot, now time.Time,
) []overview.Finding {
	if !s.Quorate() {
		return n.withoutQuorum(o, s)
	}
	var silence overview.Silence
	if !s.AnyReachesAPI() {
		silence.API = now
	} else if n.managerSilent.Load() {
		silence.Manager = now
	}
	known := o.Cluster.Status.Membership
	current := o.Cluster.Status.Quorate && known != nil && known.ViewID.Number == int64(s.View.ID.Number)
	if !current || n.cfg.State.StatusesOutdated(w) || n.managerSilent.Load() {
		derived, _ := n.cfg.Live.Derive(o, s, derive.Options{Now: now})
		*o = *derived
	}
	look := overview.Of(o, overview.Options{Now: now})
	look.AddTakeovers(o, now)
	for _, f := range overview.Stale(o, silence) {
		f.Since = nil
		if f.Reason == overview.ReasonAPIUnreachable {
			f.Message = "no host can use the API server; running groups are not affected"
		}
		look.Findings = append(look.Findings, f)
	}
	// The API's lag needs no notification. If it lasts, the hosts report JournalPending.
	return slices.DeleteFunc(look.Findings, func(f overview.Finding) bool {
		return f.Reason == problem.DecisionsNotRecorded
	})
}

// withoutQuorum returns the only finding of a host that cannot know more.
func (n *Notifier) withoutQuorum(o *snapshot.Objects, s *state.Snapshot) []overview.Finding {
	if s.Leaving || s.Left {
		return nil
	}
	silent, situation := override.Absence(s)
	f := aboutNode(o, n.cfg.NodeName, problem.NoQuorum(silent), situation)
	// The hosts stay out of f.Step, which identifies the alert: one more silent host is no new outage.
	f.Next = problem.WithoutQuorum(n.cfg.NodeName, silent, o.Standalone()).Text()
	if !n.observer.hadQuorum {
		f.Urgency = string(problem.Transient) // the other hosts may still be booting
	}
	return []overview.Finding{f}
}

// watchManager notices that no manager renews its Lease. It compares renewals, and so needs no common clock.
func (n *Notifier) watchManager(ctx context.Context) {
	last := ""
	for tick.Sleep(ctx, managerInterval) == nil {
		w := n.cfg.State.ObjectsOrStored()
		if w == nil || !n.observing.Load() {
			last = ""
			n.managerSilent.Store(false)
			continue
		}
		var lease coordinationv1.Lease
		limited, cancel := context.WithTimeout(ctx, managerInterval)
		err := w.Server.Get(limited, kube.Key{Namespace: v1alpha1.SystemNamespace, Name: "quorate-manager"}, &lease)
		cancel()
		if err != nil {
			continue
		}
		if silent := lease.ResourceVersion == last; n.managerSilent.Swap(silent) != silent {
			n.Changed()
		}
		last = lease.ResourceVersion
	}
}
