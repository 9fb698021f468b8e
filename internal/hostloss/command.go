package hostloss

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/plural"
	"github.com/quorate/quorate/internal/tick"
)

// DefaultTimeout leaves time for a rebuild of the API.
const DefaultTimeout = 5 * time.Minute

// Help describes the flag --gone in both command lines.
const Help = `With --gone, the command restores service after hosts are lost for good, whether or not the cluster
has quorum. It lists what may be lost, and asks once. As far as needed, it then forces quorum, confirms
that the hosts are off, promotes the most recent surviving replicas, starts resources from the newest
surviving checkpoints, and rebuilds a standalone cluster's API. It refuses while a named host answers.
If it is interrupted, run it again.`

const (
	defaultReason = "declared gone by an operator"
	// maxReason is the shortest of the limits that the requests have.
	maxReason = 512

	pollInterval = 500 * time.Millisecond
	// repeatAfter is when a step is taken again if it is still needed. An agent that restarts forgets a consent.
	repeatAfter = 10 * time.Second
	retryAfter  = 2 * time.Second
	maxFailures = 3
	// stuckAfter is how long obstacles at which nobody works must last before the command gives up.
	stuckAfter      = 40 * time.Second
	withdrawTimeout = 10 * time.Second
)

// Command is one run of `quorum force --gone`.
type Command struct {
	Cluster Cluster
	Gone    []string
	// Reason says how the operator knows that the hosts are off. It is optional.
	Reason string
	DryRun bool
	// Timeout counts from the operator's answer.
	Timeout time.Duration
	Out     io.Writer
	// Confirm returns nil if the operator says yes.
	Confirm func(question string) error
}

// Run returns nil once every group that should run does. It returns a RefusedError only if it has changed nothing.
func (c *Command) Run(ctx context.Context) error {
	gone, err := parseNames(c.Gone)
	if err != nil {
		return RefusedError{err}
	}
	reason := cmp.Or(strings.TrimSpace(c.Reason), defaultReason)
	if len(reason) > maxReason {
		return RefusedError{fmt.Errorf("flag --reason: the text is longer than %d bytes", maxReason)}
	}

	p, s, err := c.plan(ctx, gone)
	if err != nil {
		return err
	}
	if err := p.write(c.Out, s); err != nil {
		return err
	}
	if c.DryRun {
		_, err := fmt.Fprintln(c.Out, "Nothing was changed.")
		return err
	}
	if err := c.Confirm("Are you certain that " + plural.Clause(gone, "is", "are") + " off, and will stay off?"); err != nil {
		return RefusedError{err}
	}

	// The operator may have thought for hours.
	later, _, err := c.plan(ctx, gone)
	if err != nil {
		return err
	}
	if !p.covers(later) {
		return RefusedError{errors.New("nothing was changed: more may be lost than the list above shows; repeat the command")}
	}
	return c.carryOut(ctx, p, reason)
}

// state observes the cluster. Both the API and an agent's copy of it can show an old view, so the check is made here.
func (c *Command) state(ctx context.Context, probe []string) (*State, error) {
	s, err := c.Cluster.Observe(ctx, probe)
	if err != nil {
		return nil, err
	}
	s.doubtOldView()
	return s, nil
}

func (c *Command) plan(ctx context.Context, gone []string) (*plan, *State, error) {
	s, err := c.state(ctx, gone)
	if err != nil {
		return nil, nil, fmt.Errorf("nothing was changed: %w", err)
	}
	p, err := newPlan(s, gone)
	if err != nil {
		return nil, nil, RefusedError{fmt.Errorf("nothing was changed: %w", err)}
	}
	return p, s, nil
}

func (c *Command) carryOut(ctx context.Context, p *plan, reason string) error {
	limited, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	r := &run{
		Command: c, plan: p, reason: reason, began: time.Now(), lastChange: time.Now(),
		attempts: map[string]*attempt{}, promoted: map[string]string{}, shown: map[string]string{},
	}
	err := r.follow(limited)

	cleanup, cancelCleanup := context.WithTimeout(context.WithoutCancel(ctx), withdrawTimeout)
	defer cancelCleanup()
	if err := errors.Join(err, c.Cluster.Withdraw(cleanup)); err != nil {
		return err
	}

	_, err = fmt.Fprintf(c.Out, "Service is restored without %s.\n", p.names())
	return err
}

