package postgresql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/pgconf"
	"github.com/quorate/quorate/pkg/internal/lineage"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

const (
	timeLayout = "2006-01-02 15:04:05.999999-07"
	// flushTimeout is how long a restore waits for a running primary to archive its latest commits.
	flushTimeout = 30 * time.Second
	// gapProbes is how many segments after the end of recovery must be absent from the archive for that to be its end.
	gapProbes = 32
)

// recoverySettings make a server that only replays WAL. It has no clients and runs no jobs, and its log goes to the agent.
const recoverySettings = `listen_addresses = ''
hot_standby = off
archive_mode = off
archive_cleanup_command = ''
recovery_end_command = ''
recovery_target_action = promote
autovacuum = off
max_worker_processes = 0
shared_buffers = 128MB
huge_pages = off
wal_recycle = off
ssl = off
logging_collector = off
log_destination = stderr
log_line_prefix = ''
log_min_messages = warning
log_error_verbosity = default
log_timezone = UTC
lc_messages = 'C'
`

// prepare fetches a base backup and recovers it to the target, on a new timeline.
func (j *restoreJob) prepare(ctx context.Context) error {
	if j.live.spec.Restore == nil {
		return errors.New("the resource has no postgreSQL.restore: add the commands that read your backups")
	}
	if j.missingVolume != nil {
		return fmt.Errorf("%w: mount the volume, or reinitialize this instance first", j.missingVolume)
	}
	// After the fetch, pg_wal leads to its staging directory, which a cover would hide.
	j.staged.covered = slices.DeleteFunc(slices.Clone(j.volumes), func(v volume) bool { return v.Link == walDir })
	defer context.AfterFunc(ctx, func() { _ = j.staged.killTools() })()
	plan := j.staged.startedStep()
	if plan.Name != stepReplay {
		var err error
		if plan, err = j.planReplay(ctx); err != nil {
			return err
		}
	}
	j.history.Timeline = plan.Restore.LiveTimeline
	j.report(v1alpha1.RestorePreparing, "replaying the WAL archive")
	log, err := j.replay(ctx, plan)
	// Recovery stops at the first commit after the target, and does not notice that the backup itself has later ones.
	backupTime := plan.Restore.BackupTime
	if tooNew := j.targetTime().Before(backupTime.Add(time.Second)); tooNew && log.lastCommit == "" && !j.request.Time.IsZero() {
		return fmt.Errorf("the base backup is from %s, which is not before the target: choose a later time or an older backup", backupTime.UTC().Format(time.RFC3339))
	}
	if err != nil {
		return err
	}
	if err := j.checkComplete(ctx, plan.Restore.Target, plan.Restore.Archived, log.damaged); err != nil {
		return err
	}
	if err := j.checkRestoredVolumes(); err != nil { // recovery creates the links of a backup in tar format
		return err
	}
	j.report(v1alpha1.RestorePrepared, "the last restored commit is from "+cmp.Or(log.lastCommit, "before the base backup"))
	return j.staged.killTools()
}

// planReplay fetches and checks the base backup, and configures its recovery.
func (j *restoreJob) planReplay(ctx context.Context) (step, error) {
	j.report(v1alpha1.RestorePreparing, "fetching the base backup")
	if err := j.fetchBackup(ctx); err != nil {
		return step{}, err
	}
	if err := j.checkBackup(ctx); err != nil {
		return step{}, err
	}
	backup, err := readControlHead(j.staged.spec.DataDirectory)
	if err != nil {
		return step{}, err
	}
	target, err := j.chooseTimeline(ctx, backup.timeline)
	if err != nil {
		return step{}, err
	}
	plan := restorePlan{
		Request: j.goal.PrepareRestore, LiveTimeline: j.history.Timeline, Target: target, BackupTime: backup.updated, Archived: j.book.read(&j.live).Archived,
	}
	return step{Name: stepReplay, Restore: plan}, j.configureReplay(target.Timeline)
}

func (j *restoreJob) targetTime() time.Time { return cmp.Or(j.request.Time, time.Now().UTC()) }

// flushArchive lets recovery reach a recent time. If it fails, recovery reports how far the archive goes.
func (j *restoreJob) flushArchive(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	if j.goal.Primary != "" && j.goal.Primary != j.live.inst.NodeName {
		_, _ = askWAL(ctx, &j.goal, j.goal.Primary, walRequest{Operation: walArchive})
	} else if w := j.live.openUsableWAL(); w != nil {
		defer w.close()
		_ = j.live.completeArchive(ctx, w, j.book)
	}
}

// shellArguments are those with which env runs one of the spec's commands in the staged directory.
func (j *restoreJob) shellArguments(command string) []string {
	dir := j.staged.spec.DataDirectory
	return []string{"--chdir", dir, "PGDATA=" + dir, "QUORATE_RESTORE_TIME=" + j.targetTime().Format(timeLayout), "sh", "-c", command}
}

