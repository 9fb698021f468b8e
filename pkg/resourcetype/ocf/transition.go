package ocf

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/crm"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// transition is a sequence of actions on this node's instance, in Pacemaker's order: demote, stop, start, promote.
type transition struct {
	crm.Transition
	// audience are the peers that get the notifications.
	audience []string
}

// plan asks the peers for their roles, and begins a transition in which this node's instance has the given role.
func (i *local) plan(ctx context.Context, role crm.Role) *transition {
	t := &transition{}
	add := func(node string, role crm.Role) {
		if role == crm.Promoted {
			t.Promoted = append(t.Promoted, node)
		} else if role.Active() {
			t.Unpromoted = append(t.Unpromoted, node)
		}
	}
	for _, node := range i.exchange(ctx) {
		if role := i.state.Members[node].Role; role.Active() {
			add(node, role)
			t.audience = append(t.audience, node)
		}
	}
	add(i.clone.Self, role)
	return t
}

func (i *local) onlySelf() []string { return []string{i.clone.Self} }

// demote returns an error unless the agent confirms that the instance is no longer promoted.
func (i *local) demote(ctx context.Context, t *transition) error {
	if i.state.Promotion.Node != i.clone.Self {
		// The peers follow another node by now. Some agents, such as mysql, would stop replicating from it.
		t = &transition{Transition: t.Transition}
	}
	if i.mem.inherited != "demote" {
		i.notify(ctx, t, "pre", "demote", true)
		if err := i.act(ctx, "demote", &t.Transition); err != nil {
			return err
		}
	}
	i.mem.inherited = ""
	role, detail := i.observe(ctx)
	if role != crm.Unpromoted && role != crm.Stopped {
		return fmt.Errorf("the demote action succeeded, but %w", detail)
	}
	if err := i.change(ctx, func(m *crm.Member) { m.Role, m.Demoted = role, true }); err != nil {
		return err
	}
	i.notify(ctx, t, "post", "demote", role.Active())
	return nil
}

// stop stops the instance, by force if the agent fails to. The next start takes its parameters from the spec.
func (i *local) stop(ctx context.Context, t *transition) error {
	i.notify(ctx, t, "pre", "stop", true)
	err := i.act(ctx, "stop", &t.Transition)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil:
		err = i.confirmStop(ctx)
	default:
		i.inst.Log.Info("An OCF agent's stop action failed; killing the instance", "reason", err.Error())
		err = i.kill(ctx)
	}
	if err != nil {
		return err
	}
	if err := cmp.Or(i.setRole(ctx, crm.Stopped), i.gone(ctx)); err != nil {
		return err
	}
	i.notify(ctx, t, "post", "stop", false)
	return nil
}

// errCrashed marks an instance that is known not to run, and that only a promotion or an operator can recover.
var errCrashed = errors.New("the instance crashed in the promoted role, and recovers if it is promoted again; if another node " +
	"has been promoted, replace this node's data with a copy from there, which loses the writes that only this node has")

// start starts the instance unpromoted.
func (i *local) start(ctx context.Context, t *transition) error {
	if err := i.enrol(ctx, false); err != nil {
		return err
	}
	i.notify(ctx, t, "pre", "start", false)
	before := i.currentPromotion()
	if err := i.act(ctx, "start", &t.Transition); err != nil {
		if i.mem.crashedPromoted && !i.populated() {
			return fmt.Errorf("%w: %w", errCrashed, err)
		}
		return err
	}
	if role, detail := i.observe(ctx); role != crm.Unpromoted {
		return fmt.Errorf("the start action succeeded, but %w", detail)
	}
	if err := i.change(ctx, func(m *crm.Member) { m.Role, m.Follows, m.Demoted = crm.Unpromoted, before.Stamp, false }); err != nil {
		return err
	}
	i.notify(ctx, t, "post", "start", true)
	return nil
}

