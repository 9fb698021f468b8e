package ocf

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/crm"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// The delay before another attempt to start an instance doubles between these bounds.
const (
	firstRetry = time.Second
	lastRetry  = 30 * time.Second
)

// reasonNotElected means that the promotion scores do not allow a running instance's promotion.
const reasonNotElected = "NotElected"

// Promotes implements resourcetype.Promotable.
func (t *Type) Promotes(spec json.RawMessage) bool {
	var s v1alpha1.ResourceSpec
	return json.Unmarshal(spec, &s) == nil && s.OCF != nil && s.OCF.Promotable != nil
}

// Reconcile implements resourcetype.Promotable.
func (t *Type) Reconcile(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) (resourcetype.InstanceState, error) {
	i, err := t.resume(ctx, inst, goal)
	if err != nil {
		return resourcetype.InstanceState{Role: v1alpha1.RoleStopped}, err
	}
	_ = outlog.Bound(outlog.Path(inst)) // the next call tries again
	stop := i.keepPushing(ctx)
	if goal.Promoted || goal.Frozen {
		err = i.watch(ctx)
	} else {
		err = i.keepUnpromoted(ctx)
	}
	stop()
	state := i.report(err)
	if errors.Is(err, errCrashed) {
		state.Ready, err = state.Score > 0, nil // Promote recovers it
	}
	return state, err
}

// monitorDue reports whether it is time for a monitor action. Agents set the scores there, so a promoted instance runs it more often
// after a change of the members, until all replicas are in sync.
func (i *local) monitorDue(ctx context.Context) bool {
	interval := i.monitorInterval(ctx)
	if !i.self().Role.Active() || i.contained() && !i.populated() {
		interval = min(interval, firstRetry)
	}
	if i.goal.Promoted {
		for _, node := range i.peers() {
			if m := i.state.Members[node]; m != i.mem.seen[node] {
				return true
			} else if m.Role == crm.Unpromoted && i.replica(node) != resourcetype.ReplicaInSync {
				interval = min(interval, max(firstRetry, time.Since(i.mem.changed)/4))
			}
		}
	}
	return time.Since(i.mem.monitored) >= interval
}

// watch only observes the instance. The health checks decide about a promoted one that has failed.
func (i *local) watch(ctx context.Context) error {
	if !i.record.Begun && !i.goal.Promoted {
		return nil
	}
	if i.record.Begun && !i.monitorDue(ctx) {
		return i.mem.failure
	}
	if err := i.enrol(ctx, true); err != nil { // another program may have deleted the record
		return err
	}
	role, detail := i.observe(ctx)
	if role == "" {
		return detail
	}
	if i.goal.Promoted && role != crm.Promoted {
		role, detail = crm.Failed, i.unexpected(detail)
	}
	if i.mem.failure = nil; role == crm.Failed {
		i.mem.failure = detail
	}
	return cmp.Or(i.setRole(ctx, role), i.mem.failure)
}

