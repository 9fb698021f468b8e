package main

import (
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
)

func TestStandaloneSpelling(t *testing.T) {
	run := func(args ...string) string {
		var printed strings.Builder
		c := command("quorate", frozenEnv())
		c.SetArgs(args)
		c.SetOut(&printed)
		c.SetErr(&printed)
		cli.Execute(t.Context(), c)
		return printed.String()
	}
	lines := [][]string{{"--help"}, {"roll"}, {"drain"}}
	for _, c := range command("quorate", frozenEnv()).Commands() {
		lines = append(lines, []string{c.Name(), "--help"})
	}
	for _, args := range lines {
		if got := run(args...); strings.Contains(got, "kubectl quorate") || !strings.Contains(got, "quorate ") {
			t.Errorf("%q printed:\n%s", args, got)
		}
	}
	if got := run("status", "--help"); !strings.Contains(got, "  quorate kubectl get quorate -A") {
		t.Errorf("kubectl is not run through quorate:\n%s", got)
	}
	closed := httptest.NewServer(nil)
	closed.Close()
	if got := run("status", "--kubeconfig", os.DevNull, "--server", closed.URL); !strings.Contains(got, "quorate control-plane start") {
		t.Errorf("no advice for an API that is down:\n%s", got)
	}
	got := run("status", "-f", "kubectl get x")
	if !strings.Contains(got, "kubectl get x") || strings.Contains(got, "quorate kubectl get x") {
		t.Errorf("an argument was changed in a message:\n%s", got)
	}
	const text = "see kubectl quorate status"
	if got := run("create", "cluster", "x", "--client-network", "10.0.0.0/24", "--description", text, "--dry-run", "-o", "yaml"); !strings.Contains(got, text) {
		t.Errorf("the user's text was changed:\n%s", got)
	}
}
