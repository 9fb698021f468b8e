package change

import (
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/pkg/replica"
)

// Commands returns the commands that edit one object.
func Commands(env *cli.Env) []*cobra.Command {
	return []*cobra.Command{
		moveCommand(env), drainCommand(env), resumeCommand(env), pauseCommand(env),
		desiredCommand(env, replica.VerbOnline, v1alpha1.DesiredOnline, "Bring a group or resource online"),
		desiredCommand(env, replica.VerbOffline, v1alpha1.DesiredOffline, "Take a group or resource offline"),
		maintenanceCommand(env), failCommand(env), promoteCommand(env), reinitializeCommand(env), restoreDatabaseCommand(env),
		upgradeDatabaseCommand(env), restartCommand(env), renameCommand(env),
	}
}

// BalancerCommands returns this package's subcommands of nlb.
func BalancerCommands(env *cli.Env) []*cobra.Command {
	return []*cobra.Command{suspendCommand(env), unsuspendCommand(env)}
}
