package recovery

import (
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
)

// Commands returns backup, restore and recover.
func Commands(env *cli.Env) []*cobra.Command {
	return []*cobra.Command{backupCommand(env), restoreCommand(env), recoverCommand(env)}
}