// run takes the steps of a plan until the groups run.
type run struct {
	*Command
	plan   *plan
	reason string
	// lastChange is when the command last had something new to say, or a step to take.
	began, lastChange time.Time
	// attempts are by the text of their steps, promoted is the argument of plan.next, and shown has the last line about each obstacle.
	attempts map[string]*attempt
	promoted map[string]string
	shown    map[string]string
}

// attempt is the history of a step.
type attempt struct {
	// needed is since when every observation has called for the step. again is the earliest time for a repetition.
	needed, again time.Time
	failures      int
	done          bool
}

func (r *run) follow(ctx context.Context) error {
	var left []obstacle
	for {
		now, err := r.observe(ctx)
		if err != nil {
			return err
		}
		if ctx.Err() == nil {
			left = now.obstacles
		}

		pending, err := r.take(ctx, now.steps)
		if err != nil && ctx.Err() == nil {
			return err
		}
		if !pending && len(now.obstacles) == 0 {
			return nil
		}

		stuck := r.report(now.obstacles)
		if !pending && stuck && time.Since(r.lastChange) >= stuckAfter {
			return failure("not every group can run", left)
		}
		if tick.Sleep(ctx, pollInterval) != nil {
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return failure(fmt.Sprintf("service was not restored within %s; repeat the command to continue", r.Timeout), left)
			}
			return failure("the command was interrupted; repeat it to continue", left)
		}
	}
}

// observe returns what to do now. A failed observation calls for no step, and is no reason to give up.
func (r *run) observe(ctx context.Context) (round, error) {
	s, unknown := r.state(ctx, nil)
	if unknown != nil {
		return waitingFor(unknown.Error()), nil
	}
	for _, name := range r.plan.gone {
		if evidence := s.Answers[name]; evidence != "" {
			return round{}, fmt.Errorf("stopped, because %s is back: %s. The steps above remain in effect; check the cluster's status", name, evidence)
		}
		if s.Objects.Node(name) == nil {
			return waitingFor("the cluster no longer lists " + name), nil
		}
	}
	return r.plan.next(s, r.reason, r.promoted), nil
}

func waitingFor(text string) round {
	return round{obstacles: []obstacle{{name: "statuses", text: text}}}
}

// take carries out the steps that are due, and reports whether any step is still needed.
func (r *run) take(ctx context.Context, steps []step) (pending bool, err error) {
	needed := map[string]bool{}
	for _, s := range steps {
		needed[s.text] = true
	}
	for text, a := range r.attempts {
		if !needed[text] {
			a.needed = time.Time{}
		}
	}

	for _, s := range steps {
		a := cmp.Or(r.attempts[s.text], &attempt{})
		r.attempts[s.text] = a
		if a.done && s.once {
			continue
		}

		pending = true
		if a.needed.IsZero() {
			a.needed = time.Now()
		}
		if time.Since(a.needed) >= s.after && !time.Now().Before(a.again) {
			if err := r.attempt(ctx, s, a); err != nil {
				return true, err
			}
		}
	}
	return pending, nil
}

func (r *run) attempt(ctx context.Context, s step, a *attempt) error {
	if a.again.IsZero() {
		r.say(s.text)
	}
	if s.promotes != "" {
		r.promoted[s.promotes] = s.node // also after an error, which may have hidden a success
	}

	err := s.do(ctx, r.Cluster, r.Out)
	r.lastChange = time.Now()
	if err == nil {
		a.done = true
		a.failures = 0
		a.again = time.Now().Add(repeatAfter)
		return nil
	}

	a.failures++
	a.again = time.Now().Add(retryAfter)
	if s.final || a.failures == maxFailures {
		return fmt.Errorf("%s: %w\nThe steps before it remain in effect; repeat the command to continue", s.text, err)
	}
	return nil
}

// report prints what has changed, and reports whether all obstacles are stuck.
func (r *run) report(obstacles []obstacle) (stuck bool) {
	stuck = true
	for _, o := range obstacles {
		stuck = stuck && o.stuck
		if r.shown[o.name] != o.text {
			r.shown[o.name] = o.text
			r.say(o.text)
		}
	}
	return stuck
}

func (r *run) say(text string) {
	r.lastChange = time.Now()
	_, _ = fmt.Fprintf(r.Out, "%6.1fs  %s\n", time.Since(r.began).Seconds(), text) // a closed pipe must not stop a recovery
}

func failure(what string, left []obstacle) error {
	for _, o := range left {
		what += "\n  " + o.text
	}
	return errors.New(what)
}
