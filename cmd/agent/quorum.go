package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/internal/hostloss"
	"github.com/quorate/quorate/pkg/localapi"
	"github.com/quorate/quorate/pkg/nodeagent"
)

// quorumCommand holds the verbs about quorum that are asked of the agent of this host.
func quorumCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "quorum", Short: "Show or override quorum through this host's agent"}
	cmd.AddCommand(quorumStatusCommand(), quorumForceCommand(), quorumPreventCommand())
	return cmd
}

func quorumForceCommand() *cobra.Command {
	client, act, gone := &localapi.Client{}, nodeagent.QuorumForce{}, &goneOptions{}
	cmd := &cobra.Command{
		Use:   "force {--gone NODES | --reason TEXT}",
		Short: "Restore service without hosts that are lost, or only force quorum on this node",
		Long: hostloss.Help + "\nIt exits with 1 if it refuses, and with 2 if it fails or a group stays down.\n\n" +
			"Without --gone, only give this node quorum without a majority. Neither form needs the API server.\n\n" +
			"WARNING: forced quorum can cause split brain. Make sure that no other node of the cluster runs groups: power the other nodes off,\n" +
			"or run 'quorate-agent quorum prevent' on them first.\n\n" +
			"When the other nodes return, this node's vote record overrides theirs. The cluster returns to normal quorum by itself once a\n" +
			"majority of the configured votes is back. The agent logs the action and its reason, and the QuorumConfig shows status.forced.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("gone") {
				return gone.run(cmd, client.RunDir, act.Reason)
			}
			if err := gone.checkUnused(cmd); err != nil {
				return err
			}
			if err := client.Call(cmd.Context(), nodeagent.OpQuorumForce, act, &nodeagent.Nothing{}); err != nil {
				return err
			}
			_, err := fmt.Fprintln(cmd.OutOrStdout(), "quorum is forced; 'quorate-agent quorum status' shows the view")
			return err
		},
	}
	addRunDir(cmd, client)
	cmd.Flags().StringVar(&act.Reason, "reason", "", "how you know that no other node of the cluster is active (required without --gone)")
	gone.addFlags(cmd)
	cmd.MarkFlagsOneRequired("gone", "reason")
	return cmd
}

func quorumPreventCommand() *cobra.Command {
	client, act := &localapi.Client{}, nodeagent.QuorumPrevent{}
	cmd := &cobra.Command{
		Use:   "prevent",
		Short: "Keep this node from forming its own quorum until it has joined an existing one",
		Long: "Use this on nodes that return after quorum was forced on another node, so that they join it instead of forming their own quorum.\n" +
			"The setting survives restarts and clears itself once the node has joined. Use --off to clear it earlier.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return client.Call(cmd.Context(), nodeagent.OpQuorumPrevent, act, &nodeagent.Nothing{})
		},
	}
	addRunDir(cmd, client)
	cmd.Flags().BoolVar(&act.Off, "off", false, "allow the node to form a quorum again")
	cmd.Flags().StringVar(&act.Reason, "reason", "", "reason to record in the log")
	return cmd
}

// addRunDir adds the flag that says which agent is meant.
func addRunDir(cmd *cobra.Command, client *localapi.Client) {
	cmd.Flags().StringVar(&client.RunDir, "run-dir", defaultRunDir, "the agent's run directory")
}

func quorumStatusCommand() *cobra.Command {
	client, output := &localapi.Client{}, ""
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show this host's current quorum state",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			status := &nodeagent.QuorumStatus{}
			if err := client.Call(cmd.Context(), nodeagent.OpQuorumStatus, nodeagent.Nothing{}, status); err != nil {
				return err
			}
			return show(cmd.OutOrStdout(), status, output, func(w io.Writer) error {
				return errors.Join(quorumTable(w, status), printMissingHosts(cmd.Context(), w, client.RunDir))
			})
		},
	}
	addRunDir(cmd, client)
	cmd.Flags().StringVarP(&output, "output", "o", "", "output format: json or yaml (default: a table)")
	return cmd
}

func quorumTable(w io.Writer, s *nodeagent.QuorumStatus) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	// A table keeps what is written until Flush, which returns the error.
	row := func(name, value string) { _, _ = fmt.Fprintf(table, "%s\t%s\n", name, value) }
	orNo := func(left string) string {
		if left == "" {
			return "no"
		}
		return "for " + left
	}
	row("Node", s.Node)
	row("View", s.View+": "+strings.Join(s.Members, ", "))
	row("Acting", orNo(s.ActingFor))
	row("Keeping", orNo(s.KeepingFor))
	row("Vote record", s.Committed)
	if s.Tentative != "" {
		row("Next record", s.Tentative)
	}
	if s.Forced {
		row("Forced", "yes, until a majority of the configured votes is back")
	}
	if s.Prevented {
		row("Prevented", "yes: this node forms no quorum and waits to join an existing one")
	}
	if s.FrozenFor != "" {
		row("Blackout", "protected groups stay frozen; they are killed in "+s.FrozenFor+" unless quorum returns")
	}
	if s.StopsIn != "" {
		row("Quorum lost", "resources stop in "+s.StopsIn+" unless this node wins the challenge for the witness")
	}
	if w := s.Witness; w != nil {
		held := "not held by any reachable node"
		if w.Holder != "" {
			held = "held by " + w.Holder
		}
		if !w.Counts {
			held += ", its vote does not count now"
		}
		row("Witness", w.Name+": "+held)
		if w.Trouble != "" {
			row("", w.Trouble)
		}
	}
	for _, p := range s.Peers {
		row("Peer", fmt.Sprintf("%s: %s, grants %s", p.Node, p.State, orNo(p.GrantFor)))
	}
	return table.Flush()
}
