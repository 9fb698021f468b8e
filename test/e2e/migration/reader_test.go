package migration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/e2e/tutorial"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const guide = "docs/how-to/migrate-from-pacemaker.md"

// prelude gives the session what the guide assumes, and helpers for the test's own commands.
const prelude = `set -o pipefail
ssh() { quorate-lab --name "$LAB" exec "$1" -- sh -c "${*:2}"; }
eventually() { for _ in $(seq 240); do eval "$1" && return; sleep 0.5; done; return 1; }
keys() { ssh node-a "python3 -c 'import os; print(os.getxattr(\"/array/disk-1.img\", \"user.quorate.pr\").decode())'"; }`

// reader types the guide's commands, and those of the test, into one shell.
type reader struct {
	shell *tutorial.Shell
	steps []tutorial.Step
	typed map[int]bool
}

// start boots three hosts with Pacemaker's packages and an API server without agents. The reader's directory has the agent's package.
func start(t *testing.T) (*lab.Lab, *reader) {
	t.Helper()
	need.Test(t, need.Cluster)
	root, err := filepath.Abs("../../..")
	beside.Must(t, err)
	page, err := os.ReadFile(filepath.Join(root, guide))
	beside.Must(t, err)
	bin := filepath.Join(root, "bin")
	options := lab.Options{Name: "migration", Cluster: "prod", Systemd: true, HostRoot: filepath.Join(bin, "stock-host-pacemaker")}
	if _, err := os.Stat(options.HostRoot); err != nil {
		t.Fatalf("%v: run make test-migration", err)
	}
	l := e2etest.UpWithoutCluster(t, options)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), 20*time.Minute)
	t.Cleanup(cancel)
	shell, err := tutorial.NewShell(ctx, t.TempDir(), "ROOT="+root, "LAB="+l.Name(), "KUBECONFIG="+l.AdminKubeconfig(),
		fmt.Sprintf("PATH=%s:%s:%s", bin, lab.ControlPlaneDir(), os.Getenv("PATH")))
	beside.Must(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			out, _, _ := shell.Run("kubectl quorate status -o wide; ssh node-a crm_mon -1 --inactive; ssh node-b crm_mon -1 --inactive")
			t.Log(out)
		}
		_ = shell.End() // its exit code is that of the last command
	})
	r := &reader{shell: shell, steps: tutorial.Steps(string(page)), typed: map[int]bool{}}
	r.run(t, prelude)
	r.run(t, `cp "$KUBECONFIG" kubeconfig && KUBECONFIG=$PWD/kubeconfig && kubectl config set-context --current --namespace default`)
	r.run(t, `DIST=$PWD COMPRESSION=none "$ROOT/hack/deb.sh"`)
	return l, r
}

// try types a command, and returns its output and exit code. A loop ends at the first command that fails.
func (r *reader) try(t *testing.T, command string) (string, int) {
	t.Helper()
	began, title := time.Now(), strings.SplitN(command, "\n", 2)[0]
	if strings.HasPrefix(command, "for ") {
		command = "(set -e\n" + command + "\n)"
	}
	out, code, err := r.shell.Run(command)
	t.Logf("%5.1fs  %s", time.Since(began).Seconds(), title)
	beside.Must(t, err)
	return out, code
}

// run types a command that must succeed.
func (r *reader) run(t *testing.T, command string) string {
	t.Helper()
	out, code := r.try(t, command)
	if code != 0 {
		t.Fatalf("exit code %d from %s\n%s", code, command, out)
	}
	return out
}

// follow types all commands of the given sections.
func (r *reader) follow(t *testing.T, sections ...string) {
	t.Helper()
	for _, section := range sections {
		for _, step := range r.section(t, section) {
			r.run(t, step.Command)
			r.typed[step.Line] = true
		}
	}
}

// refused types a section until a command fails, which must be one of the guide's checks.
func (r *reader) refused(t *testing.T, section string) {
	t.Helper()
	for _, step := range r.section(t, section) {
		if out, code := r.try(t, step.Command); code != 0 {
			if !strings.Contains(out, "STOP:") {
				t.Fatalf("%s:%d failed, but not in a check:\n%s", guide, step.Line, out)
			}
			return
		}
	}
	t.Fatalf("no check of %q failed", section)
}

func (r *reader) section(t *testing.T, name string) []tutorial.Step {
	t.Helper()
	var steps []tutorial.Step
	for _, step := range r.steps {
		if step.Section == name {
			steps = append(steps, step)
		}
	}
	if len(steps) == 0 {
		t.Fatalf("%s has no commands in section %q", guide, name)
	}
	return steps
}

func (r *reader) requireAllTyped(t *testing.T) {
	t.Helper()
	for _, step := range r.steps {
		if !r.typed[step.Line] {
			t.Errorf("%s:%d: the test never runs %s", guide, step.Line, step.Command)
		}
	}
}
