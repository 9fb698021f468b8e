package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

// describeFlags returns a line for each flag that each command accepts: the command, the flag, its shorthand, its type, its
// default, and its value when it is given without one. It omits the default of --namespace, which TestKubectlFlags covers.
func describeFlags(c *cobra.Command) []string {
	var lines []string
	describe := func(f *pflag.Flag) {
		value := f.DefValue
		if f.Name == "namespace" {
			value = ""
		}
		lines = append(lines, fmt.Sprintf("%s --%s %q %s %q %q", c.CommandPath(), f.Name, f.Shorthand, f.Value.Type(), value, f.NoOptDefVal))
	}
	c.LocalFlags().VisitAll(describe)
	c.InheritedFlags().VisitAll(describe)
	for _, sub := range c.Commands() {
		lines = append(lines, describeFlags(sub)...)
	}
	return lines
}

// TestFrozenFlags requires every flag of every release.
func TestFrozenFlags(t *testing.T) {
	t.Setenv("HOME", "/HOME") // kubectl derives defaults from it
	current := describeFlags(command("quoratectl", cli.NewEnv()))
	write := func() ([]byte, error) { return []byte(strings.Join(current, "\n") + "\n"), nil }
	frozen.Each(t, "cli/flags.list", write, func(t *testing.T, s frozen.Sample) {
		for line := range strings.SplitSeq(strings.TrimSpace(string(s.Bytes)), "\n") {
			if !slices.Contains(current, line) {
				t.Errorf("removed or changed: %s", line)
			}
		}
	})
}

// TestNoFlagShadowsAGlobalOne matters because cobra silently prefers a command's own flag.
func TestNoFlagShadowsAGlobalOne(t *testing.T) {
	root := command("quoratectl", cli.NewEnv())
	global := root.PersistentFlags()
	for pending := slices.Clone(root.Commands()); len(pending) > 0; pending = pending[1:] {
		c := pending[0]
		pending = append(pending, c.Commands()...)
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if global.Lookup(f.Name) != nil || global.ShorthandLookup(f.Shorthand) != nil {
				t.Errorf("%s --%s collides with a global flag", c.CommandPath(), f.Name)
			}
		})
	}
}

func TestHelpListsConnectionFlags(t *testing.T) {
	look(t, 0, "--help", "--as string", "--as-group", "--request-timeout", "-s, --server", "Quorate Cluster")
	look(t, 0, "move --help", "-n, --namespace", `"kubectl quorate --help" for the connection flags`)
}
