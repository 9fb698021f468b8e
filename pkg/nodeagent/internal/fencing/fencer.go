package fencing

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/logging"
	"github.com/quorate/quorate/pkg/fenceplan"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/powerfence"
)

// FileName is in the state directory, since what it proves outlives this host's reboot.
const FileName = "fencing.json"

// maxFencingTimes is how many times of attempts are kept of a node.
const maxFencingTimes = 16

// PowerSwitch operates fence devices. powerfence.Fencer implements it.
type PowerSwitch interface {
	Check(ctx context.Context, l *powerfence.Level) error
	Off(ctx context.Context, levels []powerfence.Level, still func() error) (powerfence.Result, error)
	On(ctx context.Context, l *powerfence.Level) error
}

// Config configures a Fencer.
type Config struct {
	Log               logr.Logger
	NodeName, Cluster string
	Now               func() time.Time
	Snapshot          func() *state.Snapshot
	// Objects returns the cluster's objects, or nil if none are known yet.
	Objects func() *apicache.Reader
	Power   PowerSwitch
	// Secret returns a Secret's data as last read, also without the API server.
	Secret func(ctx context.Context, namespace, name string) (map[string][]byte, error)
	// Path is the file with the fencing history.
	Path     string
	Problems *state.Problems
	// OnChange is called when Report or Proofs has changed.
	OnChange func()
}

// Fencer powers off lost nodes, and keeps the history of its attempts and of the confirmations given on this host.
type Fencer struct {
	cfg Config

	wake chan struct{}
	// recheck asks for the levels to be looked at now.
	recheck chan struct{}
	running sync.WaitGroup
	// spawn runs an attempt in the background, and write stores the history.
	spawn func(func())
	write func(history) error
	// viewSince is when Unfenced first saw the view.
	view      model.ViewID
	viewSince time.Time

	mu sync.Mutex
	// history is what is kept over restarts.
	history history
	// usable are the levels that this host can use, by node.
	usable map[string][]powerfence.Level
	// checked are the generations of the Nodes' specs that usable was made from.
	checked  map[string]int64
	verdicts []fenceplan.Verdict
	// claims are the orders that wait for the journal, by node (J16).
	claims map[string]v1alpha1.AgentFencing
	// devices are the results of WatchDevices, by level.
	devices map[string]deviceCheck
}

// New returns a fencer. Call Load next.
func New(cfg Config) *Fencer {
	f := &Fencer{cfg: cfg, wake: make(chan struct{}, 1), recheck: make(chan struct{}, 1)}
	f.spawn = f.running.Go
	f.write = func(h history) error { return state.WriteDurable(f.cfg.Path, h) }
	return f
}

// history holds the last fencing attempt and the last confirmation for each node, by name.
type history struct {
	Fencings      map[string]v1alpha1.AgentFencing      `json:"fencings,omitempty"`
	Confirmations map[string]v1alpha1.AgentConfirmation `json:"confirmations,omitempty"`
	// Lost are the hosts outside the view that requireFencing applies to.
	Lost []lostHost `json:"lost,omitempty"`
	// Held are the fenced nodes that stay off until their pods are released.
	Held []string `json:"held,omitempty"`
}

// Load reads the fencing history. Call it before Run. An attempt that the previous agent did not finish counts as failed.
func (f *Fencer) Load() error {
	memory, err := state.ReadJSON[history](f.cfg.Path)
	f.resume(memory)
	return err
}

// resume continues from a stored history, which may be nil.
func (f *Fencer) resume(memory *history) {
	f.history = history{Fencings: map[string]v1alpha1.AgentFencing{}, Confirmations: map[string]v1alpha1.AgentConfirmation{}}
	if memory != nil {
		maps.Copy(f.history.Fencings, memory.Fencings)
		maps.Copy(f.history.Confirmations, memory.Confirmations)
		f.history.Lost = memory.Lost
		f.history.Held = memory.Held
	}
	for name, r := range f.history.Fencings {
		if r.State == v1alpha1.FencingRunning {
			r.State, r.Message = v1alpha1.FencingFailed, "the agent exited before the fencing completed"
			r.Failures++
			f.history.Fencings[name] = r
		}
	}
}

// Inputs returns the changes that the fencer depends on.
func (f *Fencer) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{
		Membership:  f.WakeUp,
		Object:      func(kube.Object) { f.WakeUp() },
		Assignments: func([]*v1alpha1.ResourceGroup) { f.WakeUp() },
	}
}

