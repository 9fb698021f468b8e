package change

import (
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/pkg/snapshot"
)

func restoreDatabaseCommand(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "restore-database RESOURCE --to TIME",
		Short: "Restore a PostgreSQL resource from its backups to a point in time",
		Long: `One node restores a base backup beside its data, and replays the WAL archive up to the time. It uses
the commands in spec.postgreSQL.restore. The database runs on meanwhile, and stays as it is if this
fails. The restored copy then becomes the primary, and the standbys copy it. Every host keeps its
former data until you delete it.

It requires the verb force-promotion on the Resource.
` + lossHelp,
		Example: `  kubectl quorate restore-database bookings-db --to "2026-05-01 14:00:00+02" -n demo --accept-data-loss
  kubectl quorate restore-database bookings-db --to latest --node node-b -n demo --accept-data-loss`,
	}
	s := &runner{Source: load.Source{Env: env}, losesData: true, timeout: 24 * time.Hour}
	var node, to string
	var otherDatabase bool
	s.command(c, 1, func(o *snapshot.Objects, args []string) (*operation.Plan, error) {
		if to == "" {
			return nil, errors.New("flag --to is required: give a time, or " + restore.Latest + " for the end of the archive")
		}
		at, err := restore.ParseTarget(to)
		if err != nil {
			return nil, fmt.Errorf("flag --to: %w", err)
		}
		res, err := s.promotable(o, args[0])
		if err != nil {
			return nil, err
		}
		request := restore.Request{ID: rand.Text()[:12], Time: at, OtherDatabase: otherDatabase}
		return operation.RestoreDatabase(o, res, node, s.userName(c), request, s.Now())
	})
	c.Flags().StringVar(&to, "to", "", "time with a time zone, or \"latest\" for the end of the archive")
	c.Flags().StringVar(&node, "node", "", "node that restores and becomes the primary (default: a standby)")
	c.Flags().BoolVar(&otherDatabase, "other-database", false, "accept a backup of another database, as on a rebuilt cluster")
	return s.completeInstances(c)
}
