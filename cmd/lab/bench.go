package main

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"
)

// benchCommand passes `quorate-lab bench` and `quorate-lab help bench` on to quorate-bench.
func benchCommand() *cobra.Command {
	command := &cobra.Command{
		Use:                "bench",
		Short:              "Measure the outage that a client sees in failovers, moves and restarts",
		DisableFlagParsing: true,
		RunE:               func(*cobra.Command, []string) error { return execBench() },
	}
	command.SetHelpFunc(func(c *cobra.Command, _ []string) { c.PrintErrln(execBench()) })
	return command
}

// execBench replaces this process, and keeps its command line. It returns only if that fails.
func execBench() error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("finding quorate-bench: %w", err)
	}
	program := filepath.Join(filepath.Dir(self), "quorate-bench")
	err = syscall.Exec(program, os.Args, os.Environ())
	return fmt.Errorf("running %s: %w: build it with make build", program, err)
}
