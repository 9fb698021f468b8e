package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/assessment"
	"github.com/quorate/quorate/pkg/assessment/show"
)

// maxServers is the size of the largest cluster.
const maxServers = 64

// preflightOptions are the flags of preflight.
type preflightOptions struct {
	node, address, storage string
	servers                int
}

func preflightCommand() *cobra.Command {
	var o preflightOptions
	cmd := &cobra.Command{
		Use:   "preflight [ADDRESS TOKEN]",
		Short: "Validate servers and their shared disk before they form a cluster",
		Long: "Check the hosts, their networks and, with --storage, a shared disk. Run it on one server, which prints\n" +
			"the command for the others. It needs no cluster and installs nothing.\n" +
			"See " + manual.URL + "reference/preflight.md.",
		Example: "  quorate preflight --servers 3 --storage /dev/disk/by-id/wwn-0x6001405a1b2c3d4e",
		Args:    o.check,
	}
	flags := cmd.Flags()
	flags.IntVar(&o.servers, "servers", 2, "number of servers, including this one")
	flags.StringVar(&o.address, "address", "", "also check that this address is free for the cluster's API")
	flags.StringVar(&o.storage, "storage", "", "also test reservations on this free, blank `DISK`; the test writes to it")
	flags.StringVar(&o.node, "node", "", nodeUsage)
	return changesHost(cmd, func(ctx context.Context, out io.Writer) error { return o.run(ctx, out, flags.Args()) })
}

func (o *preflightOptions) check(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) != 0 && len(args) != 2:
		return errors.New("give no arguments on the first server, and the address and token that it prints on the others")
	case len(args) == 2 && (cmd.Flags().Changed("servers") || cmd.Flags().Changed("address")):
		return errors.New("--servers and --address apply only on the first server")
	case o.servers < 2 || o.servers > maxServers:
		return fmt.Errorf("--servers must be from 2 to %d", maxServers)
	}
	return nil
}

func (o *preflightOptions) run(ctx context.Context, out io.Writer, args []string) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP) // a lost terminal must not leave keys on the disk
	defer stop()
	candidate, err := standalone.NewCandidate(ctx, out, o.node, o.storage)
	if err != nil {
		return err
	}
	var report *assessment.Report
	if len(args) == 0 {
		report, err = candidate.Validate(ctx, o.servers, o.address)
	} else {
		report, err = candidate.Join(ctx, args[0], args[1])
	}
	if report == nil {
		return err
	}
	if report.Result != v1alpha1.ValidationPass && report.Result != v1alpha1.ValidationWarning {
		err = errors.Join(err, errors.New("the servers have not passed the validation"))
	}
	return errors.Join(show.Text(out, report), err)
}
