package promotion

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"runtime/debug"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/nodeagent/internal/promotion/roles"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// secretPatience is how long a call that can do without its Secrets waits for the API server.
const secretPatience = 200 * time.Millisecond

// target is everything that a call of the type needs. It is immutable.
type target struct {
	// kind is nil if this agent does not support the type.
	kind resourcetype.Promotable
	inst resourcetype.Instance
	goal resourcetype.Goal
}

func (w *worker) target(g roles.Goal) *target {
	cfg, d := &w.service.cfg, w.desired
	timing := d.Timing.WithDefaults()
	t := &target{
		kind: cfg.Type(d.Type, d.Spec),
		inst: resourcetype.Instance{
			Type: d.Type, Resource: d.Resource, Group: d.Group, Spec: d.Spec, Cluster: cfg.Cluster, NodeName: cfg.NodeName,
			Node: w.cluster.Self.ID, Generation: w.cluster.Self.Generation, CgroupRoot: cfg.CgroupRoot, RunDir: cfg.RunDir, Log: w.log(),
			PendingTimeout: timing.Pending, IsAliveInterval: timing.IsAlive,
		},
		goal: resourcetype.Goal{
			Primary: g.Primary, Promoted: g.Promoted, Create: g.Create, Forced: g.Forced, MayRewind: g.MayRewind, Discard: d.Discard,
			PrepareRestore: d.Restore, ApplyRestore: g.ApplyRestore, Restored: g.Restored,
			Frozen: d.Config.Frozen, StateDir: filepath.Join(w.stateDir(), "type"), Call: w.callPeer,
			AgentStateDir: w.service.cfg.StateDir,
			Wake:          func() { w.tell(func() { w.machine.Wake() }) },
		},
	}
	settings := cmp.Or(cfg.Snapshot().Settings, &state.Settings{})
	t.inst.ClusterID, t.inst.Networks = settings.ClusterID, state.NetworkInfo(settings)
	names := slices.Concat(d.Config.Peers, g.Required, []string{cfg.NodeName, cmp.Or(g.Primary, cfg.NodeName)})
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		peer := peerOf(settings, name)
		peer.Up, peer.Required = w.cluster.Up(name), slices.Contains(g.Required, name)
		t.goal.Peers = append(t.goal.Peers, peer)
	}
	slices.SortStableFunc(t.goal.Peers, func(a, b resourcetype.Peer) int { return cmp.Compare(a.ID, b.ID) })
	return t
}

func peerOf(settings *state.Settings, name string) resourcetype.Peer {
	peer := resourcetype.Peer{Name: name, Addresses: map[string]netip.Addr{}}
	i := slices.IndexFunc(settings.Nodes, func(n state.NodeSettings) bool { return n.Name == name })
	if i < 0 {
		return peer
	}
	peer.ID = settings.Nodes[i].ID
	for _, network := range settings.Networks {
		if address, err := netip.ParseAddr(settings.Nodes[i].Addresses[network.Name]); err == nil {
			peer.Addresses[network.Name] = address
			if network.Heartbeats && !peer.Address.IsValid() {
				peer.Address = address
			}
		}
	}
	return peer
}

// tell is post for callers that do not hold Service.mu.
func (w *worker) tell(f func()) {
	w.service.mu.Lock()
	defer w.service.mu.Unlock()
	w.post(f)
}

