package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone"
)

// changesHost completes a command that needs root, runs alone and can be repeated after its timeout.
func changesHost(cmd *cobra.Command, run func(context.Context, io.Writer) error) *cobra.Command {
	timeout := cmd.Flags().Duration("timeout", 5*time.Minute, "how long to wait")
	if cmd.Args == nil {
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return fmt.Errorf("unexpected argument %q: use %s", args[0], cmd.UseLine())
			}
			return nil
		}
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *timeout <= 0 {
			return errors.New("--timeout must be positive")
		}
		// These commands speak only to their own cluster, whose address init and join have not stored yet.
		if err := os.Setenv("NO_PROXY", "*"); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeoutCause(cmd.Context(), *timeout, fmt.Errorf("timed out after %s: repeat the command to continue", *timeout))
		defer cancel()
		return standalone.Exclusively(ctx, func() error { return run(ctx, cmd.OutOrStdout()) })
	}
	return cmd
}

// confirmed makes a command show its description and ask before it runs.
func confirmed(cmd *cobra.Command) *cobra.Command {
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		if *yes {
			return nil
		}
		cmd.Println(cmd.Long)
		if !term.IsTerminal(int(os.Stdin.Fd())) {
			return errors.New("nothing was changed: add --yes to confirm")
		}
		cmd.Print("Continue? [y/N] ")
		agreed := make(chan bool, 1)
		go func() {
			var answer string
			_, _ = fmt.Scanln(&answer)
			agreed <- strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes")
		}()
		select {
		case <-cmd.Context().Done():
		case *yes = <-agreed:
		}
		if !*yes {
			return errors.New("nothing was changed")
		}
		return nil
	}
	return cmd
}

const nodeUsage = "name of this host's node (default: the host name)"

func storageFlags(cmd *cobra.Command, s *standalone.Storage) {
	cmd.Flags().StringVar(&s.Shared, "disk", "", "blank shared disk of 1 to 64 GiB for the API's data; for trials, a file on shared storage")
	cmd.Flags().StringVar(&s.Replicated, "replicated-disk", "", "blank local device of 1 to 64 GiB for the API's data, which DRBD mirrors to a second host")
	cmd.MarkFlagsMutuallyExclusive("disk", "replicated-disk")
}

func initCommand() *cobra.Command {
	var o standalone.InitOptions
	cmd := &cobra.Command{
		Use:   "init --address IP | --from FILE",
		Short: "Create a cluster on this host",
		Long: "Create a cluster on this host, and print the command with which the next host joins. Without a disk, the API runs only on\n" +
			"this host; workloads fail over either way. If the command is interrupted, run it again.",
		Example: "  quorate init --address 192.168.7.10",
	}
	cmd.Flags().StringVar(&o.Address, "address", "", "unused address in one of this host's subnets, for the cluster's API (required without --from)")
	cmd.Flags().StringVar(&o.Cluster, "name", "quorate", "name of the cluster")
	cmd.Flags().StringVar(&o.Node, "node", "", nodeUsage)
	storageFlags(cmd, &o.Storage)
	cmd.Flags().StringVar(&o.From, "from", "", "restore this backup, after the loss of all hosts")
	cmd.MarkFlagsOneRequired("address", "from")
	cmd.MarkFlagsMutuallyExclusive("name", "from")
	return changesHost(cmd, func(ctx context.Context, out io.Writer) error { return standalone.Init(ctx, out, o) })
}

func joinCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "join ADDRESS TOKEN",
		Short: "Add this host to a cluster",
		Long:  "Add this host to a cluster. `quorate token` on a member prints the arguments. If the command is interrupted, run it again.",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return errors.New("join needs an address and a token: `quorate token` on a member prints the whole command")
			}
			return nil
		},
	}
	node := cmd.Flags().String("node", "", nodeUsage)
	return changesHost(cmd, func(ctx context.Context, out io.Writer) error {
		return standalone.Join(ctx, out, cmd.Flags().Arg(0), cmd.Flags().Arg(1), *node)
	})
}

func leaveCommand() *cobra.Command {
	return changesHost(confirmed(&cobra.Command{
		Use:   "leave",
		Short: "Remove this host from its cluster",
		Long: "Move this host's groups and vote to the other hosts, evict it, and reset it. It needs a new token to join again.\n" +
			"Kubeconfigs and Prometheus certificates that were made here stop working.",
	}), standalone.Leave)
}

func resetCommand() *cobra.Command {
	return changesHost(confirmed(&cobra.Command{
		Use:   "reset",
		Short: "Stop everything on this host and forget its cluster",
		Long: "Stop this host's groups, delete its credentials and set its cluster state aside. Disks keep their data. Use it on the last\n" +
			"host, on an evicted host, or to abandon an unfinished init.",
	}), standalone.Reset)
}