func (j *restoreJob) fetchBackup(ctx context.Context) error {
	dir := j.staged.spec.DataDirectory
	if j.staged.startedStep().Name != stepFetch {
		j.flushArchive(ctx)
		if err := errors.Join(j.live.beginStage(restoredCopy, j.volumes...), j.staged.makeRunDir()); err != nil {
			return err
		}
	}
	fetch := step{Name: stepFetch, Restore: restorePlan{Request: j.goal.PrepareRestore}}
	fetcher := j.staged
	fetcher.covered = j.volumes
	if _, err := fetcher.runStep(ctx, fetch, nil, "/usr/bin/env", j.shellArguments(j.live.spec.Restore.BaseBackupCommand)...); err != nil {
		if failure, ok := errors.AsType[*toolError](err); ok {
			failure.name = "postgreSQL.restore.baseBackupCommand"
		}
		return err
	}
	return os.Chmod(dir, 0o700) // tar and cp may have set the mode of the backup's directory
}

// checkBackup refuses a backup that is not of this database.
func (j *restoreJob) checkBackup(ctx context.Context) error {
	dir := j.staged.spec.DataDirectory
	for _, name := range []string{standbySignal, recoverySignal, promoteSignal, pidFile, autoConf} {
		if err := removeIfPresent(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	if kind, err := j.staged.identify(); kind == dataOther {
		return errors.Join(err, fmt.Errorf("postgreSQL.restore.baseBackupCommand has not put a backup of PostgreSQL %d into $PGDATA", j.live.spec.Version))
	}
	id, _ := systemID(dir)
	present, _ := systemID(j.live.spec.DataDirectory)
	remembered, _ := os.ReadFile(filepath.Join(j.goal.StateDir, identityFile))
	if own := cmp.Or(string(remembered), present, "unknown on this node"); id != own && !j.request.OtherDatabase {
		return fmt.Errorf("the backup is of another database: its system identifier is %s, and this database's is %s. Correct postgreSQL.restore, "+
			"or add --other-database", id, own)
	}
	if id == present {
		j.history, _ = readHistory(j.live.spec.DataDirectory)
	}
	if err := cmp.Or(j.stageWAL(ctx), j.checkRestoredVolumes(), j.staged.checkAdoptable()); err != nil {
		return err
	}
	// With these files, the new timeline gets a number that the live database has not used, even if the archive lacks some.
	for _, p := range j.history.Promotions {
		if err := writeFileIn(dir, filepath.Join(walDir, timeline.FileName(p.To)), j.history.FileAfter(p), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// fetchArchived copies a file from the archive into the staged pg_wal, and reports whether the archive has it.
func (j *restoreJob) fetchArchived(ctx context.Context, name, as string) bool {
	command := strings.NewReplacer("%%", "%", "%f", name, "%p", filepath.Join(walDir, as)).Replace(j.live.spec.Restore.WALCommand)
	_, err := j.staged.runTool(ctx, "/usr/bin/env", j.shellArguments(command)...)
	return err == nil
}

// chooseTimeline returns the history that the database had at the target time. That is the newest one, unless a later restore has
// abandoned it. A timeline that someone's trial restore has archived is never chosen.
func (j *restoreJob) chooseTimeline(ctx context.Context, first uint32) (timeline.History, error) {
	dir := j.staged.spec.DataDirectory
	chosen := timeline.History{Timeline: first}
	for id := max(first, 2); ; id++ {
		name := timeline.FileName(id)
		known := slices.ContainsFunc(j.history.Promotions, func(p timeline.Promotion) bool { return p.To == id })
		if !known && !j.fetchArchived(ctx, name, name) && id > first {
			if id < j.history.Timeline {
				continue
			}
			return chosen, ctx.Err()
		}
		text, _ := readFileIn(dir, filepath.Join(walDir, name))
		history, err := timeline.Parse(id, string(text))
		switch stray := !known && history.Mark() == "" && chosen.Mark() != ""; {
		case err != nil && id > first:
			return chosen, fmt.Errorf("reading the archive: %w", err)
		case history.RestoredAt().After(j.targetTime()):
			return chosen, nil
		case err == nil && !stray:
			chosen = history
		}
	}
}

// invalidRecord matches the messages of xlogreader.c.
var invalidRecord = regexp.MustCompile(`^LOG:  (invalid (record|magic|info bits|resource manager|contrecord)|incorrect resource manager|record with|` +
	`record length|there is no contrecord|unexpected pageaddr)`)

// recoveryLog has the lines of a recovering server that an operator needs.
type recoveryLog struct {
	lastFile, lastCommit, failure string
	// damaged is true if recovery has met an invalid record. Archived segments are complete, so an intact archive has none.
	ready, damaged bool
}

func parseRecoveryLog(output string) (log recoveryLog) {
	for line := range strings.SplitSeq(output, "\n") {
		log.add(line)
	}
	return log
}

func (l *recoveryLog) add(line string) {
	if name, ok := strings.CutPrefix(line, `LOG:  restored log file "`); ok && !strings.Contains(name, ".history") {
		l.lastFile, _, _ = strings.Cut(name, `"`)
	}
	if at, ok := strings.CutPrefix(line, "LOG:  last completed transaction was at log time "); ok {
		l.lastCommit = at
	}
	if level, text, _ := strings.Cut(line, ":  "); level == "FATAL" || level == "PANIC" {
		l.failure = cmp.Or(l.failure, text)
	}
	l.damaged = l.damaged || invalidRecord.MatchString(line)
	l.ready = l.ready || line == "LOG:  database system is ready to accept connections"
}

func (j *restoreJob) configureReplay(target uint32) error {
	s := &j.staged
	who, err := serverAccount()
	if err != nil {
		return err
	}
	settings := defaultSettings + parameterLines(s.spec.Parameters) + fixedSettings + recoverySettings +
		pgconf.Line("restore_command", s.spec.Restore.WALCommand) + pgconf.Line("recovery_target_timeline", fmt.Sprint(target))
	if !j.request.Time.IsZero() {
		settings += pgconf.Line("recovery_target_time", j.request.Time.Format(timeLayout))
	}
	return errors.Join(s.writeRunFile(settingsFile, settings, who.uid), s.writeRunFile(accessFile, "local all all reject\n", who.uid),
		writeFileIn(s.spec.DataDirectory, recoverySignal, "", 0o600))
}

// replay runs a server until it has left recovery, and shuts it down cleanly.
func (j *restoreJob) replay(ctx context.Context, plan step) (recoveryLog, error) {
	s := &j.staged
	output, err := s.runStep(ctx, plan, func(output string) {
		if parseRecoveryLog(output).ready {
			s.signalIn(toolsCgroup, s.recordedPID(), unix.SIGINT)
		}
	}, "postgres", s.serverArguments(s.runPath(socketDir))...)
	log := parseRecoveryLog(output)
	switch {
	case log.lastFile == "" && log.ready:
		return log, errors.New("no segment was read from the archive: check postgreSQL.restore.walCommand")
	case err == nil && log.ready:
		return log, nil
	case log.failure == "":
		return log, cmp.Or(err, errors.New("the server was stopped during recovery"))
	case log.lastFile == "":
		return log, fmt.Errorf("%s. No segment was read from the archive: check postgreSQL.restore.walCommand, and that the backup belongs to timeline %d", log.failure, plan.Restore.Target.Timeline)
	}
	return log, fmt.Errorf("%s. The last segment read from the archive is %s, and the last commit is from %s: put the next segment back, or choose an earlier time",
		log.failure, log.lastFile, cmp.Or(log.lastCommit, "before the base backup"))
}

// checkComplete finds the gaps that PostgreSQL does not report. It takes a missing segment for the end of the archive, or reads the
// segment of an abandoned timeline instead.
func (j *restoreJob) checkComplete(ctx context.Context, target timeline.History, noted lineage.Point, damaged bool) error {
	w, err := j.staged.openWAL()
	if err != nil {
		return err
	}
	defer w.close()
	end := w.history.Start()
	if len(target.Promotions) > 0 && w.history.TimelineAt(end-1) != target.TimelineAt(end-1) {
		return fmt.Errorf("the archive lacks segments of timeline %d, so recovery has followed an abandoned timeline", target.TimelineAt(end-1))
	}
	if !j.request.Time.IsZero() {
		return nil
	}
	missed := w.segmentStart(end + w.segmentSize - 1)
	archived := min(noted.Offset, target.Position(timeline.Forever).Reach(noted.Branch))
	const probe = "RECOVERYXLOG"
	defer func() { _ = w.root.Remove(probe) }()
	has := func(at timeline.LSN) bool { return j.fetchArchived(ctx, target.SegmentAt(at, w.segmentSize), probe) }
	gap := damaged || timeline.LSN(archived) >= missed+w.segmentSize
	// A running primary may have archived more since recovery ended, so only a later segment without the missed one shows a gap.
	for n := timeline.LSN(1); n <= gapProbes && !gap; n++ {
		if has(missed + n*w.segmentSize) {
			gap = !has(missed)
			break
		}
	}
	if gap {
		return fmt.Errorf("the archive has a gap or damage in or after segment %s: put that WAL back, or choose a time before it", target.SegmentAt(end, w.segmentSize))
	}
	return ctx.Err()
}
