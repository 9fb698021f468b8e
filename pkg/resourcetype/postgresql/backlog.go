package postgresql

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

const (
	// backlogDelay keeps the backlog out of the way of a failover, and lets a demoted primary update its note.
	backlogDelay = time.Second
	// The pause after a failed attempt doubles up to this bound.
	longestBacklogPause = 10 * time.Minute
)

// backlogFile is a history file, or the segment that begins at start.
type backlogFile struct {
	name  string
	start timeline.LSN
}

// backlogJob archives what the former primaries have left. It uses the server's own archiver, one file at a time, so that a file that
// the archive refuses does not hold up the new WAL.
type backlogJob struct {
	server
	goal   resourcetype.Goal
	book   *notebook
	cancel context.CancelFunc
	files  []backlogFile
	// warning stays in the status after the job has finished.
	warning v1alpha1.ArchiveStatus

	mu       sync.Mutex
	status   v1alpha1.ArchiveStatus
	finished bool
}

func (i *instance) beginBacklog(history timeline.History) *backlogJob {
	ctx, cancel := context.WithCancel(context.Background())
	j := &backlogJob{server: *i.server, goal: i.goal, book: &i.notes, cancel: cancel}
	j.finished = i.notes.read(i.server).Archived.Branch == history.Mark() // before a restart of the agent
	if !j.finished {
		go j.run(ctx)
	}
	return j
}

func (j *backlogJob) stop() {
	if j != nil {
		j.cancel()
	}
}

func (j *backlogJob) progress() (status v1alpha1.ArchiveStatus, finished bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.status, j.finished
}

func (j *backlogJob) publish(err error, finished bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.status, j.finished = j.warning, finished
	j.status.Pending = int32(len(j.files))
	if err != nil {
		j.status.Failing, j.status.Message = true, "archiving the WAL of the former primary: "+err.Error()
	}
}

func (j *backlogJob) run(ctx context.Context) {
	for pause := backlogDelay; ; pause = min(2*pause, longestBacklogPause) {
		if tick.Sleep(ctx, pause) != nil {
			return
		}
		err := j.attempt(ctx)
		j.publish(err, err == nil)
		if err == nil || j.checkPrimary() != nil {
			return
		}
	}
}

func (j *backlogJob) attempt(ctx context.Context) error {
	w, err := j.openWAL()
	if err != nil {
		return err
	}
	defer w.close()
	if j.files == nil {
		j.files = backlogFiles(w.history, j.findArchived(ctx, w.history), w.segmentSize)
		j.publish(nil, false)
	}
	if err := j.offerAll(ctx, w); err != nil || len(j.files) == 0 {
		return err
	}
	return j.explainRefusals(ctx, w)
}

// findArchived returns how far this history is archived, according to the instance that knows best, or 0 if none has archived.
func (j *backlogJob) findArchived(ctx context.Context, history timeline.History) timeline.LSN {
	inherited := history.Position(history.Start())
	answers := append(j.askAll(ctx, &j.goal, outOfSyncWait, walTail{}), walAnswer{Archived: j.book.read(&j.server).Archived})
	var furthest uint64
	for _, answer := range answers {
		point := answer.Archived
		point.Offset = min(point.Offset, inherited.Reach(point.Branch))
		if point.Offset > furthest {
			furthest = point.Offset
			j.book.update(&j.server, func(n *notes) { n.Archived = point })
		}
	}
	return timeline.LSN(furthest)
}

// backlogFiles returns the files of former timelines that recovery needs from a position on.
func backlogFiles(history timeline.History, from, segmentSize timeline.LSN) []backlogFile {
	var files []backlogFile
	if from == 0 {
		return nil
	}
	for _, p := range history.Promotions {
		if p.At >= from && p.To != history.Timeline {
			files = append(files, backlogFile{name: timeline.FileName(p.To)})
		}
	}
	for start := from - from%segmentSize; start+segmentSize <= history.Start(); start += segmentSize {
		files = append(files, backlogFile{name: history.SegmentAt(start, segmentSize), start: start})
	}
	return files
}

// offerAll leaves the files that the archive has refused, or that only an absent node may have.
func (j *backlogJob) offerAll(ctx context.Context, w *walFiles) error {
	var failure error
	j.files = slices.DeleteFunc(j.files, func(file backlogFile) bool {
		err := ctx.Err()
		if err == nil && file.start != 0 {
			err = j.repairWAL(ctx, &j.goal, w, file.start, file.start+w.segmentSize)
		}
		if errors.Is(err, errNoWAL) {
			j.warn(true, "the archive has a gap, because no instance has an intact "+file.name+": take a new base backup")
			return true
		}
		accepted := false
		if err == nil {
			accepted, err = j.offer(ctx, w, file.name)
		}
		if err != nil {
			failure = fmt.Errorf("%s: %w", file.name, err)
		}
		return accepted
	})
	return failure
}

// offer queues a file, and reports whether the archiver has succeeded with it. It withdraws a file that has failed.
func (j *backlogJob) offer(ctx context.Context, w *walFiles, name string) (accepted bool, err error) {
	const failures = "SELECT failed_count, last_failed_wal FROM pg_stat_archiver"
	session := j.newSession()
	defer session.Close()
	before, err := session.Row(ctx, 2, failures)
	if err != nil {
		return false, err
	}
	if err := j.enqueue(w, name); err != nil {
		return false, err
	}
	err = await(ctx, func() (bool, error) {
		now, err := session.Row(ctx, 2, failures)
		if err != nil {
			return false, err
		}
		accepted = w.archived(name)
		failed := now[0] != before[0] && now[1] == name
		return accepted || failed && w.dequeue(name) == nil, nil
	})
	return accepted && err == nil, err
}

func (s *server) enqueue(w *walFiles, name string) error {
	err := w.root.Rename(statusDir+name+".done", statusDir+name+".ready")
	if errors.Is(err, fs.ErrNotExist) {
		err = w.createStatus(name + ".ready")
	}
	// Without this signal, the archiver looks at its queue once a minute.
	s.signalAuxiliary("archiver", unix.SIGUSR1)
	return err
}

// explainRefusals handles a command that refuses to overwrite, such as the example in PostgreSQL's manual. The former primary may have
// archived a file after its last note. The job gives a file up only if the command also refuses a known duplicate, and accepts new
// segments both before and after it has refused that file again.
func (j *backlogJob) explainRefusals(ctx context.Context, w *walFiles) error {
	refusal := fmt.Errorf("archive_command fails for %s: see %s", j.files[0].name, outlog.Path(j.inst))
	j.publish(refusal, false)
	duplicate, err := j.archiveNow(ctx, w)
	if err != nil {
		return err
	}
	acceptsDuplicates, err := j.offer(ctx, w, duplicate)
	if err != nil {
		return err
	}
	if err := j.offerAll(ctx, w); err != nil || len(j.files) == 0 {
		return err
	}
	if acceptsDuplicates {
		return refusal
	}
	if _, err := j.archiveNow(ctx, w); err != nil {
		return err
	}
	j.warn(false, fmt.Sprintf("archive_command does not overwrite files, and has refused %s to %s. Check that the former primary has "+
		"archived them completely, and use a command that accepts an identical file", j.files[0].name, j.files[len(j.files)-1].name))
	j.files = nil
	return nil
}

func (j *backlogJob) warn(failing bool, message string) {
	j.inst.Log.Error(errors.New(message), "Failed to archive WAL of the former primary")
	if !j.warning.Failing {
		j.warning = v1alpha1.ArchiveStatus{Failing: failing, Message: message}
	}
}
