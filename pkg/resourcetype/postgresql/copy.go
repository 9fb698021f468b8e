package postgresql

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

// The pause after a failed copy doubles between these bounds, because each attempt loads the primary.
const (
	shortestCopyPause = time.Second
	longestCopyPause  = 2 * time.Minute
	// blockedCopyPause applies instead while the repair waits for an operator.
	blockedCopyPause = 5 * time.Second
)

// copyFailure is the last failed attempt to copy from one promotion.
type copyFailure struct {
	from  upstream
	err   error
	at    time.Time
	pause time.Duration
}

// progressLine is how pg_basebackup and pg_rewind print their progress.
var progressLine = regexp.MustCompile(`\d+/\d+ kB \((\d{1,3})%\)`)

// copyJob rewinds or replaces the data in the background, so that Reconcile can report its progress. While it runs, nothing else touches
// the server or its directories.
type copyJob struct {
	server
	goal resourcetype.Goal
	src  *source
	repair
	ledger *ledger
	book   *notebook
	// layout and targets are the results of preflight.
	layout  layout
	targets []volume
	// dataKept is true once the store has a copy of the data.
	dataKept bool
	percent  atomic.Int32
	// unblocked is set once the job needs no operator.
	unblocked atomic.Bool
	cancel    context.CancelFunc
	// err is set before done is closed.
	err  error
	done chan struct{}
}

// beginCopyJob starts to bring the data in line with src. Unless the directory is empty or half rewound, call overwrite instead.
func (i *instance) beginCopyJob(state resourcetype.InstanceState, src *source, r repair) (resourcetype.InstanceState, error) {
	if i.failedCopy.from != src.upstream {
		i.failedCopy = copyFailure{}
	}
	if time.Since(i.failedCopy.at) < i.failedCopy.pause {
		state.DataID = i.dataID()
		return state, i.failedCopy.err
	}
	i.inst.Log.Info("Synchronizing the data directory with the primary", "resource", i.inst.Resource.String(), "primary", src.upstream.Node, "reason", r.why)
	i.session.Close()
	i.verification.stop()
	i.verification.found = nil
	i.starts = startHistory{recloned: i.starts.recloned}
	i.written = configFiles{} // the job replaces the password file
	return i.runCopy(src, r, (*copyJob).run).progress(i.failedCopy.err), nil
}

// resumeCopy takes over the rewind or the base backup that an earlier agent has started.
func (i *instance) resumeCopy() {
	if i.copying != nil {
		return
	}
	started := i.startedStep()
	if started.Name != stepRewind && started.Name != stepClone || i.running() {
		return
	}
	i.inst.Log.Info("Waiting for the copy that the previous agent began", "resource", i.inst.Resource.String(), "primary", started.Source.Node)
	work := (*copyJob).finishClone
	if started.Name == stepRewind {
		work = (*copyJob).rewindOrClone
	}
	i.runCopy(&source{description: description{History: started.SourceHistory}, upstream: started.Source}, repair{why: started.Why}, work)
}

// runCopy runs work in the background. Only a cancellation of the job ends it; the agent's exit leaves its program running.
func (i *instance) runCopy(src *source, r repair, work func(*copyJob, context.Context) error) *copyJob {
	ctx, cancel := context.WithCancel(context.Background())
	job := &copyJob{server: *i.server, goal: i.goal, src: src, repair: r, cancel: cancel, done: make(chan struct{})}
	job.ledger, job.book = &i.ledger, &i.notes
	job.useVersion(src.Version)
	job.inst = new(*i.inst)
	job.inst.Progress = nil // it belongs to the call, which ends first
	i.copying = job
	go func() {
		defer job.goal.Wake()
		defer close(job.done)
		job.err = errors.Join(work(job, ctx), job.job().Forget())
		if job.err == nil {
			i.notes.update(&job.server, forgetWrites)
			i.ledger.update(&job.server, forgetStored)
		}
		job.err = errors.Join(job.err, job.unparkForeignFiles(ctx, job.keptStore(&job.goal)))
	}()
	return job
}

func (j *copyJob) step(name stepName) step {
	return step{Name: name, Source: j.src.upstream, SourceHistory: j.src.History, Why: j.why}
}

func (j *copyJob) progress(lastError error) resourcetype.InstanceState {
	state := resourcetype.InstanceState{
		Role: v1alpha1.RoleSyncing, SyncPercent: j.percent.Load(), Again: standbyPoll,
		Reason: v1alpha1.InstanceReasonNotReady, Message: fmt.Sprintf("copying from %s: %s", j.src.upstream.Node, j.why),
	}
	if lastError != nil && !blocksRepair(lastError) {
		state.Message += "; the last attempt failed: " + lastError.Error()
	}
	return state
}

