// Package conformance tests a driver against the protocol by starting and stopping a real resource on this host.
package conformance

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/driver"
	"github.com/quorate/quorate/pkg/cgroup"
)

// cleanUpTimeout bounds the removal of the test's processes.
const cleanUpTimeout = 10 * time.Second

// Options configure a test.
type Options struct {
	Path       string
	Parameters map[string]string
	// Timeout is the longest time that an action may take without a result or a progress message.
	Timeout time.Duration
	// CgroupRoot is the cgroup in which the test creates its own.
	CgroupRoot string
	// Report receives one line for each step.
	Report io.Writer
}

type test struct {
	Options
	cgroup, service *cgroup.Cgroup
	stateDir        string
	output          *output
	contained       bool
	// begun is true while the resource may need to be stopped.
	begun bool
}

type step struct {
	name string
	run  func(context.Context) error
}

// Run tests the driver, and returns its first fault. It stops the resource in any case.
func Run(ctx context.Context, o Options) (err error) {
	t := &test{Options: o, cgroup: cgroup.At(filepath.Join(o.CgroupRoot, "quorate-driver-test-"+rand.Text()))}
	t.service = cgroup.At(filepath.Join(t.cgroup.Path(), "service"))
	if err := cmp.Or(cgroup.Check(o.CgroupRoot), t.cgroup.Create()); err != nil {
		return fmt.Errorf("%w: run the test as root on a host with cgroup v2", err)
	}
	defer func() { err = errors.Join(err, t.cleanUp(context.WithoutCancel(ctx))) }()
	if t.stateDir, err = os.MkdirTemp("", "quorate-driver-test-"); err != nil {
		return err
	}
	if t.output, err = newOutput(); err != nil {
		return err
	}
	for _, s := range []step{
		{"describe declares protocol " + driver.Version + " and the given parameters", t.describe},
		{"validate accepts the parameters", func(ctx context.Context) error { return t.expect(ctx, driver.Validate, driver.OK) }},
		{"the health checks report stopped before the start", t.stopped},
		{"an unknown action fails", func(ctx context.Context) error { return t.expect(ctx, "noSuchAction", driver.Failed) }},
		{"stopping a stopped resource succeeds", t.stopAgain},
		{"online starts the resource", t.online},
		{"offline stops the resource", t.offline},
		{"online starts it again", t.online},
		{"a forced stop ends the resource", t.kill},
		{"online recovers from the forced stop", t.online},
		{"offline stops it again", t.offline},
	} {
		if err := s.run(ctx); err != nil {
			_, _ = fmt.Fprintf(o.Report, "FAIL  %s\n", s.name)
			return fmt.Errorf("%w%s", err, t.output.last())
		}
		_, _ = fmt.Fprintf(o.Report, "ok    %s\n", s.name)
	}
	return nil
}

func (t *test) cleanUp(ctx context.Context) error {
	var errs []error
	if t.begun {
		errs = append(errs, killAll(ctx, t.service))
		stop := driver.Terminate
		if t.contained {
			stop = driver.Offline // the declaration may be wrong
		}
		if _, err := t.call(ctx, stop, driver.OK); err != nil && !t.contained {
			errs = append(errs, fmt.Errorf("the resource may still run, so stop it by hand: %w", err))
		}
	}
	errs = append(errs, killAll(ctx, t.cgroup), os.RemoveAll(t.stateDir))
	if t.output != nil {
		t.output.close()
	}
	return errors.Join(errs...)
}

func killAll(ctx context.Context, c *cgroup.Cgroup) error {
	ctx, cancel := context.WithTimeout(ctx, cleanUpTimeout)
	defer cancel()
	return c.Kill(ctx)
}