// startCall starts the machine's next call, if one is due. It returns how long the worker may sleep, or 0 for no limit.
func (w *worker) startCall(ctx context.Context) time.Duration {
	call, wait := w.machine.Next()
	if call == nil {
		return wait
	}
	s, t := w.service, w.target(call.Goal)
	ctx, cancel := context.WithCancelCause(ctx)
	ended := make(chan struct{})
	w.cancelCall, w.callEnded = func() { cancel(nil) }, ended
	// Like any start, a call may take as long as it reports progress.
	expired := fmt.Errorf("no progress for %s (raise pendingTimeout if it needs longer)", t.inst.PendingTimeout)
	timeout := time.AfterFunc(t.inst.PendingTimeout, func() { cancel(expired) })
	forward := w.useRequest(call.Method, t)
	t.inst.Progress = func(message string) {
		timeout.Reset(t.inst.PendingTimeout)
		forward(message)
		w.tell(func() { w.machine.Progress(message) })
	}
	if call.Method == roles.CallPromote && call.Goal.Forced {
		w.log().Info("Promoting at an operator's request; acknowledged writes may be lost", "user", w.machine.Consent().User)
	}
	if err := w.remember(w.desired); err != nil {
		w.log().Error(err, "Failed to save the run state of an instance; a restarted agent will need the API server to look after it")
		w.remembered = w.desired
	}
	s.mu.Lock()
	w.promoting = call.Method == roles.CallPromote
	if w.promoting && w.stopsQueued > 0 { // that stop may have given up waiting for this goroutine, and reported success
		cancel(errStopped)
	}
	s.mu.Unlock()
	go func() {
		defer cancel(nil)
		found, err := s.invoke(ctx, call.Method, t)
		if timeout.Stop(); err != nil && ctx.Err() != nil {
			err = fmt.Errorf("%w (%w)", err, context.Cause(ctx))
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		w.promoting = false
		close(ended)
		if !proc.Detached(ctx) {
			w.post(func() { w.machine.Done(s.cfg.Now(), &found, err) })
		}
	}()
	return 0
}

// useRequest gives a Promote or Demote call the Instance of the monitor's request. It returns what passes progress on to the monitor.
func (w *worker) useRequest(method roles.Method, t *target) func(string) {
	forMonitor := w.request != nil && (method == roles.CallPromote || method == roles.CallDemote)
	if forMonitor {
		t.inst = *w.request.inst
	}
	if method == roles.CallPromote {
		t.inst.Resumed = w.resumed
	}
	if t.inst.Progress == nil {
		return func(string) {}
	}
	return t.inst.Progress
}

// invoke runs one method of the type. A panic in it is its failure, not the agent's.
func (s *Service) invoke(ctx context.Context, method roles.Method, t *target) (found resourcetype.InstanceState, err error) {
	defer recovered(&err)
	if t.kind == nil {
		return found, fmt.Errorf("this agent does not support promotable resources of type %s", t.inst.Type)
	}
	_ = durable.MakeDir(t.goal.StateDir) // a type that needs it reports the error
	// A deleted Secret must not stop a primary from dropping a replica, or an instance from stopping.
	needed := method == roles.CallPromote || method == roles.CallReconcile && !t.goal.Promoted
	if t.inst.Variables, err = s.variables(ctx, &t.inst, needed); err != nil && needed {
		return found, err
	}
	switch method {
	case roles.CallPromote:
		if err := cmp.Or(ctx.Err(), t.inst.MayStart()); err != nil {
			return found, err
		}
		return found, t.kind.Promote(ctx, &t.inst, t.goal)
	case roles.CallDemote:
		return found, t.kind.Demote(ctx, &t.inst, t.goal)
	case roles.CallStop:
		return found, t.kind.StopInstance(ctx, &t.inst, t.goal)
	case roles.CallReconcile:
	}
	return t.kind.Reconcile(ctx, &t.inst, t.goal)
}

// variables returns the values from Secrets. It asks the API server only if the cache is not enough, and waits only briefly unless
// they are needed.
func (s *Service) variables(ctx context.Context, inst *resourcetype.Instance, needed bool) (map[string]string, error) {
	cacheOnly, cancel := context.WithCancel(ctx)
	cancel()
	if values, err := s.cfg.Variables(cacheOnly, inst.Resource.Namespace, inst.Spec); err == nil {
		return values, nil
	}
	if !needed {
		ctx, cancel = context.WithTimeout(ctx, secretPatience)
		defer cancel()
	}
	return s.cfg.Variables(ctx, inst.Resource.Namespace, inst.Spec)
}

func recovered(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("the resource type panicked: %v\n%s", p, debug.Stack())
	}
}
