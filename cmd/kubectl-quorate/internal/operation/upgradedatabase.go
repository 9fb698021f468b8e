package operation

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/pkg/snapshot"
)

// UpgradeDatabase has the primary run pg_upgrade, or has the node that ran it return to the data from before.
// An empty node chooses that one. It continues or replaces the request that a killed command has left.
func UpgradeDatabase(
	o *snapshot.Objects, res *v1alpha1.Resource, node, user string, wanted restore.Request, now time.Time,
) (*Plan, error) {
	var err error
	if at, left := pendingRequest(res); left.Change == wanted.Change && cmp.Or(node, at) == at && mustContinue(o, res, at, left) {
		node = at
		wanted = left
	} else if node, err = upgradeNode(res.Status.Instances, node, wanted.Change); err != nil {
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

// pendingRequest returns the resource's request to prepare a restore or a change of version. It is zero without a valid one.
func pendingRequest(res *v1alpha1.Resource) (node string, pending restore.Request) {
	node, text, _ := strings.Cut(res.Annotations[v1alpha1.PrepareRestoreAnnotation], "/")
	if parsed, err := restore.Parse(text); err == nil {
		return node, parsed
	}
	return "", restore.Request{}
}

// consentTo returns the forced promotion that confirms the request with this ID, if the resource has one.
func consentTo(res *v1alpha1.Resource, id string) []request {
	value := res.Annotations[v1alpha1.ForcePromotionAnnotation]
	if !strings.Contains(value, restore.Version("", id)+"/") {
		return nil
	}
	return []request{{res, v1alpha1.ForcePromotionAnnotation, value}}
}

// mustContinue reports whether the node may be carrying out a request, or has done so. Any other request is replaced
// by a new one, because its checks may be months old.
func mustContinue(o *snapshot.Objects, res *v1alpha1.Resource, node string, pending restore.Request) bool {
	t, err := targetOf(o, res, node)
	if err != nil {
		return false
	}

	phase, primary := t.phaseOf(pending.ID), t.set.Primary()
	moved := pending.Change == restore.Upgrade && primary != nil && primary.Node != node
	confirmed := phase == v1alpha1.RestoreConfirmed || consentTo(res, pending.ID) != nil
	return phase == v1alpha1.RestoreApplied || confirmed && !moved && phase != v1alpha1.RestoreFailed
}

// phaseOf returns what the instance reports about a request, or "".
func (t *target) phaseOf(id string) v1alpha1.RestorePhase {
	if status := t.instance.Restore; status != nil && status.ID == id {
		return status.Phase
	}
	return ""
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
