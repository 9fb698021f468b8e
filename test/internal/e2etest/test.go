package e2etest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/form"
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
	dumped   *sync.Once
	form     string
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
// If the test has failed, the cluster's state is logged before the first cleanup changes it.
func (c *Test) Defer(cleanup func(*Test)) {
	c.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 2*beside.Recovery)
		defer cancel()
		late := *c
		late.Ctx = ctx
		if c.Failed() {
			c.dumped.Do(late.dump)
		}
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
	ctx, cancel := context.WithTimeout(c.Ctx, 20*time.Second) // the API server may be down
	defer cancel()
	brief := *c
	brief.Ctx = ctx
	for _, command := range []string{"status", "events", "logs"} {
		out, _ := brief.QuorateCommand(command).CombinedOutput()
		c.Logf("kubectl quorate %s:\n%s", command, out)
	}
	objects, _ := brief.KubectlCommand("get", "qcl,qnode,rg,res,lease", "-A", "-o", "yaml").CombinedOutput()
	if err := os.WriteFile(c.LogFile(c.Hosts[0], "objects"), objects, 0o600); err != nil {
		c.Logf("saving the API's objects beside the logs: %v", err)
	}
	if c.form == form.Helm {
		brief.dumpPods()
		return
	}
	c.Dump(c.T)
}

// RepairLab heals all links and disks, and starts all hosts and the API server. Every test ends with it.
func (c *Test) RepairLab() {
	c.Helper()
	c.Must(c.Repair(c.Ctx))
}

// ReadFile reads a file of this machine.
func (c *Test) ReadFile(path string) string {
	c.Helper()
	content, err := os.ReadFile(path)
	c.Must(err)
	return string(content)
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
	cmd := c.command(filepath.Join(lab.ControlPlaneDir(), "kubectl"), args)
	// A bare lab has no kubeconfig before init. kubectl would ignore the missing file, and try its default address.
	hasOwn := slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--kubeconfig") })
	if _, err := os.Stat(c.Kubeconfig()); err != nil && !hasOwn {
		cmd.Err = fmt.Errorf("the lab has no kubeconfig: %w", err)
	}
	return cmd
}

// QuorateCommand prepares the plugin itself, which starts faster than through kubectl.
func (c *Test) QuorateCommand(args ...string) *exec.Cmd {
	return c.command(filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate"), args)
}

func (c *Test) command(program string, args []string) *exec.Cmd {
	cmd := exec.CommandContext(c.Ctx, program, args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+c.Kubeconfig(), "PATH="+os.Getenv("QUORATE_BIN")+":"+os.Getenv("PATH"))
	return cmd
}

// TryKubectl runs kubectl, and returns its combined output and exit code.
func (c *Test) TryKubectl(args ...string) (output string, code int) {
	c.Helper()
	return c.try(c.KubectlCommand(args...))
}

// TryQuorate is TryKubectl for a command of the plugin.
func (c *Test) TryQuorate(args ...string) (output string, code int) {
	c.Helper()
	return c.try(c.QuorateCommand(args...))
}

func (c *Test) try(cmd *exec.Cmd) (output string, code int) {
	c.Helper()
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		c.Errorf("starting %q: %v", cmd.Args, err)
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
