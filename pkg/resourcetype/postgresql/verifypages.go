package postgresql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/pages"
)

const (
	// extentsPerRequest bounds a request. Its answer ends once about one full extent has been read.
	extentsPerRequest = 512
	// confirmations is how many checkpoints a difference must outlast. A page that is only in memory or in the WAL
	// is on disk after one. The second is for a table that has been truncated and has grown again meanwhile.
	confirmations = 2
	// maxUnreadable is the number of failed reads after which a comparison gives up, as when the primary is gone.
	maxUnreadable = 10
)

var relationPath = regexp.MustCompile(`^(global|base/\d+|pg_tblspc/\d+/PG_\w+/\d+)/\d+$`)

// pageReader returns the maps of the first extents, and at least one.
type pageReader func([]pages.Extent) ([]pages.Map, error)

// readerOf returns a pageReader for which a missing file is empty. It fails only if the first extent is unreadable, so
// that the caller can go on with the others. locate returns the full path of a file.
func readerOf(locate func(name string) string) pageReader {
	read := func(e pages.Extent, who account) (pages.Map, error) {
		if !relationPath.MatchString(e.Path) {
			return "", errors.New("it is not the path of a relation")
		}
		file, err := openServerFile(locate(e.File()), who)
		if errors.Is(err, fs.ErrNotExist) {
			return "", nil
		}
		if err != nil {
			return "", err
		}
		defer file.Close()
		return e.Read(file)
	}
	return func(extents []pages.Extent) (all []pages.Map, _ error) {
		who, err := serverAccount()
		if err != nil {
			return nil, err
		}

		for total := 0; len(all) < len(extents) && total < pages.PerExtent; {
			m, err := read(extents[len(all)], who)
			if err != nil && len(all) == 0 {
				return nil, fmt.Errorf("reading %.80q: %w", extents[0].File(), err)
			}
			if err != nil {
				break
			}
			all = append(all, m)
			total += len(m)
		}
		return all, nil //nolint:nilerr // the next call begins with the unreadable extent, and returns its error
	}
}

func (s *server) readPages(extents []pages.Extent) ([]pages.Map, error) {
	return readerOf(func(name string) string { return filepath.Join(s.spec.DataDirectory, name) })(extents)
}

// readBoth returns the maps of the first extents in both copies. Pages that this host's disk cannot read are lost.
func (s *server) readBoth(other pageReader, extents []pages.Extent) (own, theirs []pages.Map, err error) {
	own, err = s.readPages(extents)
	if errors.Is(err, unix.EIO) {
		own = []pages.Map{""}
	} else if err != nil {
		return nil, nil, err
	}

	theirs, err = other(extents[:len(own)])
	if err != nil {
		return nil, nil, fmt.Errorf("the other copy is not readable: %w", err)
	}
	if len(theirs) == 0 || len(theirs) > len(own) {
		return nil, nil, errors.New("the other copy is not readable")
	}
	return own, theirs, nil
}

// difference has the pages of an extent that this copy lacks, and those that the other one lacks.
type difference struct{ here, there []int64 }

type differences map[pages.Extent]difference

// comparePages reads extents of both copies at verifyRate. With toEnd, it goes on to the end of each relation.
// With an error, it still returns the differences between the files that it could read.
func (j *verifyJob) comparePages(
	ctx context.Context, other pageReader, queue []pages.Extent, toEnd bool,
) (differences, error) {
	found := differences{}
	var failures []error
	for len(queue) > 0 && len(failures) < maxUnreadable {
		own, theirs, err := j.readBoth(other, queue[:min(len(queue), extentsPerRequest)])
		if err != nil {
			failures = append(failures, err)
			queue = queue[1:]
			continue
		}

		read := 0
		for n, e := range queue[:len(theirs)] {
			d := difference{here: e.Lost(own[n], theirs[n]), there: e.Lost(theirs[n], own[n])}
			if len(d.here)+len(d.there) > 0 {
				found[e] = d
			}
			length := max(len(own[n]), len(theirs[n]))
			read += length
			if toEnd && length == pages.PerExtent {
				queue = append(queue, e.Next())
			}
		}
		queue = queue[len(theirs):]
		if err := tick.Sleep(ctx, time.Duration(read)*pages.Size*time.Second/verifyRate); err != nil {
			return nil, err
		}
	}
	return found, cmp.Or(failures...)
}