// copyState reports a running job, and collects a finished one. A job goes on while the node merely has no view: an interrupted rewind
// costs a full copy.
func (i *instance) copyState() (resourcetype.InstanceState, bool) {
	job := i.copying
	if job == nil {
		return resourcetype.InstanceState{}, false
	}
	select {
	case <-job.done:
	default:
		if i.goal.Primary != "" && i.goal.Primary != job.src.upstream.Node {
			job.cancel()
		}
		return job.progress(i.failedCopy.err), true
	}
	job.cancel()
	pause := min(max(2*i.failedCopy.pause, shortestCopyPause), longestCopyPause)
	if blocksRepair(job.err) {
		pause = min(pause, blockedCopyPause)
	}
	i.copying, i.failedCopy = nil, copyFailure{}
	if job.err != nil && !errors.Is(job.err, context.Canceled) {
		i.starts.recloned = false
		i.failedCopy = copyFailure{from: job.src.upstream, err: job.err, at: time.Now(), pause: pause}
		i.inst.Log.Error(job.err, "Failed to copy the primary's data; retrying", "resource", i.inst.Resource.String())
	}
	return resourcetype.InstanceState{}, false
}

// reportBlockedRepair keeps the reason steady while the attempts go on.
func (i *instance) reportBlockedRepair(state *resourcetype.InstanceState) {
	underWay := i.copying != nil && i.copying.unblocked.Load()
	if blocksRepair(i.failedCopy.err) && i.failedCopy.from.Node == i.goal.Primary && !underWay {
		state.Reason, state.Message = reasonRepairBlocked, "the repair waits: "+i.failedCopy.err.Error()
		if state.Role == v1alpha1.RoleSyncing {
			state.Role = v1alpha1.RoleStopped
		}
	}
}

func (i *instance) cancelCopy(ctx context.Context) error {
	if i.resumeCopy(); i.copying == nil {
		return nil
	}
	i.copying.cancel()
	select {
	case <-i.copying.done:
		i.copying = nil
		return nil
	case <-ctx.Done():
		return fmt.Errorf("stopping the copy from the primary: %w", ctx.Err())
	}
}

func (j *copyJob) run(ctx context.Context) error {
	who, err := serverAccount()
	if err != nil {
		return err
	}
	if err := errors.Join(j.job().Kill(ctx), j.makeRunDir()); err != nil {
		return err
	}
	if err := j.preflight(ctx); err != nil {
		return err
	}
	// The copy that is kept before a rewind would lack the data behind this host's own links.
	j.tryRewind = j.tryRewind && !j.sharesVolumes() && j.checkLinks() == nil && j.book.read(&j.server).Damage == ""
	if j.tryRewind {
		err = j.prepareRewind(ctx)
	} else if err = errors.Join(j.checkClonable(j.layout), j.checkRoom()); err == nil {
		err = j.shutDown(ctx)
	}
	if err != nil {
		return err
	}
	j.unblocked.Store(true)
	// Only now, because the server must not use this password with the data that it has.
	if err := j.writeRunFile(passwordFile, passwordLine(j.src.upstream), who.uid); err != nil {
		return err
	}
	if j.tryRewind {
		return j.rewindOrClone(ctx)
	}
	return j.clone(ctx)
}

// prepareRewind stops the server and sets a copy of its data aside.
func (j *copyJob) prepareRewind(ctx context.Context) error {
	j.replayPast(ctx, j.fork)
	if err := j.shutDown(ctx); err != nil {
		return err
	}
	request := kept.Request{Reason: "before a rewind: " + j.why, Key: j.dataID() + "/" + j.fork.String()}
	if err := j.keepCopy(ctx, j.keptStore(&j.goal), request); err != nil {
		return err
	}
	j.dataKept = true
	_, err := askPrimary(ctx, &j.server, j.goal, requestCheckpoint)
	return err
}

func (j *copyJob) rewindOrClone(ctx context.Context) error {
	err := j.rewind(ctx)
	if err == nil || ctx.Err() != nil {
		return errors.Join(err, ctx.Err())
	}
	j.inst.Log.Error(err, "Failed to rewind the data directory; copying all data instead", "resource", j.inst.Resource.String())
	if err := j.preflight(ctx); err != nil {
		return err
	}
	if err := j.checkClonable(j.layout); err != nil {
		return err
	}
	if err := errors.Join(j.removeRewound(), j.checkRoom()); err != nil {
		return err
	}
	return j.clone(ctx)
}

// removeRewound deletes the tables and the WAL that a failed rewind has left, if the store has their earlier state.
// The disk would otherwise need room for three copies.
func (j *copyJob) removeRewound() error {
	dir := j.spec.DataDirectory
	unchanged := !exists(j.workPath(rewindingMark))
	if !j.dataKept || unchanged && j.checkRoom() == nil {
		return nil
	}
	if err := j.setMark(rewindingMark); err != nil {
		return err
	}
	return errors.Join(kept.RemoveTree(filepath.Join(dir, "base")), kept.RemoveTree(filepath.Join(dir, walDir)))
}

