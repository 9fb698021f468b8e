package genericapplication

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func startWith(t *testing.T, env []string, argv ...string) int {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Env = env
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	return cmd.Process.Pid
}

func TestEnvironmentDuringExec(t *testing.T) {
	variable := "PASSWORD=" + strings.Repeat("x", 2*os.Getpagesize())
	const execForever = `exec /bin/sh -c "$0" "$0"`
	pid := startWith(t, []string{variable}, "/bin/sh", "-c", execForever, execForever)
	for range 500 {
		raw, err := processEnvironment(t.Context(), pid)
		must(t, err)
		if !strings.Contains(string(raw), variable) {
			t.Fatalf("read %d bytes without the whole variable", len(raw))
		}
	}
}

func TestEmptyEnvironment(t *testing.T) {
	pid := startWith(t, []string{}, "sleep", "60")
	if raw, err := processEnvironment(t.Context(), pid); len(raw) != 0 || err != nil {
		t.Errorf("got %q, %v; want no variables", raw, err)
	}
}
