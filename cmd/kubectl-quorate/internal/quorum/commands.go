package quorum

import (
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
)

// Commands returns quorum, with its subcommand force, and witness.
func Commands(env *cli.Env) []*cobra.Command {
	return []*cobra.Command{quorumCommand(env), witnessCommand(env)}
}
