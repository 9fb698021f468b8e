package roll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// settings are the flags that affect each host.
type settings struct {
	timeout, settle time.Duration
	ignore          []string
	allowDowntime   bool
}

// roller takes the hosts of a record through their phases.
type roller struct {
	settings
	cluster cluster
	// execute runs the operator's command for a node.
	execute func(context.Context, *snapshot.Objects, *v1alpha1.Node) error
	log     func(text string)
	// server is the host part of the API server's URL.
	server string
	record record
}

// run takes the lock if the annotation still has the value previous, and continues until the end or the first failure.
func (r *roller) run(ctx context.Context, previous string) error {
	if err := r.store(ctx, r.record.encode(), func(stored string) bool { return stored == previous }); err != nil {
		return err
	}
	for len(r.record.remaining()) > 0 {
		if err := r.step(ctx); err != nil {
			return r.stop(ctx, err)
		}
	}
	return nil
}

// step completes one phase and stores the next. Each phase can be repeated.
func (r *roller) step(ctx context.Context) error {
	switch t := r.record.Current; {
	case t == nil:
		return r.selectNext(ctx)
	case t.Phase == draining:
		return r.drainAndRun(ctx, t)
	case t.Phase == running:
		return r.resolveUnknown(ctx, t)
	default:
		return r.resume(ctx, t)
	}
}

func (r *roller) selectNext(ctx context.Context) error {
	o, err := r.await(ctx, "the cluster is not healthy", 0, func(o *snapshot.Objects) []string { return unhealthy(o, r.ignore) })
	if err != nil {
		return err
	}
	order := apiHostLast(o, r.record.Pending, r.server)
	r.record.Pending = order[1:]
	if n := o.Node(order[0]); n != nil {
		r.record.Current = &turn{Node: n.Name, Phase: draining, Availability: cmp.Or(n.Spec.Availability, v1alpha1.AvailabilityAvailable)}
		r.record.Current.NodeID = n.Status.ID
	} else {
		r.log(order[0] + ": skipped, because it has left the cluster")
	}
	return r.save(ctx)
}

// assess returns the impact of taking a node out, or an error if the operator has not accepted it.
func (s *settings) assess(o *snapshot.Objects, node string) (impact, error) {
	cost, err := impactOf(o, o.Node(node), time.Now())
	if err == nil && len(cost.downtime) > 0 && !s.allowDowntime {
		err = fmt.Errorf("%s is needed:%s\nuse --allow-downtime to accept this", node, indented(cost.downtime))
	}
	return cost, err
}

// drain returns the objects once the node is empty and its groups serve elsewhere.
func (r *roller) drain(ctx context.Context, t *turn) (*snapshot.Objects, error) {
	o, err := r.await(ctx, "the cluster is not healthy", 0, func(o *snapshot.Objects) []string { return r.problems(o, t) })
	if err != nil {
		return nil, err
	}
	cost, err := r.assess(o, t.Node)
	if err != nil {
		return nil, err
	}
	// Groups that an earlier attempt has stopped are no longer part of the prediction.
	stopped := slices.DeleteFunc(t.Interrupted, func(name string) bool {
		g := findGroup(o, name)
		return g == nil || serves(g)
	})
	t.Interrupted = slices.Concat(stopped, cost.interrupted)
	r.log(t.Node + ": draining")
	if err := r.setAvailability(ctx, t.Node, v1alpha1.AvailabilityDrained); err != nil {
		return nil, err
	}
	defer func(usual time.Duration) { r.timeout = usual }(r.timeout)
	r.timeout += cost.machineTime
	return r.await(ctx, t.Node+" is not drained", r.settle, func(o *snapshot.Objects) []string {
		return append(undrained(o, t), r.problems(o, t)...)
	})
}

func undrained(o *snapshot.Objects, t *turn) []string {
	if o.Node(t.Node).Spec.Availability != v1alpha1.AvailabilityDrained {
		return []string{"another user or a GitOps tool has reverted the drain of " + t.Node}
	}
	var left []string
	// The first problem is logged whenever it changes, so the progress of migrations comes before the groups.
	for _, r := range o.Resources {
		g := o.Group(snapshot.GroupKeyOf(r))
		if r.Status.Migration != nil && g != nil && snapshot.Holds(g, t.Node) && !slices.Contains(t.Interrupted, key(g)) {
			left = append(left, key(g)+": "+overview.DescribeMigration(r.Status.Migration))
		}
	}
	for _, g := range o.Groups {
		if snapshot.Holds(g, t.Node) && !slices.Contains(t.Interrupted, key(g)) {
			left = append(left, key(g)+" is still on "+t.Node)
		}
	}
	return left
}

