package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/pkg/nodeagent"
)

const (
	defaultStateDir = "/var/lib/quorate"
	// witnessTimeout limits the time for reading the witness.
	witnessTimeout = 30 * time.Second
)

func backupCommand() *cobra.Command {
	var stateDir string
	var witness, previous, position bool
	cmd := &cobra.Command{
		Use:   "backup",
		Short: "Print a backup made from this host's copy of the cluster's objects",
		Long: "Print a backup made from this host's copy of the cluster's objects, or from the witness's copy. It needs neither a running\n" +
			"agent nor the API server. Use it with kubectl quorate recover after the loss of etcd. It contains no Secrets.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), witnessTimeout)
			defer cancel()
			from := nodeagent.BackupOfHost
			switch {
			case witness:
				from = nodeagent.BackupOfWitness
			case previous:
				from = nodeagent.BackupOfPrevious
			}
			var file []byte
			var err error
			if position {
				file, err = nodeagent.BackupPosition(stateDir)
			} else {
				file, err = nodeagent.Backup(ctx, stateDir, from)
			}
			if err == nil {
				_, err = printable.Unfiltered(cmd.OutOrStdout()).Write(file)
			}
			return err
		},
	}
	cmd.Flags().StringVar(&stateDir, "state-dir", defaultStateDir, "the agent's state directory")
	cmd.Flags().BoolVar(&witness, "witness", false, "read the witness's copy instead of this host's")
	cmd.Flags().BoolVar(&previous, "previous", false, "read the copy from before the last deletions, or from before the Cluster was created again")
	cmd.Flags().BoolVar(&position, "position", false, "print only how new the copy is, for a standalone control plane")
	cmd.Flags().Lookup("position").Hidden = true
	cmd.MarkFlagsMutuallyExclusive("witness", "previous", "position")
	return cmd
}
