package operation

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/pkg/snapshot"
)

// UpgradeDatabase has the primary run pg_upgrade, or has the node that ran it return to the data from before.
// An empty node chooses that one.
func UpgradeDatabase(
	o *snapshot.Objects, res *v1alpha1.Resource, node, user string, wanted restore.Request, now time.Time,
) (*Plan, error) {
	node, err := upgradeNode(res.Status.Instances, node, wanted.Change)
	if err != nil {
		return nil, err
	}
	t, err := targetOf(o, res, node)
	if err == nil {
		err = t.checkRestore(wanted, now)
	}
	if err != nil {
		return nil, err
	}
	p := t.plan("upgrade-database", "force-promotion")
	p.failed = t.name() + " has not changed its version"
	p.Note = "the database runs during the checks, and is down while pg_upgrade copies it on " + node
	p.Loses = []string{"upgrading " + t.name() + " keeps all commits, but can lose replication slots and unlogged rows"}
	done := "Run vacuumdb --all --analyze-in-stages, and take a new base backup."
	if wanted.Change == restore.Rollback {
		p.args += " --rollback"
		p.Note = "the database runs until the kept data is copied; its group then starts on " + node
		p.Loses = []string{"rolling back " + t.name() + " undoes all commits since its upgrade"}
		done = "Set postgreSQL.version and any binDirectory back, and take a new base backup."
	}
	t.requestRestore(p, wanted, user, done, now)
	return p, nil
}

func upgradeNode(instances replication.Set, named string, change restore.Change) (string, error) {
	primary, forced := instances.Primary(), instances.LastForced()
	switch {
	case change == restore.Rollback && forced == nil:
		return "", errors.New("the database has never been upgraded")
	case change == restore.Rollback:
		return cmp.Or(named, forced.Node), nil
	case primary == nil:
		return "", errors.New(manual.Commands("an upgrade needs a running primary: see kubectl quorate status"))
	case named != "" && named != primary.Node:
		return "", fmt.Errorf("an upgrade runs on the primary %s: leave out --node, or move the group", primary.Node)
	}
	return primary.Node, nil
}
