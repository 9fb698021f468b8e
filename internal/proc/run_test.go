package proc

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/pidfd"
)

func shell(script string, args ...string) Command {
	return Command{Path: "sh", Args: append([]string{"-c", script}, args...)}
}

// heldProcess waits until a script has written a process id to the file.
func heldProcess(t *testing.T, file string) *pidfd.Process {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(5 * time.Millisecond) {
		raw, _ := os.ReadFile(file)
		if pid, err := strconv.Atoi(strings.TrimSpace(string(raw))); err == nil {
			p, err := pidfd.Open(pid)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = p.Signal(unix.SIGKILL); p.Close() })
			return p
		}
	}
	t.Fatalf("no process id in %s", file)
	return nil
}

func requireEnd(t *testing.T, p *pidfd.Process) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if err := p.Wait(ctx); err != nil {
		t.Fatalf("process %d is still running: %v", p.PID, err)
	}
}

func TestOutput(t *testing.T) {
	t.Setenv("INHERITED", "yes")
	clean := shell(`cat; echo "$INHERITED,$LC_ALL,$PWD"`)
	clean.CleanEnv = true
	clean.Stdin = []byte("input ")
	for _, tc := range []struct {
		command       Command
		stdout, error string
		code          int
	}{
		{command: shell(`echo "$INHERITED,$LC_ALL"; echo noise >&2`), stdout: "yes,C\n"},
		{command: clean, stdout: "input ,,/\n"},
		{command: shell(`echo a; printf 'b\nc\n' >&2; exit 3`), stdout: "a\n", error: ": exit status 3: b c", code: 3},
		{command: shell(`kill -9 $$`), error: ": signal: killed", code: -1},
		{command: Command{Path: "no-such-tool"}, error: "executable file not found in $PATH", code: -1},
	} {
		stdout, err := Output(t.Context(), tc.command)
		code, exited := ExitCode(err)
		if stdout != tc.stdout || code != tc.code || exited != (code >= 0) || err != nil && !strings.HasSuffix(err.Error(), tc.error) {
			t.Errorf("%q: got %q, status %d, %v", tc.command.Args, stdout, code, err)
		}
	}
}

func TestCancellationKillsTheChildren(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pid")
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- Run(ctx, shell(`sleep 600 & echo $! >"$0"; wait`, file)) }()
	child := heldProcess(t, file)
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	requireEnd(t, child)
}

type slowWriter struct{ Buffer }

func (w *slowWriter) Write(p []byte) (int, error) {
	time.Sleep(3 * lateOutput)
	return w.Buffer.Write(p)
}

func TestDaemonNeitherDelaysNorTruncatesTheOutput(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pid")
	var out slowWriter
	c := shell(`sleep 600 & echo $! >"$0"; echo a; sleep 0.05; echo b >&2; echo c`, file)
	c.Stdout, c.Stderr = &out, &out
	err := Run(t.Context(), c)
	if heldProcess(t, file).Ended() || err != nil || out.String() != "a\nb\nc\n" {
		t.Errorf("got %q, %v", out.String(), err)
	}
}

func TestBufferKeepsBothEnds(t *testing.T) {
	out, err := Output(t.Context(), shell(`echo first; head -c 5000000 /dev/zero; echo last`))
	if err != nil || !strings.HasPrefix(out, "first\n") || !strings.HasSuffix(out, "last\n") || len(out) > 2*BufferLimit+10 {
		t.Errorf("got %d bytes, %v", len(out), err)
	}
}

func TestStartResetsTheOOMScoreAndSession(t *testing.T) {
	// Raising the score needs no privilege, and shows the inheritance just as well.
	const own = "/proc/self/oom_score_adj"
	before, _ := os.ReadFile(own)
	if err := os.WriteFile(own, []byte("500"), 0); err != nil {
		t.Fatal(err)
	}
	defer os.WriteFile(own, before, 0)
	p, err := Start(Command{Path: "sleep", Args: []string{"600"}})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Wait()
	defer p.Signal(syscall.SIGKILL)
	score, _ := os.ReadFile("/proc/" + strconv.Itoa(p.Pid) + "/oom_score_adj")
	if session, _ := unix.Getsid(p.Pid); string(score) != "0\n" || session != p.Pid {
		t.Errorf("process %d has the score %q and the session %d", p.Pid, score, session)
	}
}

// Starting an SMB share once killed another group's fsck: entering a namespace ended the thread that had started it.
func TestToolSurvivesTheEndOfOtherThreads(t *testing.T) {
	dir := t.TempDir()
	var tools sync.WaitGroup
	for i := range 8 {
		file := filepath.Join(dir, strconv.Itoa(i))
		tools.Go(func() {
			if err := Run(t.Context(), shell(`echo $$ >"$1"; until [ -e "$0/done" ]; do sleep 0.02; done`, dir, file)); err != nil {
				t.Error(err)
			}
		})
		heldProcess(t, file)
	}
	const threads = 64 // more than the process has, so that each idle one ends
	var locked, ended sync.WaitGroup
	locked.Add(threads)
	for range threads {
		ended.Go(func() {
			OnOwnThread(func() error {
				locked.Done()
				locked.Wait()
				return nil
			})
		})
	}
	ended.Wait()
	if err := os.WriteFile(filepath.Join(dir, "done"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	tools.Wait()
}

func TestInNamespace(t *testing.T) {
	need.Test(t, need.Namespaces)
	const link = "/proc/thread-self/ns/mnt"
	var ns *os.File
	var want string
	err := OnOwnThread(func() (err error) {
		if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
			return err
		}
		want, _ = os.Readlink(link)
		ns, err = os.Open(link)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	defer ns.Close()
	var got string
	err = InNamespace(ns, func() (err error) {
		got, err = Output(t.Context(), Command{Path: "readlink", Args: []string{link}})
		return err
	})
	if own, _ := os.Readlink("/proc/self/ns/mnt"); err != nil || got != want+"\n" || own == want {
		t.Errorf("the tool ran in %q, want %q; the process is in %q: %v", got, want, own, err)
	}
}