// WakeUp requests a new fencing decision. It never blocks.
func (f *Fencer) WakeUp() {
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// Run decides and carries out fencing until ctx ends, which cancels any attempt in progress.
func (f *Fencer) Run(ctx context.Context) {
	defer f.running.Wait()
	f.running.Go(func() { f.checkLevels(ctx) })
	timer := time.NewTimer(time.Second)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.wake:
		case <-timer.C:
		}
		timer.Reset(f.pass(ctx))
	}
}

// pass decides once and returns when to decide again.
func (f *Fencer) pass(ctx context.Context) time.Duration {
	const otherwise = 5 * time.Second
	f.endHolds(ctx)
	w, s := f.cfg.Objects(), f.cfg.Snapshot()
	if w == nil || s.Settings == nil || s.View == nil {
		f.setClaims(nil)
		return otherwise
	}
	facts, err := f.facts(w, s)
	if err != nil {
		f.cfg.Log.Info("Failed to decide which nodes to fence; retrying", "reason", err.Error())
		return time.Second
	}
	if facts == nil {
		f.setVerdicts(nil)
		f.setClaims(nil)
		return otherwise
	}
	now := f.cfg.Now()
	plan := fenceplan.Plan(facts, now)
	f.setVerdicts(plan.Verdicts)
	f.execute(ctx, w, plan.Orders)
	if !plan.Next.IsZero() {
		return min(otherwise, max(plan.Next.Sub(now), 10*time.Millisecond))
	}
	return otherwise
}

func (f *Fencer) setVerdicts(verdicts []fenceplan.Verdict) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, v := range verdicts {
		if !slices.Contains(f.verdicts, v) {
			f.cfg.Log.Info("Fencing decision for a lost node", "node", v.Node, "verdict", v.Code, "reason", v.Message)
		}
	}
	f.verdicts = verdicts
}

// begin carries an order out beside everything else.
func (f *Fencer) begin(ctx context.Context, order fenceplan.Order) {
	f.mu.Lock()
	var levels []powerfence.Level
	for _, l := range f.usable[order.Node] {
		if slices.Contains(order.Levels, l.Number) && !f.wrongPlug(order.Node, l) {
			levels = append(levels, l)
		}
	}
	f.mu.Unlock()
	logging.Warn(f.cfg.Log, "Powering off a node", "node", order.Node, "generation", order.Target.Generation, "levels", order.Levels, "reason", order.Reason)
	f.record(order, func(r *v1alpha1.AgentFencing) {
		r.State, r.Level, r.Driver, r.Message = v1alpha1.FencingRunning, 0, "", order.Reason
		r.Attempts = appendTime(r.Attempts, *r.Time)
	})
	f.spawn(func() { f.carryOut(ctx, order, levels) })
}

func (f *Fencer) carryOut(ctx context.Context, order fenceplan.Order, levels []powerfence.Level) {
	result, err := f.cfg.Power.Off(ctx, levels, func() error { return f.still(order.Target) })
	if err != nil {
		f.cfg.Log.Error(err, "Failed to fence a node; it may still be running", "node", order.Node, "generation", order.Target.Generation)
		f.record(order, func(r *v1alpha1.AgentFencing) {
			r.State, r.Message = v1alpha1.FencingFailed, state.Truncate(err.Error(), state.MaxProblemText)
			r.Failures++
		})
		return
	}
	f.cfg.Log.Info("Fenced a node: its power is off", "node", order.Node, "generation", order.Target.Generation, "level", result.Level,
		"driver", result.Driver, "failedBefore", result.Failures)
	f.record(order, func(r *v1alpha1.AgentFencing) {
		r.State, r.Level, r.Driver, r.Message = v1alpha1.FencingFenced, int32(result.Level), result.Driver, order.Reason
	})
	if !order.PowerOn {
		return
	}
	if f.awaitsRelease(order.Node) {
		f.hold(order.Node)
		return
	}
	at := slices.IndexFunc(levels, func(l powerfence.Level) bool { return l.Number == result.Level })
	f.powerOn(ctx, order, &levels[at])
}

// still says why a life is not to be fenced any more: what was true when it was decided may have changed.
func (f *Fencer) still(target model.Member) error {
	s := f.cfg.Snapshot()
	if !s.Acting || s.View == nil {
		return errors.New("this node has lost quorum")
	}
	if s.View.Has(target.ID) {
		return errors.New("the node has rejoined the cluster")
	}
	if p, found := s.Peer(target.ID); found && p.Generation > target.Generation {
		return errors.New("the node has restarted and returned")
	}
	return nil
}

