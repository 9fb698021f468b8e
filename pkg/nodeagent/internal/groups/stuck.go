package groups

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/snapshot"
)

// StuckConfig configures a StuckWatcher.
type StuckConfig struct {
	Problems *state.Problems
	// ResetHost is called once for each group with an overdue stop, on a new goroutine.
	ResetHost func([]monitor.Leftover)
	// CanReset is false if the agent was started without a SysRq trigger.
	CanReset bool
	// Boot is the wall-clock time at boot.
	Boot time.Time
	// Go replaces the go statement that calls ResetHost. Only a simulation sets it.
	Go func(func())
}

// StuckWatcher finds resources that do not stop after they were withdrawn or lost their disk reservation. It reports when the host
// will be reset because of them, and resets it then (O10, O17).
type StuckWatcher struct {
	cfg StuckConfig

	mu sync.Mutex
	// told are the problems, ordered says that the reset was called for, by group uid.
	told    map[string][]v1alpha1.AgentProblem
	ordered map[string]bool
	// likely has the groups for which the host is drained.
	likely map[string]bool
}

// NewStuckWatcher returns a watcher that has seen no reports.
func NewStuckWatcher(cfg StuckConfig) *StuckWatcher { return &StuckWatcher{cfg: cfg} }

// Inputs returns the changes that the watcher depends on.
func (w *StuckWatcher) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{Group: w.Observe}
}

// Observe takes each report of a group. It neither blocks nor calls the monitor.
func (w *StuckWatcher) Observe(r *monitor.GroupReport) {
	list, left := w.judge(r)
	w.mu.Lock()
	if w.told == nil {
		w.told, w.ordered = map[string][]v1alpha1.AgentProblem{}, map[string]bool{}
		w.likely = map[string]bool{}
	}
	delete(w.likely, r.Group.UID)
	if r.FenceLikely || len(left) > 0 {
		w.likely[r.Group.UID] = true
	}
	order := len(left) > 0 && !w.ordered[r.Group.UID]
	w.ordered[r.Group.UID], w.told[r.Group.UID] = len(left) > 0, list
	if len(list) == 0 {
		delete(w.ordered, r.Group.UID)
		delete(w.told, r.Group.UID)
	}
	all := make([]v1alpha1.AgentProblem, 0, len(w.told))
	for _, uid := range slices.Sorted(maps.Keys(w.told)) {
		all = append(all, w.told[uid]...)
	}
	if len(w.likely) > 0 && w.cfg.CanReset {
		all = append(all, v1alpha1.AgentProblem{
			Reason:  snapshot.ProblemResetPending,
			Message: "the host is due for a reset, so each group that can run on another node moves there",
		})
	}
	w.cfg.Problems.Set("stuck", all)
	w.mu.Unlock()
	switch {
	case !order:
	case w.cfg.Go != nil:
		w.cfg.Go(func() { w.cfg.ResetHost(left) })
	default:
		go w.cfg.ResetHost(left)
	}
}

// judge makes a group's problems, and what has the host reset now.
func (w *StuckWatcher) judge(r *monitor.GroupReport) ([]v1alpha1.AgentProblem, []monitor.Leftover) {
	then := "this host does not reset itself (--sysrq-trigger), so the group waits: stop the processes that use the resource, or reset the host"
	if w.cfg.CanReset {
		then = "the agent resets this host"
	}
	var list []v1alpha1.AgentProblem
	var left []monitor.Leftover
	for _, o := range r.Overdue {
		left = append(left, monitor.Leftover{
			Group: r.Group, Resource: resourcetype.Identity{Namespace: r.Group.Namespace, Name: o.Resource}, Type: "resource", Message: o.Message,
		})
		list = append(list, v1alpha1.AgentProblem{
			Reason: state.ProblemLeftover, Object: r.Group.Namespace + "/" + o.Resource, Message: o.Message + "; " + then,
		})
	}
	if r.FenceAt > 0 {
		when := w.cfg.Boot.Add(r.FenceAt).UTC().Format(time.RFC3339)
		for _, name := range r.Stuck {
			list = append(list, v1alpha1.AgentProblem{
				Reason: state.ProblemLeftover, Object: r.Group.String(),
				Message: fmt.Sprintf("%s; if it is still there at %s: %s", name, when, then),
			})
		}
	}
	return list, left
}
