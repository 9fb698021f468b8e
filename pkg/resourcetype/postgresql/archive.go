package postgresql

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/internal/lineage"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

// PostgreSQL archives only the segments that a server completes as the primary. To leave no gap, every instance notes how far the
// archive goes (notes.Archived) and keeps the later WAL with a slot. A new primary then has its archiver send that backlog.
const (
	// archiveSlot is the slot of no node, because a node's name cannot begin with a dash.
	archiveSlot = slotPrefix + "_archive"
	statusDir   = "archive_status/"
	// archiveStall is how long one file may be the next to be archived.
	archiveStall = 5 * time.Minute

	reasonArchiveFailing = "ArchiveFailing"
)

const archiverQuery = `SELECT current_setting('archive_mode'), pg_current_wal_flush_lsn(), last_failed_wal FROM pg_stat_archiver`

// archiveMemory is what the agent knows about the archiving of a running server.
type archiveMemory struct {
	checkedAt, countedAt time.Time
	status               *v1alpha1.ArchiveStatus
	backlog              *backlogJob
	// oldest has been the first file in the queue since oldestSince.
	oldest      string
	oldestSince time.Time
}

// archives reports whether the parameters switch archiving on.
func (s *server) archives() bool {
	return slices.ContainsFunc(s.state.Parameters, func(p v1alpha1.NameValue) bool {
		return strings.EqualFold(p.Name, "archive_mode") && !strings.EqualFold(p.Value, "off")
	})
}

// queued returns the files that wait for the archiver, in the order of their names.
func (w *walFiles) queued() []string {
	var names []string
	for _, entry := range w.list(statusDir) {
		if name, ok := strings.CutSuffix(entry, ".ready"); ok {
			names = append(names, name)
		}
	}
	return names
}

func (w *walFiles) archived(name string) bool { return !w.has(statusDir + name + ".ready") }

func (w *walFiles) dequeue(name string) error {
	return w.root.Rename(statusDir+name+".ready", statusDir+name+".done")
}

// archivedUpTo returns how far a primary without a backlog has archived, given its queue at a time after it had flushed up to flush.
func (w *walFiles) archivedUpTo(flush timeline.LSN, queue []string) lineage.Point {
	for _, name := range queue {
		if start, ok := timeline.SegmentStart(name, uint64(w.segmentSize)); ok {
			flush = min(flush, start)
		}
	}
	at := max(w.segmentStart(flush), w.history.Start()+1)
	if slices.Contains(queue, timeline.FileName(w.history.Timeline)) {
		at = w.history.Start()
	}
	return lineage.Point{Branch: w.history.Mark(), Offset: uint64(at)}
}

// keepArchive follows a primary's archiver, and reports its state.
func (i *instance) keepArchive(ctx context.Context, state *resourcetype.InstanceState) {
	if time.Since(i.archive.checkedAt) >= i.trackInterval() {
		i.archive.checkedAt = time.Now()
		if err := i.checkArchive(ctx); err != nil {
			i.inst.Log.V(1).Info("Failed to check the archiver; retrying", "error", err)
		}
	}
	state.Archive = i.archive.status
	if state.Archive != nil && state.Archive.Failing && state.Reason == "" {
		state.Reason, state.Message = reasonArchiveFailing, state.Archive.Message
	}
}

func (i *instance) checkArchive(ctx context.Context) error {
	row, err := i.sql().Row(ctx, 3, archiverQuery)
	if err != nil {
		return err
	}
	mode, flush, lastFailed := row[0], lsn(row[1]), row[2]
	if mode == "off" {
		i.notes.update(i.server, func(n *notes) { n.Archived = lineage.Point{} })
		return i.holdWAL(ctx, 0)
	}
	w, err := i.openWAL()
	if err != nil {
		return err
	}
	defer w.close()
	if i.archive.backlog == nil {
		i.archive.backlog = i.beginBacklog(w.history)
	}
	backlog, finished := i.archive.backlog.progress()
	queue := w.queued()
	if finished {
		i.notes.update(i.server, func(n *notes) { n.Archived = w.archivedUpTo(flush, queue) })
	}
	i.archive.report(backlog, queue, lastFailed, outlog.Path(i.inst))
	if archived := i.notes.read(i.server).Archived; archived.Offset != 0 {
		return i.holdWAL(ctx, min(timeline.LSN(archived.Offset), flush))
	}
	return nil
}

// report adds the state of the archiver's queue to that of the backlog.
func (m *archiveMemory) report(status v1alpha1.ArchiveStatus, queue []string, lastFailed, logPath string) {
	if len(queue) == 0 || queue[0] != m.oldest {
		m.oldest, m.oldestSince = "", time.Now()
	}
	if len(queue) > 0 {
		m.oldest = queue[0]
	}
	const advice = ". The WAL stays on this host, and can fill its disk: check the archive's free space, archive_command and "
	switch {
	case slices.Contains(queue, lastFailed):
		status.Failing, status.Message = true, "archiving "+lastFailed+" fails"+advice+logPath
	case time.Since(m.oldestSince) > archiveStall:
		status.Failing, status.Message = true, fmt.Sprintf("%s has not been archived within %s%s%s", m.oldest, archiveStall, advice, logPath)
	}
	status.Pending = int32(roughly(uint64(int(status.Pending) + len(queue))))
	unchanged := m.status != nil && m.status.Failing == status.Failing && m.status.Message == status.Message
	if !unchanged || time.Since(m.countedAt) >= figureInterval {
		m.status, m.countedAt = &status, time.Now()
	}
}

