package main

import (
	"errors"
	"os/exec"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/pkg/resourcetype/physicaldisk"
)

func lvmCommand() *cobra.Command {
	var runDir string
	cmd := &cobra.Command{
		Use:   "lvm -- COMMAND [ARGUMENT...]",
		Short: "Run an LVM command on a volume group that this node owns",
		Long: "Run an LVM command under this node's LVM system id. Plain LVM commands refuse a cluster's volume groups as foreign.\n" +
			"Run it on the node that owns the group, or that owned it last. On other nodes the volume group stays foreign.",
		Example: "  quorate-agent disk lvm -- lvextend --size +10G orders/data",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			status, err := nodeagent.ReadLocalStatus(runDir)
			if err != nil {
				return err
			}
			if status.NodeID == 0 {
				return errors.New("this host is not a node of a cluster, so it owns no volume group: run the command with plain lvm")
			}
			args = slices.Insert(args, 1, "--config", physicaldisk.OwnerConfig(status.ClusterID, status.NodeID))
			lvm := exec.CommandContext(cmd.Context(), "lvm", args...)
			lvm.Stdin, lvm.Stdout, lvm.Stderr = cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr()
			return lvm.Run()
		},
	}
	cmd.Flags().StringVar(&runDir, "run-dir", defaultRunDir, "the agent's run directory")
	return cmd
}
