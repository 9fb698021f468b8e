package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/localapi"
	"github.com/quorate/quorate/pkg/nodeagent"
)

// diskCommand holds the verbs about disks that are asked of the agent of this host.
func diskCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "disk", Short: "Manage shared disks through this host's agent"}
	cmd.AddCommand(clearForeignCommand(), lvmCommand())
	return cmd
}

func clearForeignCommand() *cobra.Command {
	client, request := &localapi.Client{}, nodeagent.ClearForeign{}
	cmd := &cobra.Command{
		Use:   "clear-foreign-reservation --resource NAMESPACE/NAME --keys KEY[,KEY...] --reason TEXT",
		Short: "Remove the reservation keys of another cluster or program from a disk",
		Long: "Remove reservation keys that do not belong to this cluster from the disk of a Resource. The Resource must be offline on all nodes.\n" +
			"Any host that still uses the disk with these keys loses write access.\n\n" +
			"Name every foreign key on the disk, as shown by the Resource's message or by sg_persist. If the disk has a foreign key that you\n" +
			"did not name, nothing is removed. The action is recorded in the agent's log, in the Resource's status and as an Event.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			done := &v1alpha1.AgentClearing{}
			if err := client.Call(cmd.Context(), nodeagent.OpClearForeign, request, done); err != nil {
				return err
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "%s/%s: %s\n", done.Namespace, done.Name, done.Message)
			return err
		},
	}
	addRunDir(cmd, client)
	flags := cmd.Flags()
	flags.StringVar(&request.Resource, "resource", "", "namespace and name of the disk's Resource")
	flags.StringVar(&request.Keys, "keys", "", "comma-separated list of all foreign keys on the disk, such as 0x1a2b")
	flags.StringVar(&request.Reason, "reason", "", "how you know that the owner of the keys is gone")
	for _, name := range []string{"resource", "keys", "reason"} {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err) // a flag that was not defined above
		}
	}
	return cmd
}