// followArchive takes over the primary's note on a standby. A new primary has none until it has heard its peers.
func (i *instance) followArchive(ctx context.Context, archived lineage.Point) {
	if archived.Offset == 0 && i.archives() {
		return
	}
	i.notes.update(i.server, func(n *notes) { n.Archived = archived })
	if err := i.holdWAL(ctx, timeline.LSN(archived.Offset)); err != nil {
		i.inst.Log.V(1).Info("Failed to reserve WAL for the archive; retrying", "error", err)
	}
}

// holdWAL keeps the WAL from a position on, within max_slot_wal_keep_size. Position 0 releases it.
func (i *instance) holdWAL(ctx context.Context, from timeline.LSN) error {
	const slot = " FROM pg_replication_slots WHERE slot_name = '" + archiveSlot + "'"
	sql := "SELECT pg_drop_replication_slot(slot_name)" + slot
	if from != 0 {
		sql += fmt.Sprintf(` AND wal_status = 'lost';
SELECT pg_create_physical_replication_slot('%s', true) WHERE NOT EXISTS (SELECT%s);
SELECT pg_replication_slot_advance(slot_name, '%s')%[2]s AND restart_lsn < '%[3]s'`, archiveSlot, slot, from)
	}
	_, err := i.sql().Query(ctx, sql)
	return err
}

// handOverArchive runs before a start. A former primary notes what it has archived since the last check, and leaves the rest of its
// queue to the next primary. Otherwise it would archive those files a second time when it is promoted again.
func (i *instance) handOverArchive() {
	i.archive.backlog.stop()
	i.archive = archiveMemory{}
	noted := i.notes.read(i.server)
	if noted.Archived.Offset == 0 || i.inRecovery() {
		return
	}
	w := i.openUsableWAL()
	if w == nil {
		return
	}
	defer w.close()
	at := timeline.LSN(noted.Archived.Offset)
	wroteTimeline := noted.Acknowledged.Branch == w.history.Mark() && noted.Archived.Branch == w.history.Mark() && at > w.history.Start()
	for wroteTimeline && w.has(statusDir+w.history.SegmentAt(at, w.segmentSize)+".done") {
		at = w.segmentStart(at) + w.segmentSize
	}
	i.notes.update(i.server, func(n *notes) { n.Archived.Offset = uint64(at) })
	for _, name := range w.queued() {
		_ = w.dequeue(name) // at worst the file is archived twice
	}
}

// markInheritedWAL runs before a promotion. It marks the segments before end that have no status as archived: pg_basebackup and
// fetchWAL leave such segments. The primary would queue them at a checkpoint, and an archive that refuses duplicates would then
// get nothing more. The backlog job queues those that the archive lacks.
func (s *server) markInheritedWAL(end timeline.LSN) {
	if !s.archives() {
		return
	}
	w := s.openUsableWAL()
	if w == nil {
		return
	}
	defer w.close()
	for _, name := range w.list(".") {
		start, isSegment := timeline.SegmentStart(name, uint64(w.segmentSize))
		complete := isSegment && start+w.segmentSize <= end
		if complete && !w.has(statusDir+name+".done") && !w.has(statusDir+name+".ready") {
			_ = w.createStatus(name + ".done") // at worst the file is archived twice
		}
	}
}

func (w *walFiles) createStatus(name string) error {
	who, err := serverAccount()
	if err != nil {
		return err
	}
	f, err := w.root.OpenFile(statusDir+name, os.O_WRONLY|os.O_CREATE|unix.O_NONBLOCK, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(f.Chown(who.uid, who.gid), f.Close())
}

// archiveNow has a primary commit and complete its segment. It returns the segment's name once that is archived.
func (s *server) archiveNow(ctx context.Context, w *walFiles) (string, error) {
	session := s.newSession()
	defer session.Close()
	if _, err := session.Query(ctx, emptyCommit); err != nil {
		return "", err
	}
	row, err := session.Row(ctx, 1, "SELECT pg_walfile_name(pg_switch_wal() - 1)")
	if err != nil {
		return "", err
	}
	session.Close()
	return row[0], await(ctx, func() (bool, error) { return w.archived(row[0]), s.checkPrimary() })
}

// completeArchive returns once a primary has archived all commits so far, including the backlog of former primaries.
func (s *server) completeArchive(ctx context.Context, w *walFiles, book *notebook) error {
	if _, err := s.archiveNow(ctx, w); err != nil || !s.archives() {
		return err
	}
	return await(ctx, func() (bool, error) { return book.read(s).Archived.Branch == w.history.Mark(), nil })
}