// replayPast lets the server replay its WAL beyond the fork, or all of it, because pg_rewind looks only at what has been replayed.
func (j *copyJob) replayPast(ctx context.Context, fork timeline.LSN) {
	session := j.newSession()
	defer session.Close()
	var watch replayWatch
	_ = await(ctx, func() (bool, error) {
		query, cancel := context.WithTimeout(ctx, queryTimeout)
		defer cancel()
		row, err := session.Row(query, 2, `SELECT pg_last_wal_replay_lsn(),
			EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval')`)
		return err == nil && (lsn(row[0]) > fork || row[1] == "t") || !j.running() || watch.stalled(&j.server), nil
	})
}

func (j *copyJob) noteProgress(output string) {
	if matches := progressLine.FindAllStringSubmatch(output, -1); matches != nil {
		percent, _ := strconv.Atoi(matches[len(matches)-1][1])
		j.percent.Store(int32(min(percent, 100)))
	}
}

// rewindBegan reports whether pg_rewind may have changed the data. It prints "need to copy" before its first change, and then its
// progress. A full run directory loses that output.
func (j *copyJob) rewindBegan(output string) bool {
	if output == "" {
		var space unix.Statfs_t
		return unix.Statfs(j.runPath(""), &space) != nil || space.Bavail == 0
	}
	return strings.Contains(output, "need to copy") || progressLine.MatchString(output)
}

func (j *copyJob) rewind(ctx context.Context) error {
	dir := j.spec.DataDirectory
	if j.startedStep().Name != stepRewind {
		if err := errors.Join(removeIfPresent(filepath.Join(dir, autoConf)), j.setMark(rewindingMark)); err != nil { // pg_rewind fails on a read-only file
			return err
		}
	}
	output, err := j.runStep(ctx, j.step(stepRewind), j.noteProgress,
		"pg_rewind", "--target-pgdata", dir, "--source-server", j.connInfo(j.src.upstream)+" dbname=postgres", "--no-ensure-shutdown", "--progress")
	switch {
	case err != nil && j.rewindBegan(output):
		return err
	case err != nil:
		return errors.Join(err, j.clearMarks(rewindingMark))
	case !exists(filepath.Join(dir, "backup_label")):
		return errors.Join(errors.New("pg_rewind found nothing to rewind"), j.clearMarks(rewindingMark))
	}
	if err := j.checkCopy(dir); err != nil {
		return err
	}
	if err := j.setMark(rewoundMark); err != nil {
		return err
	}
	return j.clearMarks(rewindingMark)
}

// clone leaves the old data in place until the new copy is complete.
func (j *copyJob) clone(ctx context.Context) error {
	j.percent.Store(0)
	j.askForNewSlot(ctx)
	if err := j.keepLeftovers(j.keptStore(&j.goal)); err != nil {
		return err
	}
	if err := j.beginStage(newCopy, j.targets...); err != nil {
		return err
	}
	return j.finishClone(ctx)
}

// finishClone takes the base backup, or waits for the one that runs, and installs it.
func (j *copyJob) finishClone(ctx context.Context) error {
	dir := j.workPath(newCopy)
	args := append(j.volumeArguments(), "--pgdata", dir, "--dbname", j.connInfo(j.src.upstream), "--no-password",
		"--wal-method=stream", "--slot", slotName(j.inst.NodeName), "--checkpoint=fast", "--no-manifest", "--progress")
	output, err := j.runStep(ctx, j.step(stepClone), j.noteProgress, "pg_basebackup", args...)
	if err == nil {
		err = errors.Join(j.checkCloneComplete(ctx, output), j.checkCopy(dir), restoreAncestors(dir))
	}
	if err != nil {
		return errors.Join(err, j.job().Kill(context.WithoutCancel(ctx)), j.removeStage(newCopy, j.targets...))
	}
	if err := j.job().Forget(); err != nil {
		return err
	}
	request := kept.Request{Reason: "before a new copy: " + j.why}
	if j.dataKept || exists(j.workPath(rewindingMark)) {
		request.Reason = "left by a failed rewind; the entry before this one has the data"
	}
	if err := j.installStage(ctx, newCopy, j.keptStore(&j.goal), request); err != nil {
		return err
	}
	j.book.update(&j.server, func(n *notes) { n.Damage = "" })
	return nil
}

// checkCopy verifies that dir has the history of the promotion that was to be copied.
func (j *copyJob) checkCopy(dir string) error {
	history, err := readHistory(dir)
	if err == nil && history.Text != j.src.History {
		err = fmt.Errorf("the copy is on timeline %d, which is not the primary's", history.Timeline)
	}
	return err
}
