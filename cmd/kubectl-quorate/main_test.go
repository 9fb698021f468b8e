package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/pkg/version"
)

// The expected outputs must not change with each release.
func init() { version.Version = "dev" }

// TestMistakesAndHelp: a mistake is told in a sentence and means 2, help is there for each way to call the command.
func TestMistakesAndHelp(t *testing.T) {
	cases := map[string]struct {
		name string
		args []string
		want string
		code int
	}{
		"help as a plugin":      {"kubectl-quorate", []string{"--help"}, "kubectl quorate [command]", 0},
		"help alone":            {"quoratectl", []string{"audit", "--help"}, "quoratectl audit", 0},
		"completion":            {"kubectl-quorate", []string{"__complete", "audit", "--output", ""}, "yaml", 0},
		"an unknown format":     {"kubectl-quorate", []string{"audit", "-o", "xml"}, `"xml" is not one of table, json, yaml`, 2},
		"a negative length":     {"kubectl-quorate", []string{"audit", "--for", "-1s"}, "--for must not be negative", 2},
		"an impatient audit":    {"kubectl-quorate", []string{"audit", "--interval", "1ms"}, "at least 100ms", 2},
		"no such kubeconfig":    {"kubectl-quorate", []string{"audit", "--kubeconfig", "/no/such/file"}, "/no/such/file", 2},
		"an unknown subcommand": {"kubectl-quorate", []string{"dance"}, "unknown command", 2},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			c := command(tc.name, cli.NewEnv())
			c.SetArgs(tc.args)
			c.SetOut(&out)
			c.SetErr(&out)
			err := c.ExecuteContext(t.Context())
			if err != nil {
				fmt.Fprintln(&out, err)
			}
			if !strings.Contains(out.String(), tc.want) {
				t.Errorf("got %q, want it to contain %q", out.String(), tc.want)
			}
			if got := cli.ExitCode(err, io.Discard); got != tc.code {
				t.Errorf("exit code %d, want %d", got, tc.code)
			}
		})
	}
	if got := cli.ExitCode(fmt.Errorf("audit: %w", cli.ErrFound), io.Discard); got != 1 {
		t.Errorf("exit code %d of violations, want 1", got)
	}
	if got := cli.ExitCode(errors.New("x"), io.Discard); got != 2 {
		t.Errorf("exit code %d of a failure, want 2", got)
	}
}

func TestOutputIsFiltered(t *testing.T) {
	for _, c := range command("quoratectl", cli.NewEnv()).Commands() {
		for _, w := range []io.Writer{c.OutOrStdout(), c.ErrOrStderr()} {
			if printable.Unfiltered(w) == w {
				t.Errorf("%s writes unfiltered", c.Name())
			}
		}
	}
	look(t, cli.ExitFailed, "status --\x1b[2J", `--\u001b[2J`)
}
