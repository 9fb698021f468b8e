package postgresql

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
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
)

var relationPath = regexp.MustCompile(`^(global|base/\d+|pg_tblspc/\d+/PG_\w+/\d+)/\d+$`)

// pageReader returns the maps of the first extents, and at least one.
type pageReader func([]pages.Extent) ([]pages.Map, error)

// readerOf returns a pageReader for which a missing file is empty. locate is like rootFor.
func readerOf(locate func(name string) (*os.Root, string, error)) pageReader {
	read := func(e pages.Extent) (pages.Map, error) {
		if !relationPath.MatchString(e.Path) {
			return "", fmt.Errorf("%.80q is not the path of a relation", e.Path)
		}
		root, name, err := locate(e.File())
		if err != nil {
			return "", err
		}
		defer func() { _ = root.Close() }()
		file, err := root.OpenFile(name, os.O_RDONLY|unix.O_NONBLOCK, 0)
		if err != nil {
			return "", err
		}
		defer file.Close()
		return e.Read(file)
	}
	return func(extents []pages.Extent) (all []pages.Map, _ error) {
		for total := 0; len(all) < len(extents) && total < pages.PerExtent; {
			m, err := read(extents[len(all)])
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
			all = append(all, m)
			total += len(m)
		}
		return all, nil
	}
}

func (s *server) readPages(extents []pages.Extent) ([]pages.Map, error) {
	return readerOf(func(name string) (*os.Root, string, error) { return rootFor(s.spec.DataDirectory, name) })(extents)
}

// difference has the pages of an extent that this copy lacks, and those that the other one lacks.
type difference struct{ here, there []int64 }

type differences map[pages.Extent]difference

// comparePages reads extents of both copies at verifyRate. With toEnd, it goes on to the end of each relation.
func (j *verifyJob) comparePages(
	ctx context.Context, other pageReader, queue []pages.Extent, toEnd bool,
) (differences, error) {
	found := differences{}
	for len(queue) > 0 {
		own, err := j.readPages(queue[:min(len(queue), extentsPerRequest)])
		if err != nil {
			return nil, err
		}
		theirs, err := other(queue[:len(own)])
		if err != nil || len(theirs) == 0 || len(theirs) > len(own) {
			return nil, errors.Join(errors.New("the other copy is not readable"), err)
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
	return found, nil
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
func (j *verifyJob) compareWithPrimary(ctx context.Context) error {
	if j.state.Promoted {
		return nil
	}
	primary := func(extents []pages.Extent) ([]pages.Map, error) {
		ctx, cancel := context.WithTimeout(ctx, compareWait)
		defer cancel()
		answer, err := askWAL(ctx, &j.goal, j.goal.Primary, walRequest{Operation: walPages, Extents: extents})
		return answer.Pages, err
	}
	found, err := j.comparePages(ctx, primary, j.firstExtents(false), true)
	if problem.IsUnknownRequest(err) { // the primary's agent is older
		return nil
	}
	for n := 0; n < confirmations && len(found) > 0; n++ {
		if err := j.flushBoth(ctx); err != nil {
			return err
		}
		earlier := found
		found, err = j.comparePages(ctx, primary, slices.Collect(maps.Keys(earlier)), false)
		found.intersect(earlier)
	}
	if len(found) == 0 {
		return err
	}
	return j.explainDifferences(found)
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

// explainDifferences names the most harmful difference. Rows that only this copy has come first, because replacing
// the copy would lose them.
func (j *verifyJob) explainDifferences(found differences) *finding {
	harm := func(e pages.Extent) int {
		points := min(len(found[e].there), 1)
		if j.relations[e.Path].isTable {
			points += 2
		}
		return points
	}
	worst := slices.MaxFunc(slices.Collect(maps.Keys(found)), func(a, b pages.Extent) int { return harm(a) - harm(b) })
	r := j.relations[worst.Path]
	if len(found[worst].there) == 0 {
		return j.damaged(fmt.Sprintf("%s (%s) lacks pages that the primary has", r.name, worst.File()), r.isTable)
	}
	return &finding{reason: reasonCopiesDiffer, message: fmt.Sprintf(
		"%s (%s) on the primary %s lacks pages that this copy has: move the group here before writes spread the "+
			"damage, then reinitialize %[3]s", r.name, worst.File(), j.goal.Primary)}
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
