package fencing

import (
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/podphase"
	"github.com/quorate/quorate/pkg/fenceplan"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/powerfence"
)

const (
	// holdLimit ends the wait for the release of pods, because the API server may need the host.
	holdLimit = time.Minute
	// holdExpiry is when a host is no longer powered on after an agent's absence. Somebody may be repairing it.
	holdExpiry = 10 * time.Minute
)

func (f *Fencer) powerOn(ctx context.Context, order fenceplan.Order, level *powerfence.Level) {
	if err := f.cfg.Power.On(ctx, level); err != nil {
		// It is proven harmless all the same.
		f.cfg.Log.Error(err, "Failed to power a fenced node on again", "node", order.Node)
		f.record(order, func(r *v1alpha1.AgentFencing) {
			r.Message = state.Truncate("the node is off, but powering it on again failed: "+err.Error(), state.MaxProblemText)
		})
		return
	}
	f.record(order, func(r *v1alpha1.AgentFencing) { r.Cycles = appendTime(r.Cycles, metav1.NewMicroTime(f.cfg.Now())) })
}

// awaitsRelease reports whether the manager is about to release the node's pods.
func (f *Fencer) awaitsRelease(name string) bool {
	w := f.cfg.Objects()
	if w == nil {
		return false
	}
	n, _ := w.Node(name)
	return n != nil && podphase.Of(n) != "" && podphase.Of(n) != podphase.Released
}

// hold keeps a fenced node off, so that its kubelet does not restart the pods.
func (f *Fencer) hold(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.history.Held = append(slices.Clone(f.history.Held), name)
	f.save()
}

// endHolds powers on the nodes whose pods are released, or that have waited long enough.
func (f *Fencer) endHolds(ctx context.Context) {
	f.mu.Lock()
	held := f.history.Held
	f.mu.Unlock()
	for _, name := range held {
		if r, level := f.endHold(name, f.awaitsRelease(name)); level != nil {
			order := fenceplan.Order{Node: name, Target: memberOf(r.NodeID, r.Generation)}
			f.spawn(func() { f.powerOn(ctx, order, level) })
		}
	}
}

// endHold returns the level with which to power the node on now, or nil.
func (f *Fencer) endHold(name string, awaited bool) (r v1alpha1.AgentFencing, level *powerfence.Level) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r = f.history.Fencings[name]
	if current := r.State == v1alpha1.FencingFenced && f.cfg.Now().Sub(r.Time.Time) < holdExpiry; current {
		at := slices.IndexFunc(f.usable[name], func(l powerfence.Level) bool { return l.Number == int(r.Level) })
		if at < 0 || awaited && f.cfg.Now().Sub(r.Time.Time) < holdLimit {
			return r, nil
		}
		level = &f.usable[name][at]
	}
	f.history.Held = slices.DeleteFunc(slices.Clone(f.history.Held), func(other string) bool { return other == name })
	f.save()
	return r, level
}
