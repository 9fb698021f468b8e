package strays

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/groups"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	findTimeout = 20 * time.Second
	// A check that took d is repeated after restFactor times d at the earliest, so that an expensive one costs little on average.
	restFactor = 50
	maxRest    = time.Minute
)

// check looks for a copy of the target and deals with it. It returns how long to wait before the next check.
func (w *Watcher) check(ctx context.Context, t *target) (rest time.Duration) {
	resource, err := groups.Resolve(t.resource, t.siblings, t.cluster, t.node)
	settings := w.cfg.Settings()
	if err != nil || settings == nil {
		return maxRest // the group's owner reports a spec that cannot be resolved
	}
	group := resourcetype.Identity{UID: t.group.Identity(), Namespace: t.group.Namespace, Name: t.group.Name}
	look := &monitor.Outside{Group: group, Resource: resource, Networks: state.NetworkInfo(settings)}
	began, found := time.Now(), ""
	err = w.cfg.Monitor.Exclusive(ctx, look, func(ctx context.Context, inst *resourcetype.Instance) (err error) {
		found, err = t.find(ctx, inst)
		return err
	})
	rest = min(restFactor*time.Since(began), maxRest)
	if err == nil && found != "" {
		stop := *look
		stop.Overlaps = overlapping(&t.resource.Spec)
		err = w.cfg.Monitor.Exclusive(ctx, &stop, func(ctx context.Context, inst *resourcetype.Instance) error { return w.handle(ctx, t, inst) })
	} else if err == nil {
		t.history.Checked(t.resource, false)
		w.setRunning(t, "")
	}
	if errors.Is(err, monitor.ErrInUse) {
		w.setRunning(t, "")
	} else if err != nil {
		// The inventory reports a host that lacks what the resource needs.
		w.cfg.Log.V(1).Info("Failed to check for a stray copy", "resource", resource.Resource.String(), "reason", err.Error())
	}
	if w.isRunning(t) {
		return 0 // its report refuses moves, and must end soon after the copy
	}
	return rest
}

func (t *target) find(ctx context.Context, inst *resourcetype.Instance) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, findTimeout)
	defer cancel()
	return t.finder.FindStray(ctx, inst)
}

// handle stops or reports a copy, while no resource that overlaps the target can run here. It looks again first: what the first look
// saw may have been such a resource.
func (w *Watcher) handle(ctx context.Context, t *target, inst *resourcetype.Instance) error {
	found, err := t.find(ctx, inst)
	if err != nil {
		return err
	}
	if found == "" {
		w.setRunning(t, "")
		return nil
	}
	current, err := w.current(t)
	if err != nil || current == nil {
		return err
	}
	t.history.Checked(t.resource, true)
	why := current.reasonToLeave(w.cfg.OtherManager)
	if sparer, ok := t.finder.(resourcetype.StraySparer); ok && why == "" {
		if why, err = sparer.SpareStray(ctx, inst); err != nil {
			return err
		}
	}
	if why != "" {
		w.setRunning(t, found+" outside Quorate's control; it is left running because "+why)
		return nil
	}
	if !w.isRunning(t) {
		w.setRunning(t, found+" outside Quorate's control; the agent is stopping it")
	}
	w.cfg.Log.Info("Stopping a stray copy of a resource", "resource", inst.Resource.String(), "copy", found)
	err = stopAndVerify(ctx, t, inst)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		w.cfg.Log.Error(err, "Failed to stop a stray copy; the resource may run on two nodes", "resource", inst.Resource.String())
		w.setRunning(t, found+" outside Quorate's control; stop it on the host, because the agent failed to: "+err.Error())
	default:
		w.setStopped(t, found)
	}
	return nil
}

// stopAndVerify gives the copy the time of an ordinary stop: each report of progress renews the pending timeout.
func stopAndVerify(ctx context.Context, t *target, inst *resourcetype.Instance) error {
	limited, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timeout := time.AfterFunc(inst.PendingTimeout, func() { cancel(errors.New("the stop has exceeded pendingTimeout")) })
	defer timeout.Stop()
	inst.Progress = func(string) { timeout.Reset(inst.PendingTimeout) }
	if err := t.finder.StopStray(limited, inst); err != nil {
		return cmp.Or(context.Cause(limited), err)
	}
	left, err := t.find(ctx, inst)
	if err == nil && left != "" {
		return errors.New("it is still there after the stop")
	}
	return err
}

// current reads the target again, because maintenance may have begun since it was listed. It returns nil if the resource is gone
// or has been edited.
func (w *Watcher) current(t *target) (*target, error) {
	objects := w.cfg.Objects()
	if objects == nil {
		return nil, errors.New("the cluster's objects are not available")
	}
	targets, err := w.listTargets(objects)
	i := slices.IndexFunc(targets, func(now *target) bool {
		return now.resource.UID == t.resource.UID && now.resource.Generation == t.resource.Generation
	})
	if i < 0 {
		return nil, err
	}
	return targets[i], nil
}
