package postgresql

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

const (
	// restoredCopy, in the work directory, is a restore that has not been applied.
	restoredCopy = "restore"
	// identityFile, in the state directory, has the system identifier of the database. It outlasts the loss of the data's disk.
	identityFile = "system-id"
)

// restoreJob prepares a restore beside the data, which it never touches.
type restoreJob struct {
	// live is the instance's server, and staged is the one that recovers the backup.
	live, staged server
	goal         resourcetype.Goal
	request      restore.Request
	// volumes are those of the live data. missingVolume is set if one is not in its place.
	volumes       []volume
	missingVolume error
	// history is that of the live data. It is empty if the backup is of another database.
	history timeline.History
	book    *notebook
	status  atomic.Pointer[v1alpha1.RestoreStatus]
	cancel  context.CancelFunc
	done    chan struct{}
}

// stagedServer has its own directories and control groups, so that a restart of the live server does not affect it.
func (s *server) stagedServer() server {
	inst, spec := *s.inst, *s.spec
	inst.Resource.UID = "restore-" + inst.Resource.UID
	spec.DataDirectory = s.workPath(restoredCopy)
	return server{inst: &inst, spec: &spec, state: runState{Programs: s.state.Programs}}
}

// keepRestore prepares the restore that the goal requests, and deletes one that is no longer requested.
func (i *instance) keepRestore() *v1alpha1.RestoreStatus {
	wanted := i.goal.PrepareRestore
	if job := i.restoring; job != nil {
		if job.goal.PrepareRestore == wanted {
			return job.currentStatus()
		}
		job.cancel()
		select {
		case <-job.done:
			i.restoring = nil
		default:
			return nil
		}
	}
	if wanted == "" && !exists(i.workPath(restoredCopy)) {
		return nil
	}
	ctx, cancel := context.WithCancel(context.Background())
	job := &restoreJob{live: *i.server, staged: i.stagedServer(), goal: i.goal, book: &i.notes, cancel: cancel, done: make(chan struct{})}
	job.volumes, job.missingVolume = i.usableVolumes(i.ledger.read(i.server).Volumes...), i.missingVolume()
	i.restoring = job
	go job.run(ctx)
	return nil
}

// currentStatus fails a prepared restore whose timeline number the live database has taken since. Both would archive under one name.
func (j *restoreJob) currentStatus() *v1alpha1.RestoreStatus {
	if status := j.status.Load(); status != nil && status.Phase == v1alpha1.RestorePrepared && j.history.Timeline != 0 {
		if now, _ := readHistory(j.live.spec.DataDirectory); now.Timeline > j.history.Timeline {
			j.report(v1alpha1.RestoreFailed, "the database has had a new primary since the command began: run it again")
		}
	}
	return j.status.Load()
}

func (j *restoreJob) report(phase v1alpha1.RestorePhase, message string) {
	id, _, _ := strings.Cut(j.goal.PrepareRestore, "/")
	j.status.Store(&v1alpha1.RestoreStatus{ID: fmt.Sprintf("%.32s", id), Phase: phase, Message: fmt.Sprintf("%.1000s", message)})
	j.goal.Wake()
}

func (j *restoreJob) run(ctx context.Context) {
	defer close(j.done)
	var err error
	if wanted := j.goal.PrepareRestore; wanted == "" || j.staged.startedStep().Restore.Request != wanted {
		err = j.clean()
	}
	if j.goal.PrepareRestore == "" {
		return
	}
	if err == nil {
		j.request, err = restore.Parse(j.goal.PrepareRestore)
	}
	if err == nil && j.request.ID == j.book.read(&j.live).Restore {
		j.report(v1alpha1.RestoreApplied, "")
		return
	}
	switch {
	case err != nil:
	case j.request.Change == restore.Upgrade:
		err = j.prepareUpgrade(ctx)
	case j.request.Change == restore.Rollback:
		err = j.prepareRollback(ctx)
	default:
		err = j.prepare(ctx)
	}
	if err != nil {
		j.fail(err)
	}
}