// record changes what is kept of a node's fencing, on disk first, and has it published.
func (f *Fencer) record(order fenceplan.Order, change func(*v1alpha1.AgentFencing)) {
	f.mu.Lock()
	r := f.recordOf(order)
	delete(f.claims, order.Node)
	at := metav1.NewMicroTime(f.cfg.Now().Truncate(time.Microsecond))
	state := r.State
	r.Time = &at
	before := f.history.Fencings[order.Node].Time
	change(&r)
	if r.State == state && before != nil {
		r.Time = before
	}
	f.history.Fencings[order.Node] = r
	f.save()
	f.mu.Unlock()
	f.cfg.OnChange()
	f.WakeUp()
}

// recordOf returns the record about the order's generation, which is new if there is none. The caller holds the lock.
func (f *Fencer) recordOf(order fenceplan.Order) v1alpha1.AgentFencing {
	r := f.history.Fencings[order.Node]
	if memberOf(r.NodeID, r.Generation) == order.Target {
		return r
	}
	return v1alpha1.AgentFencing{
		Node: order.Node, NodeID: int32(order.Target.ID), Generation: int64(order.Target.Generation), Attempts: r.Attempts, Cycles: r.Cycles,
	}
}

// save writes the memory; the caller holds the lock. A proof that is not on disk is still a proof.
func (f *Fencer) save() {
	if err := f.write(f.history); err != nil {
		f.cfg.Log.Error(err, "Failed to save the fencing history; an agent restart will lose it")
	}
}

func appendTime(times []metav1.MicroTime, t metav1.MicroTime) []metav1.MicroTime {
	times = append(slices.Clone(times), metav1.NewMicroTime(t.Truncate(time.Microsecond)))
	return times[max(0, len(times)-maxFencingTimes):]
}

// forget drops what is known of nodes that are gone, and of lives that a later one has proven over; attempts count for an hour.
func (f *Fencer) forget(newest map[model.NodeID]model.Generation) {
	f.mu.Lock()
	defer f.mu.Unlock()
	size := len(f.history.Fencings) + len(f.history.Confirmations)
	maps.DeleteFunc(f.history.Fencings, func(_ string, r v1alpha1.AgentFencing) bool {
		generation, known := newest[model.NodeID(r.NodeID)]
		recent := r.Time != nil && f.cfg.Now().Sub(r.Time.Time) < time.Hour
		return r.State != v1alpha1.FencingRunning && (!known || int64(generation) > r.Generation && !recent)
	})
	maps.DeleteFunc(f.history.Confirmations, func(_ string, c v1alpha1.AgentConfirmation) bool {
		generation, known := newest[model.NodeID(c.NodeID)]
		return !known || int64(generation) > c.Generation
	})
	if len(f.history.Fencings)+len(f.history.Confirmations) != size {
		f.save()
	}
}

// Report returns the fencer's part of status.agent. A claim appears as a running fencing.
func (f *Fencer) Report() (can []v1alpha1.AgentFenceTarget, fencings []v1alpha1.AgentFencing, confirmations []v1alpha1.AgentConfirmation) {
	return f.report(true)
}

func (f *Fencer) report(
	withClaims bool,
) (can []v1alpha1.AgentFenceTarget, fencings []v1alpha1.AgentFencing, confirmations []v1alpha1.AgentConfirmation) {
	f.mu.Lock()
	defer f.mu.Unlock()
	records := map[string]v1alpha1.AgentFencing{}
	maps.Copy(records, f.history.Fencings)
	if withClaims {
		maps.Copy(records, f.claims)
	}
	for _, node := range slices.Sorted(maps.Keys(f.usable)) {
		target := v1alpha1.AgentFenceTarget{Node: node}
		for _, l := range f.usable[node] {
			target.Levels = append(target.Levels, int32(l.Number))
		}
		if len(target.Levels) > 0 {
			can = append(can, target)
		}
	}
	for _, node := range slices.Sorted(maps.Keys(records)) {
		fencings = append(fencings, records[node])
	}
	for _, node := range slices.Sorted(maps.Keys(f.history.Confirmations)) {
		confirmations = append(confirmations, f.history.Confirmations[node])
	}
	return can, fencings, confirmations
}

// failedFencings tells of nodes that could not be fenced.
func (f *Fencer) failedFencings() []v1alpha1.AgentProblem {
	f.mu.Lock()
	defer f.mu.Unlock()
	var list []v1alpha1.AgentProblem
	for _, name := range slices.Sorted(maps.Keys(f.history.Fencings)) {
		if r := f.history.Fencings[name]; r.State == v1alpha1.FencingFailed {
			list = append(list, v1alpha1.AgentProblem{
				Reason: v1alpha1.ProblemFencing, Object: name,
				Message: "failed to fence the node: " + r.Message,
			})
		}
	}
	return list
}
