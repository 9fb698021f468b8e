// Command quorate-bench implements `quorate-lab bench`. It is a separate program so that make demo and make test
// need not compile the benchmarks.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/quorate/quorate/test/bench"
	"github.com/quorate/quorate/test/lab/cli"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	root := cli.New()
	root.AddCommand(bench.Command())
	err := root.ExecuteContext(ctx)
	stop()
	os.Exit(cli.Report(os.Stderr, err))
}