func (j *restoreJob) fail(err error) {
	j.live.inst.Log.Error(err, "Failed to prepare a restore or upgrade; the data is unchanged")
	j.report(v1alpha1.RestoreFailed, errors.Join(err, j.clean()).Error())
}

// clean removes the processes and files of an earlier attempt.
func (j *restoreJob) clean() error {
	if err := errors.Join(j.live.checkPath(), j.staged.killTools()); err != nil {
		return err
	}
	return j.live.removeStage(restoredCopy, j.volumes...)
}

// killTools ends a staged server, and removes its run directory.
func (s *server) killTools() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	return errors.Join(cgroupOf(s.inst, toolsCgroup).Kill(ctx), os.RemoveAll(s.runPath("")))
}

// cancelRestore stops the preparation of a restore, also one of an earlier agent.
func (i *instance) cancelRestore(ctx context.Context) error {
	if job := i.restoring; job != nil {
		job.cancel()
		select {
		case <-job.done:
		case <-ctx.Done():
			return fmt.Errorf("stopping the restore: %w", ctx.Err())
		}
	}
	staged := i.stagedServer()
	return staged.killTools()
}

// applyRestore sets the data aside, and puts the prepared restore in its place.
func (i *instance) applyRestore(ctx context.Context) error {
	status := i.keepRestore()
	if status == nil || status.Phase != v1alpha1.RestorePrepared {
		return errors.New("the request to restore was withdrawn")
	}
	job := i.restoring
	if err := i.stop(ctx); err != nil {
		return err
	}
	start, err := markPromotion(job.staged.spec.DataDirectory, timeline.RestoredSuffix(time.Now()))
	if err != nil {
		return err
	}
	if err := i.installRestore(ctx, i.beforeRestore(), notes{Archived: start, Restore: status.ID}); err != nil {
		return err
	}
	job.report(v1alpha1.RestoreApplied, status.Message)
	return nil
}

func (i *instance) installRestore(ctx context.Context, replaced kept.Request, fresh notes) error {
	if err := i.installStage(ctx, restoredCopy, i.keptStore(&i.goal), replaced); err != nil {
		return err
	}
	i.starts, i.failedCopy = startHistory{}, copyFailure{}
	i.notes.update(i.server, func(n *notes) { *n = fresh })
	return nil
}

// beforeRestore never expires: no verification can show that the writes after the target time are unwanted.
func (s *server) beforeRestore() kept.Request {
	reason := fmt.Sprintf("version %d, before a restore or a change of version", s.spec.Version)
	return kept.Request{Reason: reason, Hold: true}
}

// followRestore replaces a standby's data with that of a restored primary.
func (i *instance) followRestore(ctx context.Context, state resourcetype.InstanceState, src *source) (resourcetype.InstanceState, error) {
	if err := i.vacate(ctx, i.beforeRestore()); err != nil {
		return state, err
	}
	return i.beginCopyJob(state, src, repair{why: "the primary was restored or upgraded"})
}

// guardData prepares a running server for backups and restores, once. It saves the identifier by which a restore recognises this
// database's backups, and replaces the read-only postgresql.auto.conf of older agents, which pgBackRest cannot restore.
func (i *instance) guardData() {
	if i.guarded || i.goal.StateDir == "" || i.goal.Frozen {
		return
	}
	id, err := systemID(i.spec.DataDirectory)
	if err != nil || i.lockAutoConf() != nil || i.rememberPrograms() != nil {
		return
	}
	i.guarded = true
	path, log := filepath.Join(i.goal.StateDir, identityFile), i.inst.Log
	go func() { // the state directory may hang
		if known, _ := os.ReadFile(path); string(known) == id {
			return
		}
		if err := os.WriteFile(path, []byte(id), 0o600); err != nil {
			log.Error(err, "Failed to save the database's identifier; a restore may need --other-database")
		}
	}()
}

// predates reports whether the data does not come from the primary's last restore or upgrade.
func (s *server) predates(src *source) bool {
	own, _ := readHistory(s.spec.DataDirectory)
	id, _ := systemID(s.spec.DataDirectory)
	return id != src.SystemID || own.LastRestore() != src.history.LastRestore()
}