// problems lists what is wrong while a node is drained. That node must be a member even if it is ignored.
func (r *roller) problems(o *snapshot.Objects, t *turn) []string {
	if missing := absence(o.Node(t.Node)); missing != nil {
		return missing
	}
	return unhealthy(o, slices.Concat(r.ignore, t.Interrupted))
}

func (r *roller) drainAndRun(ctx context.Context, t *turn) error {
	o, err := r.drain(ctx, t)
	if err != nil {
		return err
	}
	n := o.Node(t.Node)
	t.Phase, t.BootID = running, n.Status.Agent.BootID
	// One attempt only: after an outage of the API server, the checks of the drain would be out of date.
	if err := r.cluster.swap(ctx, r.record.encode(), r.holds); err != nil {
		t.Phase = draining
		return fmt.Errorf("recording the start of the command: %w", err)
	}
	r.log(t.Node + ": running the command")
	switch err := r.execute(ctx, o, n); {
	case err == nil:
	case ctx.Err() != nil:
		return errInterrupted
	case r.record.Reboot && errors.Is(err, errDisconnected):
		// A reboot may cut ssh off, but ssh also has this status if it never connected. Only a new boot ID tells them apart.
		r.log(t.Node + ": " + err.Error())
		if err := r.awaitReturn(ctx, t, 0); err != nil {
			return err
		}
	default:
		t.Phase = draining
		return fmt.Errorf("the command failed for %s: %w", t.Node, err)
	}
	t.Phase = returning
	return r.save(ctx)
}

// resolveUnknown decides whether to repeat a command whose result was lost, as when it rebooted the operator's own machine.
func (r *roller) resolveUnknown(ctx context.Context, t *turn) error {
	o, err := r.await(ctx, t.Node+" is not back", r.settle, func(o *snapshot.Objects) []string { return absence(o.Node(t.Node)) })
	if err != nil {
		return err
	}
	t.Phase = draining
	if r.record.Reboot && rebooted(o, t) {
		r.log(t.Node + ": has rebooted, so the command is not repeated")
		t.Phase = returning
	}
	return r.save(ctx)
}

func rebooted(o *snapshot.Objects, t *turn) bool {
	agent := o.Node(t.Node).Status.Agent
	return agent != nil && agent.BootID != "" && agent.BootID != t.BootID
}

func (r *roller) awaitReturn(ctx context.Context, t *turn, settle time.Duration) error {
	_, err := r.await(ctx, t.Node+" is not back", settle, func(o *snapshot.Objects) []string {
		problems := r.problems(o, t)
		if len(problems) == 0 && r.record.Reboot && !rebooted(o, t) {
			return []string{t.Node + " has not rebooted"}
		}
		return problems
	})
	return err
}

func (r *roller) resume(ctx context.Context, t *turn) error {
	if err := r.awaitReturn(ctx, t, r.settle); err != nil {
		return err
	}
	r.log(fmt.Sprintf("%s: setting it back to %s", t.Node, t.Availability))
	if err := r.setAvailability(ctx, t.Node, t.Availability); err != nil {
		return err
	}
	_, err := r.await(ctx, "the cluster is not healthy", r.settle, func(o *snapshot.Objects) []string { return unhealthy(o, r.ignore) })
	if err != nil {
		return err
	}
	r.log(t.Node + ": done")
	r.record.Current = nil
	return r.save(ctx)
}

// stop marks the roll as stopped, and adds to the cause what the operator can do. The current host stays as it is, because it
// may be unfit for groups.
func (r *roller) stop(ctx context.Context, cause error) error {
	if errors.Is(cause, errLockLost) {
		return cause
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), await.CleanupTimeout)
	defer cancel()
	stopped, force := r.record, ""
	stopped.Holder = ""
	if r.store(ctx, stopped.encode(), r.holds) != nil {
		force = " --force"
	}
	return fmt.Errorf(manual.Commands("%w\nthe roll has stopped; not done: %s\nrepeat the command line with --continue%s, or run `kubectl quorate roll --abort%s`"),
		cause, cmp.Or(strings.Join(stopped.remaining(), ", "), "releasing the lock"), force, force)
}
