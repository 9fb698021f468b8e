package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/nodeagent"
)

// ask runs a command of quorate-agent against this host's agent.
func (h *host) ask(args ...string) (string, error) {
	cmd := exec.Command("/proc/self/exe", append(args, "--run-dir", h.runDir())...)
	cmd.Env = append(os.Environ(), asAgent+"=1")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// answer is ask, for an agent that has only just started.
func (h *host) answer(args ...string) string {
	h.t.Helper()
	for deadline := time.Now().Add(15 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		out, err := h.ask(args...)
		if err == nil {
			return out
		}
		if !strings.Contains(out, "no agent answers") || time.Now().After(deadline) {
			h.t.Fatalf("%v says %q: %v", args, out, err)
		}
	}
}

// TestQuorumStatus asks a running agent over its socket; there is no API server.
func TestQuorumStatus(t *testing.T) {
	need.Test(t, need.Root)
	hosts := newHosts(t, 2)
	if out, err := hosts[0].ask("quorum", "status"); err == nil || !strings.Contains(out, "no agent answers") {
		t.Errorf("without an agent: %q, %v", out, err)
	}
	for _, h := range hosts {
		h.start()
	}
	await(t, "a view of two", hosts, actingWith(2))
	out := hosts[0].answer("quorum", "status", "-o", "json")
	var s nodeagent.QuorumStatus
	if err := json.Unmarshal([]byte(out), &s); err != nil {
		t.Fatal(err)
	}
	if s.Node != "node-a" || s.ActingFor == "" || s.KeepingFor == "" || len(s.Members) != 2 || len(s.Peers) != 1 {
		t.Errorf("status %+v", s)
	}
	if p := s.Peers[0]; p.Node != "node-b" || p.State != "Heard" || p.GrantFor == "" {
		t.Errorf("peer %+v", p)
	}
	if out := hosts[0].answer("quorum", "status"); !strings.Contains(out, "node-b: Heard, grants for") {
		t.Errorf("the table says %q", out)
	}
	// The next agent takes the socket over, whatever the one before has left.
	hosts[0].end(syscall.SIGKILL)
	hosts[0].start()
	pid := hosts[0].cmd.Process.Pid
	await(t, "the next agent", hosts[:1], func(s *nodeagent.LocalStatus) bool { return s.PID == pid && s.Acting })
	hosts[0].answer("quorum", "status")
}

// TestStatusGivesTheCommandForALostHost stops the host with the deciding vote. Its loopback addresses still answer.
func TestStatusGivesTheCommandForALostHost(t *testing.T) {
	need.Test(t, need.Root)
	hosts := newHosts(t, 2)
	for _, h := range hosts {
		h.start()
	}
	await(t, "a view of two", hosts, actingWith(2))
	survivor := hosts[1]
	if out := survivor.answer("quorum", "status"); strings.Contains(out, "--gone") {
		t.Errorf("a healthy cluster gets advice:\n%s", out)
	}

	hosts[0].end(syscall.SIGKILL)
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		out := survivor.answer("status")
		if strings.HasSuffix(out, "quorate-agent quorum force --gone node-a\n") {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("status does not give the command:\n%s", out)
		}
	}

	for line, want := range map[string]string{
		"quorum force":                        "[gone reason] is required",
		"quorum force --reason off --dry-run": "--dry-run requires --gone",
		"quorum force --gone node-a --yes":    "nothing was changed",
	} {
		if out, err := survivor.ask(strings.Fields(line)...); err == nil || !strings.Contains(out, want) {
			t.Errorf("%s: want a failure with %q, got %v:\n%s", line, want, err, out)
		}
	}
	if out := survivor.answer("quorum", "status"); strings.Contains(out, "Forced") {
		t.Errorf("a refused command has forced quorum:\n%s", out)
	}
}