// promote runs the agent's election and its promote action.
func (i *local) promote(ctx context.Context, t *transition) error {
	// An agent may wait for an attribute from every active instance, as pgsqlms does for their log positions. So the notification
	// is repeated without the peers that did not finish it.
	for {
		failed := i.notify(ctx, t, "pre", "promote", true)
		if len(failed) == 0 || slices.Contains(failed, i.clone.Self) {
			break
		}
		t.Promoted, t.Unpromoted, t.Demote = without(t.Promoted, failed...), without(t.Unpromoted, failed...), without(t.Demote, failed...)
	}
	if err := cmp.Or(ctx.Err(), i.inst.MayStart()); err != nil {
		return fmt.Errorf("not promoting %s: %w", i.agent, err)
	}
	if err := i.setRole(ctx, crm.Promoting); err != nil {
		return err
	}
	if err := i.act(ctx, "promote", &t.Transition); err != nil {
		return i.refused(ctx, t, err)
	}
	return i.completePromotion(ctx, t)
}

// completePromotion follows a promote action that has succeeded.
func (i *local) completePromotion(ctx context.Context, t *transition) error {
	state, err := i.update(ctx, func(s *crm.State) { s.RecordPromotion(i.clone.Self, time.Now()) })
	if err != nil {
		return err
	}
	i.state = state
	i.notify(ctx, &transition{Transition: t.Transition}, "post", "promote", true) // the peers run theirs in follow
	if role, detail := i.observe(ctx); role != crm.Promoted {
		return fmt.Errorf("the promote action succeeded, but %w", i.unexpected(detail))
	}
	return nil
}

// refused returns a resourcetype.RefusedError if the promote action has left the instance unpromoted.
func (i *local) refused(ctx context.Context, t *transition, err error) error {
	// A promotion that was killed may still complete. An instance that was recovered first may have been writable meanwhile.
	if codeOf(err) == noExitCode || len(t.Stop) > 0 {
		return err
	}
	if role, _ := i.observe(ctx); role != crm.Unpromoted {
		return err
	}
	refusal := &resourcetype.RefusedError{Err: err}
	for _, node := range t.audience {
		if i.state.ScoreAttribute(i.clone.Resource, node).Writer == i.clone.Self && i.score(node) > max(0, i.score(i.clone.Self)) {
			refusal.Better = append(refusal.Better, node)
		}
	}
	return cmp.Or[error](i.setRole(ctx, crm.Unpromoted), refusal)
}

// restart brings an instance that is stopped, failed or outdated to the unpromoted role.
func (i *local) restart(ctx context.Context, t *transition, role crm.Role) error {
	t.Start = i.onlySelf()
	if role == crm.Stopped && !i.self().Role.Active() && !i.outdated() {
		return i.start(ctx, t)
	}
	t.Stop = i.onlySelf()
	if i.mem.crashedPromoted || role == crm.Promoted {
		t.Promoted, t.Demote = append(t.Promoted, i.clone.Self), i.onlySelf()
	} else {
		t.Unpromoted = append(t.Unpromoted, i.clone.Self)
	}
	if role == crm.Failed || role == crm.Stopped && i.self().Role.Active() {
		i.countFailure(ctx)
	}
	if err := i.setRole(ctx, crm.Failed); err != nil {
		return err
	}
	if len(t.Demote) > 0 {
		_ = i.demote(ctx, t) // the stop ends the role in any case
	}
	if err := i.stop(ctx, t); err != nil {
		return err
	}
	return i.start(ctx, t)
}

// countFailure keeps the number that crm_failcount reports. Nothing else depends on it.
func (i *local) countFailure(ctx context.Context) {
	key := crm.FailCountKey(i.clone.Resource, i.clone.Self)
	_, _ = i.store().Update(ctx, i.clone, func(s *crm.State) error {
		old, _ := s.Get(key)
		return s.Write(crm.Attribute{Key: key, Value: strconv.Itoa(int(crm.ParseScore(old.Value)) + 1), Writer: i.clone.Self}, time.Now())
	})
}