func (j *verifyJob) firstExtents(onlyTables bool) (extents []pages.Extent) {
	for path, r := range j.relations {
		if r.isTable || !onlyTables {
			extents = append(extents, pages.Extent{Path: path})
		}
	}
	return extents
}

// compareWithPrimary finds files that are truncated, zeroed or missing on a standby or on its primary.
func (j *verifyJob) compareWithPrimary(ctx context.Context) ([]finding, error) {
	if j.state.Promoted {
		return nil, nil
	}
	primary := func(extents []pages.Extent) ([]pages.Map, error) {
		ctx, cancel := context.WithTimeout(ctx, compareWait)
		defer cancel()
		answer, err := askWAL(ctx, &j.goal, j.goal.Primary, walRequest{Operation: walPages, Extents: extents})
		return answer.Pages, err
	}
	found, err := j.comparePages(ctx, primary, j.firstExtents(false), true)
	if problem.IsUnknownRequest(err) { // the primary's agent is older
		return nil, nil
	}
	for n := 0; n < confirmations && len(found) > 0; n++ {
		if err := j.flushBoth(ctx); err != nil {
			return nil, err
		}
		again, failure := j.comparePages(ctx, primary, slices.Collect(maps.Keys(found)), false)
		again.intersect(found)
		found = again
		err = cmp.Or(err, failure)
	}

	j.compared = err == nil
	return j.explainDifferences(found), err
}

func (found differences) intersect(earlier differences) {
	common := func(a, b []int64) []int64 {
		return slices.DeleteFunc(a, func(page int64) bool { return !slices.Contains(b, page) })
	}
	for e, d := range found {
		d = difference{here: common(d.here, earlier[e].here), there: common(d.there, earlier[e].there)}
		found[e] = d
		if len(d.here)+len(d.there) == 0 {
			delete(found, e)
		}
	}
}

func (j *verifyJob) explainDifferences(all differences) (found []finding) {
	for e, d := range all {
		r := j.relations[e.Path]
		name := fmt.Sprintf("%s (%s)", r.name, e.File())
		if len(d.here) > 0 {
			found = append(found, j.damaged(e.Path, name+" lacks pages that the primary has", r.isTable))
		}
		if len(d.there) == 0 {
			continue
		}

		onPrimary := finding{
			harm: harmPrimaryIndex, reason: reasonCopiesDiffer, path: e.Path,
			what:   fmt.Sprintf("%s on the primary %s lacks pages that this copy has", name, j.goal.Primary),
			advice: "move the group here before writes spread the damage, then reinitialize " + j.goal.Primary,
		}
		if r.isTable {
			onPrimary.harm = harmPrimaryRows
		}
		found = append(found, onPrimary)
	}
	return found
}

// flushBoth returns when the files of both servers have everything that either had before.
func (j *verifyJob) flushBoth(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, checkpointTimeout)
	defer cancel()
	if _, err := j.goal.Call(ctx, j.goal.Primary, []byte(requestCheckpoint)); err != nil {
		return err
	}
	answer, err := askWAL(ctx, &j.goal, j.goal.Primary, walRequest{Operation: walPosition})
	if err != nil || !answer.Primary {
		return errors.Join(errNotPrimary, err)
	}
	session := j.newSession()
	defer session.Close()
	err = await(ctx, func() (bool, error) {
		row, err := session.Row(ctx, 1, "SELECT pg_last_wal_replay_lsn()")
		return err == nil && uint64(lsn(row[0])) >= answer.Position.End, err
	})
	if err == nil {
		_, err = session.Query(ctx, "CHECKPOINT")
	}
	return err
}
