// Command quorate-arbiter gives Quorate clusters a tie-breaking vote from a machine outside of them.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/pkg/version"
)

const defaultPort = "3344"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := newRoot().ExecuteContext(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", printable.Text(err.Error()))
		os.Exit(1)
	}
}

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:     "quorate-arbiter",
		Short:   "A tie-breaking vote for Quorate clusters",
		Example: "  quorate-arbiter add east",
		Version: version.Version,

		SilenceUsage:      true,
		SilenceErrors:     true,
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
	}
	root.AddCommand(serveCommand(), addCommand(), listCommand(), removeCommand(), checkCommand())
	return root
}
