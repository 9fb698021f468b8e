package postgresql

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/pages"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

// keptCopy is a data directory in the store.
type keptCopy struct {
	kept.Entry
	dir string
}

// path returns where a file of the copy is. Its links still lead to the live volumes.
func (k keptCopy) path(name string) string {
	for _, v := range linkedVolumes(k.dir) {
		below, linked := strings.CutPrefix(name+"/", v.Link+"/")
		if !linked {
			continue
		}
		for _, item := range k.Items {
			if rest, found := strings.CutPrefix(v.Path+"/"+below, item.Path+"/"); found {
				return filepath.Join(item.Location, rest)
			}
		}
		return ""
	}
	return filepath.Join(k.dir, name)
}

// wal returns a directory with the copy's WAL. If the files were kept one by one, that is a temporary directory of
// hard links. Files that cannot be linked only leave more pages unexplained.
func (k keptCopy) wal() (dir string) {
	if dir = k.path(walDir); dir != "" {
		return dir
	}
	volume := findVolume(linkedVolumes(k.dir), walDir)
	for _, item := range k.Items {
		if filepath.Dir(item.Path) == volume.Path {
			dir = filepath.Join(filepath.Dir(item.Location), ignoredPrefix)
			_ = makeDir(dir, 0o755, 0, 0)
			_ = os.Link(item.Location, filepath.Join(dir, filepath.Base(item.Path)))
		}
	}
	return dir
}

// compareWithKept finds damage that a repair has copied from the primary. All live copies then agree, and only the
// kept one has the rows.
func (j *verifyJob) compareWithKept(ctx context.Context) (found []finding, err error) {
	entries, err := j.keptStore(&j.goal).List()
	id, _ := systemID(j.spec.DataDirectory)
	for _, entry := range entries {
		k := keptCopy{Entry: entry, dir: locationOf(entry, j.spec.DataDirectory)}
		if k.dir == "" || entry.Hold || !entry.Confirmed.IsZero() {
			continue
		}
		if keptID, _ := systemID(k.dir); keptID == id && exists(filepath.Join(k.dir, keptMark)) {
			more, failure := j.compareWithEntry(ctx, k)
			found = append(found, more...)
			err = errors.Join(err, failure)
		}
	}
	return found, err
}

func (j *verifyJob) compareWithEntry(ctx context.Context, k keptCopy) (found []finding, err error) {
	all, err := j.comparePages(ctx, readerOf(k.path), j.firstExtents(true), true)
	var explained func(path string, page int64) bool
	for e, d := range all {
		if len(d.here) > 0 && explained == nil {
			explained = j.explanations(ctx, k)
		}
		if !slices.ContainsFunc(d.here, func(page int64) bool { return !explained(e.Path, page) }) {
			continue
		}
		found = append(found, finding{
			harm: harmKeptRows, reason: reasonCopiesDiffer, path: e.Path,
			what: fmt.Sprintf("%s (%s) lacks pages that it had before this copy was repaired, so the primary may be damaged",
				j.relations[e.Path].name, e.File()),
			advice: "check the rows with quorate-agent kept restore " + k.ID + " --to DIRECTORY, then discard that entry",
		})
	}
	return found, err
}

// explanations returns a test for the pages that only the kept copy should have: those of its discarded writes, and
// those that a vacuum has cut off since.
func (j *verifyJob) explanations(ctx context.Context, k keptCopy) func(path string, page int64) bool {
	dir := j.spec.DataDirectory
	live, _ := readHistory(dir)
	oldWAL := k.wal()
	if k.path(walDir) == "" {
		defer func() { _ = os.RemoveAll(oldWAL) }()
	}
	old, _ := historyIn(oldWAL, ".")
	control, _ := readControlHead(k.dir)
	since := control.redo
	discarded, later := pages.NewChanges(), pages.NewChanges()
	if relation, fork := timeline.Compare(old, live); relation != timeline.Same {
		since = min(since, fork)
		_ = j.dumpWAL(ctx, oldWAL, old, fork, timeline.Forever, discarded) // it fails at the end of the WAL
	}
	session := j.newSession()
	defer session.Close()
	row, err := session.Row(ctx, 1,
		"SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END")
	if err == nil {
		err = j.dumpWAL(ctx, filepath.Join(dir, walDir), live, since, lsn(row[0]), later, "--rmgr=Storage")
	}
	// Without that WAL, only the visibility map shows whether the table may have been vacuumed.
	vacuumed := func(path string) bool {
		before, _ := readFileIn(k.path(filepath.Dir(path)), filepath.Base(path)+"_vm")
		after, failure := readFileIn(dir, path+"_vm")
		return !errors.Is(failure, fs.ErrNotExist) && (len(after) == 0 || !slices.Equal(before, after))
	}
	return func(path string, page int64) bool {
		return discarded.Created(path, page) || later.Truncated(path, page) || err != nil && vacuumed(path)
	}
}

// dumpWAL runs pg_waldump on each timeline between two positions.
func (s *server) dumpWAL(
	ctx context.Context, dir string, history timeline.History, from, to timeline.LSN, out io.Writer, filter ...string,
) error {
	open, err := os.Open(dir) // the user postgres cannot reach the store by its path
	if err != nil {
		return err
	}
	defer open.Close()
	for from < to {
		end := to
		if next := slices.IndexFunc(history.Promotions, func(p timeline.Promotion) bool { return p.At > from }); next >= 0 {
			end = min(end, history.Promotions[next].At)
		}
		args := append([]string{"--path=/proc/self/fd/3", "--start", from.String(), "--end", end.String(),
			"--timeline", fmt.Sprint(history.TimelineAt(from))}, filter...)
		command, failure := s.command(cgroupOf(s.inst, toolsCgroup), "pg_waldump", args...)
		if failure != nil {
			return failure
		}
		command.Stdout, command.ExtraFiles = out, []*os.File{open}
		err = errors.Join(err, proc.Run(ctx, command))
		from = end
	}
	return err
}