func (i *local) keepUnpromoted(ctx context.Context) error {
	unpromoted := i.self().Role == crm.Unpromoted && i.record.Begun
	if i.mem.failure != nil && !unpromoted && time.Now().Before(i.mem.retryAt) {
		return i.mem.failure
	}
	if !unpromoted || i.outdated() || i.monitorDue(ctx) {
		err := i.converge(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if i.mem.failure = err; err != nil {
			i.mem.backoff = min(max(2*i.mem.backoff, firstRetry), lastRetry)
			i.mem.retryAt = time.Now().Add(i.mem.backoff)
			return err
		}
		i.mem.backoff = 0
	}
	return i.follow(ctx)
}

// converge asks the agent for the instance's role, and makes it unpromoted.
func (i *local) converge(ctx context.Context) error {
	if err := i.enrol(ctx, false); err != nil {
		return err
	}
	switch role, detail := i.observe(ctx); {
	case role == "":
		return detail
	case role == crm.Unpromoted && !i.outdated():
		return i.setRole(ctx, role)
	case role == crm.Promoted:
		return i.endRole(ctx)
	case i.awaitsRecovery():
		return cmp.Or(i.setRole(ctx, role), errCrashed)
	default:
		if role == crm.Failed {
			i.inst.Log.Info("An OCF instance has failed; restarting it", "reason", detail.Error())
		}
		return i.restart(ctx, i.plan(ctx, crm.Stopped), role)
	}
}

// awaitsRecovery reports whether the instance is a crashed primary that no other node has replaced. Its next promotion restarts it.
func (i *local) awaitsRecovery() bool {
	return i.mem.crashedPromoted && i.goal.Primary == i.clone.Self && i.score(i.clone.Self) > 0 && i.contained() && !i.populated()
}

// endRole demotes the instance. If that fails, it kills the instance and returns an error.
func (i *local) endRole(ctx context.Context) error {
	t := i.plan(ctx, crm.Promoted)
	t.Demote = i.onlySelf()
	err := i.demote(ctx, t)
	if err == nil || proc.Detached(ctx) {
		return err
	}
	return errors.Join(err, i.kill(context.WithoutCancel(ctx)))
}

// Promote implements resourcetype.Promotable.
func (t *Type) Promote(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) error {
	i, err := t.resume(ctx, inst, goal)
	if err != nil {
		return err
	}
	defer i.keepPushing(ctx)()
	if err := i.enrol(ctx, false); err != nil {
		return err
	}
	role, detail := i.observe(ctx)
	if role == "" {
		return detail
	}
	if role == crm.Promoted && i.self().Role == crm.Promoted && !i.outdated() {
		return nil
	}
	// In the recovery of a crashed primary, pgsqlms starts it writable before the promote action.
	if err := inst.MayStart(); err != nil {
		return fmt.Errorf("not promoting %s: %w", i.agent, err)
	}
	if err = i.takeRole(ctx, role); err != nil {
		if proc.Detached(ctx) {
			return err // the stored role makes Terminate kill the instance, unless the next agent completes the promotion
		}
		return errors.Join(err, i.endPromotion(context.WithoutCancel(ctx)))
	}
	i.mem.failure, i.mem.backoff = nil, 0
	return nil
}

// takeRole promotes an instance that has the given role.
func (i *local) takeRole(ctx context.Context, role crm.Role) error {
	if role == crm.Promoted && i.mem.inherited == "promote" && i.self().Role == crm.Promoting && !i.outdated() {
		t := i.plan(ctx, crm.Unpromoted)
		t.Promote = i.onlySelf()
		return i.completePromotion(ctx, t)
	}
	if role != crm.Unpromoted || i.outdated() {
		t := i.plan(ctx, crm.Stopped)
		t.Promote = i.onlySelf()
		if err := i.restart(ctx, t, role); err != nil {
			return err
		}
		return i.promote(ctx, t)
	}
	t := i.plan(ctx, crm.Unpromoted)
	t.Promote = i.onlySelf()
	// Pacemaker demotes and promotes in one transition. pgsqlms recognises a switchover by that, and then checks that this
	// instance has all of the former primary's log.
	if former := i.state.Promotion.Node; i.state.Members[former].Demoted && slices.Contains(t.Unpromoted, former) {
		t.Promoted, t.Demote, t.Unpromoted = []string{former}, []string{former}, without(t.Unpromoted, former)
	}
	return i.promote(ctx, t)
}

// Demote implements resourcetype.Promotable.
func (t *Type) Demote(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) error {
	i, err := t.resume(ctx, inst, goal)
	if err != nil {
		return err
	}
	if i.self().Role != crm.Promoted {
		if role, _ := i.observe(ctx); role == crm.Unpromoted || role == crm.Stopped {
			return i.setRole(ctx, role)
		}
	}
	defer i.keepPushing(ctx)()
	return i.endRole(ctx)
}

// StopInstance implements resourcetype.Promotable.
func (t *Type) StopInstance(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) error {
	s, err := t.subject(inst)
	if err != nil {
		return err
	}
	if s.record.Begun {
		i, err := t.resume(ctx, inst, goal)
		if err != nil {
			return err
		}
		if err := i.retire(ctx); err != nil {
			return err
		}
	}
	mem := t.memory(inst)
	mem.retired.Store(true)
	mem.serving.Lock()
	defer mem.serving.Unlock()
	mem.failure, mem.backoff, mem.crashedPromoted = nil, 0, false
	if err := s.gone(ctx); err != nil {
		return err
	}
	return os.RemoveAll(string(s.store()))
}

func (i *local) retire(ctx context.Context) error {
	defer i.keepPushing(ctx)()
	if !i.self().Role.Active() && !i.populated() {
		if role, _ := i.observe(ctx); role == crm.Stopped || i.mem.crashedPromoted && i.contained() {
			return nil
		}
	}
	t := i.plan(ctx, crm.Unpromoted)
	t.Stop = i.onlySelf()
	return i.stop(ctx, t)
}

// replica returns ReplicaInSync for a peer with a positive score. An old score does not count: the peer must already have followed
// this promotion when the last monitor action began, which gave the agent the chance to correct it.
func (i *local) replica(node string) resourcetype.ReplicaState {
	switch m := i.state.Members[node]; {
	case m.Role != crm.Unpromoted:
		return resourcetype.ReplicaLost
	case m.Follows != i.state.Promotion.Stamp || m != i.mem.seen[node] || i.score(node) <= 0:
		return resourcetype.ReplicaBehind
	}
	return resourcetype.ReplicaInSync
}

// report describes the instance. failure is why Reconcile failed, or nil.
func (i *local) report(failure error) resourcetype.InstanceState {
	score, role := i.score(i.clone.Self), i.self().Role
	state := resourcetype.InstanceState{Role: v1alpha1.RoleStopped, Score: score}
	if i.spec.OCF.Promotable.Failover == v1alpha1.OCFFailoverTrustScores {
		state.Guarantee = resourcetype.GuaranteeTrusted
	}
	switch role {
	case crm.Promoted:
		state.Role, state.Ready, state.Replicas = v1alpha1.RolePrimary, true, map[string]resourcetype.ReplicaState{}
		for _, node := range i.peers() {
			state.Replicas[node] = i.replica(node)
		}
	case crm.Unpromoted:
		state.Role, state.Forcible = v1alpha1.RoleReplica, true
		state.Message = i.obstacle()
		if state.Ready = state.Message == ""; !state.Ready {
			state.Reason = reasonNotElected
		}
		state.Elected = state.Ready && state.Guarantee == resourcetype.GuaranteeTrusted && i.state.Promotion.Node == ""
	case crm.Stopped, crm.Promoting, crm.Failed:
	}
	if failure != nil {
		state.Reason, state.Message = v1alpha1.InstanceReasonFailed, failure.Error()
	}
	return state
}

// obstacle says why the scores do not allow this instance's promotion, or "". The first promotion decides whose data is kept, so it
// waits for the scores of all instances and needs the best one.
func (i *local) obstacle() string {
	force := manual.Commands("; kubectl quorate promote overrules this, and loses any writes that this node lacks")
	score := i.score(i.clone.Self)
	if score <= 0 {
		return fmt.Sprintf("%s has given this instance the promotion score %d, which is not positive%s", i.agent, score, force)
	}
	if i.state.Promotion.Node != "" {
		return ""
	}
	for _, n := range i.clone.Nodes {
		if !i.state.Members[n.Name].Role.Active() {
			return "the first promotion waits for the instance on " + n.Name + force
		}
		if i.score(n.Name) > score {
			return "the instance on " + n.Name + " has a better score for the first promotion" + force
		}
	}
	return ""
}
