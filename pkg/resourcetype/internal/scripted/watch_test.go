package scripted

import (
	"os/exec"
	"testing"
	"time"
)

// TestReaped: an agent is not asked about a process that has ended before it is out of the process table.
func TestReaped(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "/bin/sleep", "1000")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		reaped(t.Context(), cmd.Process.Pid)
	}()
	select {
	case <-done:
		t.Error("a process that waits to be put away counts as gone")
	case <-time.After(100 * time.Millisecond):
	}
	_ = cmd.Wait() // it was killed
	select {
	case <-done:
	case <-time.After(reapTime / 2):
		t.Error("a process that is gone was not seen to be")
	}
}
