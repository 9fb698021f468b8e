package main

import (
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/server"
)

func controlPlaneCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "control-plane",
		Short: "Move the API's data to a disk, back it up, or repair the API",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(storeCommand(), startCommand(), rebuildCommand(), saveCommand(), serveCommand(), waitCommand())
	cmd.AddCommand(rollForwardCommand(), acceptOldCommand(), backupCommand())
	return cmd
}

func storeCommand() *cobra.Command {
	var storage standalone.Storage
	cmd := &cobra.Command{
		Use:   "store",
		Short: "Move the API's data to a disk, so that the API can fail over",
		Long:  "Move the API's data to a blank disk. Run it on the host that has the data. The API restarts once; workloads keep running.",
	}
	storageFlags(cmd, &storage)
	cancel := cmd.Flags().Bool("cancel", false, "give up a disk to which the data has not moved yet")
	return changesHost(cmd, func(ctx context.Context, out io.Writer) error {
		if hasDisk := storage != (standalone.Storage{}); hasDisk == *cancel {
			return errors.New("give one of --disk, --replicated-disk and --cancel")
		}
		if *cancel {
			return standalone.CancelStore()
		}
		return standalone.Store(ctx, out, storage)
	})
}

func startCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "start",
		Short: "Run the API in the foreground when the cluster does not start it",
		Long: "Run the API on this host, without its virtual IP, until the cluster takes over or you interrupt it. If the data is on a\n" +
			"shared disk, this host needs quorum, and takes the disk's reservation.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return standalone.Start(cmd.Context(), cmd.OutOrStdout()) },
	}
}

func rebuildCommand() *cobra.Command {
	return changesHost(confirmed(&cobra.Command{
		Use:   "rebuild",
		Short: "Rebuild the API on this host after the loss of its host or its data",
		Long: "Rebuild the API from this host's copies, and pin it to this host. Workloads keep running.\n" +
			"Lost: Events, service account tokens, objects of other CRDs, and the last minute's changes to Secrets, ConfigMaps and roles.\n" +
			"If the API's host will come back with its data, wait for it instead.",
	}), standalone.Rebuild)
}

func rollForwardCommand() *cobra.Command {
	return changesHost(confirmed(&cobra.Command{
		Use:   "roll-forward",
		Short: "Replace API data that went back with the newest state that this host has seen",
		Long: "Rebuild the API from this host's copies, and pin it to this host. Workloads keep running, and the old data is kept.\n" +
			"Lost: Events, service account tokens, and objects of other CRDs.\n" +
			"If this whole host was restored, its Secrets are old too: run the command on another host.",
	}), standalone.Rebuild)
}

func acceptOldCommand() *cobra.Command {
	return changesHost(confirmed(&cobra.Command{
		Use:   "accept-old",
		Short: "Serve API data that went back, and stop or revert all that is newer",
		Long: "Serve the old data. Groups and resources that it lacks are stopped, and later edits are reverted.\n" +
			"A backup of the newer objects is kept.",
	}), standalone.AcceptOld)
}

func backupCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "Save the whole configuration, with its Secrets, for `quorate init --from`",
		Args:  cobra.ExactArgs(1),
	}
	return changesHost(cmd, func(ctx context.Context, out io.Writer) error {
		return standalone.Backup(ctx, out, cmd.Flags().Arg(0))
	})
}

func saveCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "save",
		Short: "Refresh this host's copy of the Secrets, ConfigMaps and roles, as a timer does every minute",
		Args:  cobra.NoArgs,
	}
	follow := cmd.Flags().Bool("follow-rotation", false, "also take this host's steps in a rotation of the CA")
	watch := cmd.Flags().Bool("watch", false, "keep running, and save each change")
	cmd.MarkFlagsMutuallyExclusive("follow-rotation", "watch")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *watch {
			return standalone.FollowChanges(cmd.Context())
		}
		if *follow {
			return standalone.FollowRotation(cmd.Context())
		}
		return standalone.Save(cmd.Context())
	}
	return cmd
}

func serveCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "serve", Short: "Run the control plane for its group", Hidden: true, Args: cobra.NoArgs}
	onDisk := cmd.Flags().Bool("on-disk", false, "keep the data on the group's disk")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return standalone.Serve(cmd.Context(), *onDisk) }
	return cmd
}

func waitCommand() *cobra.Command {
	return &cobra.Command{
		Use: "wait", Short: "Wait until this host's API server is ready", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return server.Wait(cmd.Context()) },
	}
}