// call runs an action. It also reports the faults that the agent tolerates.
func (t *test) call(ctx context.Context, action driver.Action, want driver.Result) (driver.Reply, error) {
	ctx, cancel := t.output.guard(ctx)
	defer cancel()
	var leftovers []int
	c := driver.Call{
		Path: t.Path, Action: action, Parameters: t.Parameters, Timeout: t.Timeout, Output: t.output.file,
		Cgroup: cgroup.At(filepath.Join(t.cgroup.Path(), "action")), OnLeftovers: func(pids []int) { leftovers = pids },
		Env: []string{
			"QUORATE_CLUSTER=test", "QUORATE_NODE=test", "QUORATE_NAMESPACE=test", "QUORATE_GROUP=test", "QUORATE_RESOURCE=test",
			"QUORATE_EPOCH=1", "QUORATE_STATE_DIR=" + t.stateDir,
		},
	}
	switch action {
	case driver.Describe:
		c.Parameters, c.Env, c.Timeout = nil, nil, min(t.Timeout, driver.DescribeTimeout)
	case driver.Validate:
		c.Env, c.Timeout = nil, min(t.Timeout, driver.DescribeTimeout)
	case driver.Online:
		c.Cgroup = t.service
	default:
	}
	reply, err := c.Run(ctx)
	switch {
	case err != nil:
		return reply, err
	case reply.Result != want:
		return reply, fmt.Errorf("%s replied %s (%s), but must reply %s", &c, reply.Result, cmp.Or(reply.Message, "no message"), want)
	case reply.Escaped:
		return reply, fmt.Errorf("%s wrote control characters or invalid UTF-8 in its reply: write plain text", &c)
	case len(leftovers) > 0:
		return reply, fmt.Errorf("%s left the processes %v behind: only online may do that, so wait for them", &c, leftovers)
	}
	return reply, nil
}

func (t *test) expect(ctx context.Context, action driver.Action, want driver.Result) error {
	_, err := t.call(ctx, action, want)
	return err
}

func (t *test) checks(ctx context.Context, want driver.Result) error {
	if err := t.expect(ctx, driver.IsAlive, want); err != nil {
		return err
	}
	return t.expect(ctx, driver.LooksAlive, want)
}

func (t *test) stopped(ctx context.Context) error { return t.checks(ctx, driver.Stopped) }

func (t *test) describe(ctx context.Context) error {
	reply, err := t.call(ctx, driver.Describe, driver.OK)
	if err != nil {
		return err
	}
	t.contained = reply.Description.Contained
	return reply.Description.CheckNames(slices.Sorted(maps.Keys(t.Parameters)))
}

func (t *test) stopAgain(ctx context.Context) error {
	if err := t.expect(ctx, driver.Offline, driver.OK); err != nil || t.contained {
		return err
	}
	return t.expect(ctx, driver.Terminate, driver.OK)
}

func (t *test) online(ctx context.Context) error {
	t.begun = true
	if err := t.expect(ctx, driver.Online, driver.OK); err != nil {
		return err
	}
	if populated, err := t.service.Populated(); err != nil || t.contained && !populated {
		return cmp.Or(err, errors.New(`the driver declares "contained yes", but online left no process running: declare "contained no"`))
	}
	return t.checks(ctx, driver.OK)
}

func (t *test) offline(ctx context.Context) error {
	if err := t.expect(ctx, driver.Offline, driver.OK); err != nil {
		return err
	}
	if pids, err := t.service.Processes(); err != nil || len(pids) > 0 {
		return cmp.Or(err, fmt.Errorf("offline replied ok while the processes %v still ran: the agent would kill them, so wait until they exit", pids))
	}
	return t.ended(ctx)
}

// kill stops the resource as the agent does after a failure.
func (t *test) kill(ctx context.Context) error {
	if err := killAll(ctx, t.service); err != nil {
		return err
	}
	if !t.contained {
		if err := t.expect(ctx, driver.Terminate, driver.OK); err != nil {
			return err
		}
		return t.ended(ctx)
	}
	if err := t.ended(ctx); err != nil {
		return fmt.Errorf(`the driver declares "contained yes", and its processes were killed: %w`, err)
	}
	return nil
}

// ended empties the state directory as the agent does after a stop, and confirms the stop.
func (t *test) ended(ctx context.Context) error {
	if err := cmp.Or(os.RemoveAll(t.stateDir), os.Mkdir(t.stateDir, 0o700)); err != nil {
		return err
	}
	err := t.stopped(ctx)
	t.begun = err != nil
	return err
}
