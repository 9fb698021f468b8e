package postgresql

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// A major upgrade and its rollback take the path of a restore. One node prepares a copy while the database serves,
// the operator's command confirms it, and that node's next promotion installs it. The standbys then set their data
// aside and copy the new primary.

const (
	// requestVersion, followed by a major version, asks a peer whether it could take a new copy with that version.
	requestVersion = "version "
	// upgradeKey marks the kept data from before an upgrade.
	upgradeKey = "upgrade"
)

// checkVersion answers requestVersion.
func checkVersion(inst *resourcetype.Instance, text string) error {
	version, errVersion := strconv.ParseUint(text, 10, 8)
	s, err := newServer(inst)
	if err := errors.Join(errVersion, err); err != nil {
		return err
	}
	target := *s
	target.useVersion(int32(version))
	if err := checkInstalled(target.spec); err != nil {
		return err
	}
	needed := kept.Needs{}
	for _, path := range s.dataPaths(s.usableVolumes()) {
		needed.Add(path, kept.Size(path))
	}
	return needed.Check()
}

// checkHosts refuses a change of version after which a standby could not rejoin. Older agents refuse the request.
func (j *restoreJob) checkHosts(ctx context.Context, version int32) error {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	for _, peer := range j.goal.Peers {
		var err error
		if peer.Name == j.live.inst.NodeName {
			err = checkVersion(j.live.inst, fmt.Sprint(version))
		} else {
			_, err = j.goal.Call(ctx, peer.Name, fmt.Append(nil, requestVersion, version))
		}
		// A rollback may be urgent, so it does not wait for a host that is down.
		excused := j.request.Change == restore.Rollback && errors.Is(err, resourcetype.ErrNotInView)
		if err != nil && !excused {
			return fmt.Errorf("%s is not ready for version %d: %w", peer.Name, version, err)
		}
	}
	return nil
}

// prepareUpgrade creates an empty database of the new version, and has pg_upgrade check the running primary.
func (j *restoreJob) prepareUpgrade(ctx context.Context) error {
	if applied, err := j.resumeChange(ctx); applied || err != nil {
		return err
	}

	from, to := j.live.spec.Version, j.live.wantedSpec()
	if to.Version <= from {
		return fmt.Errorf("the data has version %d: set postgreSQL.version to a higher one first", from)
	}
	j.staged.spec.Version, j.staged.spec.BinDirectory = to.Version, to.BinDirectory
	if err := j.keepUnfinishedTablespaces(); err != nil {
		return fmt.Errorf("setting aside the tablespaces of an interrupted upgrade: %w", err)
	}
	if err := j.live.checkPrimary(); err != nil {
		return fmt.Errorf("an upgrade needs the primary: %w", err)
	}
	j.report(v1alpha1.RestorePreparing, "checking the hosts and the database")
	j.history, _ = readHistory(j.live.spec.DataDirectory)
	if err := j.checkHosts(ctx, to.Version); err != nil {
		return err
	}
	if err := j.createTarget(ctx); err != nil {
		return err
	}
	if err := j.runUpgrade(ctx, nil, "--check"); err != nil {
		return err
	}
	j.report(v1alpha1.RestorePrepared, fmt.Sprintf("version %d to %d", from, to.Version))
	return nil
}

// prepareRollback stages a copy of the data from before the last upgrade.
func (j *restoreJob) prepareRollback(ctx context.Context) error {
	if applied, err := j.resumeChange(ctx); applied || err != nil {
		return err
	}

	entry, err := j.live.beforeUpgrade(&j.goal)
	if err != nil {
		return err
	}
	data := j.live.spec.DataDirectory
	old := locationOf(entry, data)
	version, volumes := versionIn(old), linkedVolumes(old)
	if version == 0 || version == versionIn(data) {
		return fmt.Errorf("the kept data %s has no other version than the present data", entry.ID)
	}
	j.report(v1alpha1.RestorePreparing, "copying the kept data "+entry.ID)
	if err := j.checkHosts(ctx, version); err != nil {
		return err
	}
	if err := j.live.beginStage(restoredCopy, volumes...); err != nil {
		return err
	}
	places := map[string]string{data: j.staged.spec.DataDirectory}
	for _, v := range volumes {
		places[v.Path] = v.staged(restoredCopy)
	}
	for _, item := range entry.Items {
		if err := stageItem(ctx, item, places); err != nil {
			return err
		}
	}
	j.report(v1alpha1.RestorePrepared, fmt.Sprintf("version %d, from the kept data %s", version, entry.ID))
	return nil
}

// stageItem copies a kept directory, or an entry of one, to the empty directory that places has for it.
func stageItem(ctx context.Context, item kept.Item, places map[string]string) error {
	if to := places[item.Path]; to != "" {
		return errors.Join(os.Remove(to), item.CopyTo(ctx, to))
	}
	if dir := places[filepath.Dir(item.Path)]; dir != "" {
		return item.CopyTo(ctx, filepath.Join(dir, filepath.Base(item.Path)))
	}
	return fmt.Errorf("the kept %s belongs to no volume of the database: mount the volumes as before", item.Path)
}

// changeVersion is the Promote that applies an upgrade or a rollback.
func (t *Type) changeVersion(ctx context.Context, i *instance) error {
	status := i.keepRestore()
	job, goal := i.restoring, i.goal
	goal.ApplyRestore = false
	ordinary := goal
	ordinary.Forced = false
	if status == nil || status.Phase != v1alpha1.RestorePrepared {
		return errors.New("the change of version was withdrawn or interrupted")
	}

	if job.request.Change == restore.Upgrade {
		// pg_upgrade needs a primary that has shut down cleanly. It copies the files, so a failure leaves them usable.
		if err := t.Promote(ctx, i.inst, ordinary); err != nil {
			return err
		}
		if err := i.convertMarked(ctx, job); err != nil {
			job.fail(err)
			return t.Promote(ctx, i.inst, ordinary)
		}
	}
	if err := i.stop(ctx); err != nil {
		return err
	}
	if err := i.installVersion(ctx, job, status); err != nil {
		return err
	}
	return t.Promote(ctx, i.inst, goal)
}

// installVersion replaces the data of a stopped server with the staged copy of another version.
func (i *instance) installVersion(ctx context.Context, job *restoreJob, status *v1alpha1.RestoreStatus) error {
	history, _ := readHistory(i.spec.DataDirectory)
	i.replacedTimeline = history.Timeline

	record, err := job.recordInstallation()
	if err != nil {
		job.fail(fmt.Errorf("recording the installation: %w", err))
		return err
	}

	replaced := kept.Request{Reason: "before the rollback of an upgrade", Hold: true, Successor: record.Successor}
	if job.request.Change == restore.Upgrade {
		replaced.Reason = "before the upgrade from " + status.Message
		replaced.Key = upgradeKey
	}
	err = i.installRestore(ctx, replaced, notes{Restore: status.ID})

	// A step that has returned an error may have taken effect, so the files decide.
	if err == nil || job.isInstalled(record) {
		job.report(v1alpha1.RestoreApplied, status.Message)
		return job.finishInstallation(record)
	}

	// A server may now run on the former data, so that the staged copy would lack its commits.
	err = errors.Join(fmt.Errorf("installing the copy: %w", err), job.undoInstallation(ctx, record))
	job.fail(err)
	return err
}
