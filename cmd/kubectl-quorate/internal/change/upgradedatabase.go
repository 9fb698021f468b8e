package change

import (
	"crypto/rand"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/pkg/snapshot"
)

func upgradeDatabaseCommand(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "upgrade-database RESOURCE",
		Short: "Upgrade a PostgreSQL resource to the major version in its spec",
		Long: `Install the new version on all hosts, and set spec.postgreSQL.version first. The primary checks the
upgrade while it serves, and then stops for pg_upgrade. If that fails, the old version starts again.
Otherwise the standbys copy the upgraded primary. Every host keeps its former data until you discard it.

It requires the verb force-promotion on the Resource.
` + lossHelp,
		Example: `  kubectl quorate upgrade-database bookings-db -n demo --accept-data-loss
  kubectl quorate upgrade-database bookings-db --rollback -n demo --accept-data-loss`,
	}
	s := &runner{Source: load.Source{Env: env}, losesData: true, timeout: 24 * time.Hour}
	var node string
	var rollback bool
	s.command(c, 1, func(o *snapshot.Objects, args []string) (*operation.Plan, error) {
		res, err := s.promotable(o, args[0])
		if err != nil {
			return nil, err
		}
		request := restore.Request{ID: rand.Text()[:12], Change: restore.Upgrade}
		if rollback {
			request.Change = restore.Rollback
		}
		return operation.UpgradeDatabase(o, res, node, s.userName(c), request, s.Now())
	})
	c.Flags().BoolVar(&rollback, "rollback", false, "return to the data from before the last upgrade")
	c.Flags().StringVar(&node, "node", "", "with --rollback, the node that ran the upgrade (default: found in status)")
	return s.completeInstances(c)
}
