package e2etest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// Test is one test on a lab. Its methods end the test on an error, unless they return one.
type Test struct {
	*testing.T
	*beside.Bed
	// Ctx ends at the suite's timeout. Unlike the context of testing.T, it is still valid during cleanup.
	Ctx      context.Context
	patience time.Duration
}

// Must ends the test if there is an error.
func (c *Test) Must(err error) {
	c.Helper()
	beside.Must(c.T, err)
}

// Within returns the same test with another limit for each wait.
func (c *Test) Within(patience time.Duration) *Test {
	other := *c
	other.patience = patience
	return &other
}

// Step runs a subtest under the same audit, and reports whether it passed. The lab is not repaired between steps.
func (c *Test) Step(name string, step func(*Test)) bool {
	return c.Run(name, func(t *testing.T) {
		sub := *c
		sub.T = t
		step(&sub)
	})
}

// Defer runs cleanup when the test ends, before the lab is repaired. It gets a new context, because the test's may have expired.
func (c *Test) Defer(cleanup func(*Test)) {
	c.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 2*beside.Recovery)
		defer cancel()
		late := *c
		late.Ctx = ctx
		cleanup(&late)
	})
}

// OnFailure is Defer for logging more state if the test has failed.
func (c *Test) OnFailure(dump func(*Test)) {
	c.Defer(func(c *Test) {
		if c.Failed() {
			dump(c)
		}
	})
}

func (c *Test) dump() {
	var cancel context.CancelFunc
	c.Ctx, cancel = context.WithTimeout(c.Ctx, 20*time.Second) // the API server may be down
	defer cancel()
	for _, command := range []string{"status", "events"} {
		out, _ := c.KubectlCommand("quorate", command).CombinedOutput()
		c.Logf("kubectl quorate %s:\n%s", command, out)
	}
	c.Dump(c.T)
}

// Await polls until done reports true. An error from done counts as not yet. A timeout is reported with the last state or error.
func (c *Test) Await(what string, done func(context.Context) (ok bool, state string, err error)) {
	c.Helper()
	c.Must(observe.Wait(c.Ctx, c.patience, what, done))
}

// Eventually polls until try succeeds.
func (c *Test) Eventually(what string, try func(context.Context) error) {
	c.Helper()
	c.Await(what, func(ctx context.Context) (bool, string, error) {
		err := try(ctx)
		return err == nil, fmt.Sprint(err), nil
	})
}

// KubectlCommand prepares kubectl with the lab's kubeconfig, and with the quorate plugin on its PATH.
func (c *Test) KubectlCommand(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(c.Ctx, filepath.Join(lab.ControlPlaneDir(), "kubectl"), args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+c.Kubeconfig(), "PATH="+os.Getenv("QUORATE_BIN")+":"+os.Getenv("PATH"))
	return cmd
}

// TryKubectl runs kubectl, and returns its combined output and exit code.
func (c *Test) TryKubectl(args ...string) (output string, code int) {
	c.Helper()
	cmd := c.KubectlCommand(args...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		c.Errorf("starting kubectl %q: %v", args, err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// Kubectl runs kubectl, which must succeed, and returns its combined output.
func (c *Test) Kubectl(args ...string) string {
	c.Helper()
	out, code := c.TryKubectl(args...)
	if code != 0 {
		c.Fatalf("kubectl %q: exit code %d\n%s", args, code, out)
	}
	return out
}
