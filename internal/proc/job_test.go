package proc

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/pidfd"
)

// slowTool writes its process id to the file pid, and exits with status 4 when the file done appears.
func slowTool(dir string) Command {
	return shell(`echo $$ >"$0/pid"; echo begun; until [ -e "$0/done" ]; do sleep 0.02; done; echo ended >&2; exit 4`, dir)
}

func finish(t *testing.T, dir string) {
	if err := os.WriteFile(filepath.Join(dir, "done"), nil, 0o600); err != nil {
		t.Error(err)
	}
}

func jobIn(dir string) Job {
	name := "quorate-test-" + filepath.Base(filepath.Dir(dir))
	return Job{Dir: filepath.Join(dir, "job"), Cgroup: cgroup.At(filepath.Join(cgroup.Top(), name))}
}

func newJob(t *testing.T) (job Job, dir string) {
	need.Test(t, need.Cgroups)
	dir = t.TempDir()
	job = jobIn(dir)
	t.Cleanup(func() { job.Kill(context.Background()) })
	return job, dir
}

// TestMain is also the agent that orphanedJob kills.
func TestMain(m *testing.M) {
	if dir := os.Getenv("JOB_TEST_DIR"); dir != "" {
		jobIn(dir).Run(context.Background(), slowTool(dir))
		return
	}
	m.Run()
}

// orphanedJob returns a job whose agent was killed.
func orphanedJob(t *testing.T) (job Job, dir string, tool *pidfd.Process) {
	job, dir = newJob(t)
	agent := exec.Command(os.Args[0])
	agent.Env = append(os.Environ(), "JOB_TEST_DIR="+dir)
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	defer agent.Wait()
	defer agent.Process.Kill()
	return job, dir, heldProcess(t, filepath.Join(dir, "pid"))
}

func requireResult(t *testing.T, output string, err error) {
	t.Helper()
	if code, _ := ExitCode(err); code != 4 || output != "begun\nended\n" {
		t.Errorf("got %q, %v", output, err)
	}
}

func TestNextAgentWaitsForTheJob(t *testing.T) {
	job, dir, tool := orphanedJob(t)
	if in, err := job.Cgroup.Has(tool.PID); !in {
		t.Errorf("the tool is not in the job's cgroup: %v", err)
	}
	output, err := job.Run(t.Context(), Command{Path: "false", OnStart: func(int) { finish(t, dir) }})
	requireResult(t, output, err)
}

func TestResultOfAJobThatEndedBetweenAgents(t *testing.T) {
	job, dir, _ := orphanedJob(t)
	finish(t, dir)
	if err := job.Cgroup.WaitEmpty(t.Context()); err != nil {
		t.Fatal(err)
	}
	output, err := job.Run(t.Context(), Command{Path: "false"})
	requireResult(t, output, err)
	if err := job.Forget(); err != nil {
		t.Fatal(err)
	}
	if output, err := job.Run(t.Context(), shell("echo new")); err != nil || output != "new\n" {
		t.Errorf("the next run: %q, %v", output, err)
	}
}

func TestKillNeedsNoRecord(t *testing.T) {
	job, _, tool := orphanedJob(t)
	os.RemoveAll(job.Dir)
	if err := job.Kill(t.Context()); err != nil {
		t.Fatal(err)
	}
	requireEnd(t, tool)
}

func TestOnlyADetachmentLeavesTheJob(t *testing.T) {
	job, dir := newJob(t)
	var tool *pidfd.Process
	for _, cause := range []error{ErrDetached, ErrDetached, context.DeadlineExceeded} {
		ctx, cancel := context.WithCancelCause(t.Context())
		done := make(chan error)
		go func() {
			_, err := job.Run(ctx, slowTool(dir))
			done <- err
		}()
		if tool == nil {
			tool = heldProcess(t, filepath.Join(dir, "pid"))
		}
		time.Sleep(50 * time.Millisecond)
		if tool.Ended() {
			t.Fatal("the detachment has ended the tool")
		}
		cancel(cause)
		if err := <-done; !errors.Is(err, cause) {
			t.Errorf("got %v, want %v", err, cause)
		}
	}
	requireEnd(t, tool)
	if _, exited := ExitCode(job.Wait(t.Context(), nil)); exited {
		t.Error("a killed job has an exit status")
	}
}

func TestCancelledJobDoesNotStart(t *testing.T) {
	job, dir := newJob(t)
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(ErrDetached)
	_, err := job.Run(ctx, shell(`touch "$0/ran"`, dir))
	if _, missing := os.Stat(filepath.Join(dir, "ran")); err == nil || missing == nil || job.Started() {
		t.Errorf("the job has started: %v", err)
	}
}

func TestSupervisorIsTransparent(t *testing.T) {
	const odd = "a 'b' \"$HOME\" \\\n*;"
	job, _ := newJob(t)
	for _, tc := range []struct {
		command     Command
		output, err string
	}{
		{Command{Path: "printf", Args: []string{"[%s]", odd, ""}}, "[" + odd + "][]", "<nil>"},
		{Command{Path: "printenv", Args: []string{"A-b", "C"}, Env: []string{"A-b=" + odd, "C=" + odd}}, odd + "\n" + odd + "\n", "<nil>"},
		{shell(`env | grep -c QUORATE_JOB; [ ! -e /dev/fd/3 -a ! -e /dev/fd/4 ]`), "0\n", "<nil>"},
		{shell(`trap '' TERM; kill 0; exit 7`), "", "exit status 7"},
		{shell(`exit 128`), "", "exit status 128"},
		{shell(`kill -INT $$`), "", "signal: interrupt"},
		{Command{Path: "no-such-tool"}, "", `exec: "no-such-tool": executable file not found in $PATH`},
	} {
		output, err := job.Run(t.Context(), tc.command)
		if output != tc.output || fmt.Sprint(err) != tc.err {
			t.Errorf("%s %q: got %q, %v", tc.command.Path, tc.command.Args, output, err)
		}
		job.Forget()
	}
}

func TestJobRunsWithAFullRunDirectory(t *testing.T) {
	need.Test(t, need.Namespaces)
	job, dir := newJob(t)
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=4k"); err != nil {
		t.Fatal(err)
	}
	defer unix.Unmount(dir, unix.MNT_DETACH)
	os.WriteFile(filepath.Join(dir, "filler"), make([]byte, 1<<20), 0o600)
	output, err := job.Run(t.Context(), shell(`echo begun; echo ended; exit 4`))
	requireResult(t, output, err)
}

func TestJobOutputIsBounded(t *testing.T) {
	job, _ := newJob(t)
	output, err := job.Run(t.Context(), shell(`echo first; head -c 20000000 /dev/zero | tr '\0' x; echo last`))
	if err != nil || !strings.HasPrefix(output, "first\nx") || !strings.HasSuffix(output, "xlast\n") {
		t.Fatalf("got %d bytes, %v", len(output), err)
	}
	job.trimOutput()
	var st syscall.Stat_t
	if err := syscall.Stat(job.outputPath(), &st); err != nil || st.Blocks*512 > 4*jobOutput || job.Output() != output {
		t.Errorf("the output takes %d blocks: %v", st.Blocks, err)
	}
}
