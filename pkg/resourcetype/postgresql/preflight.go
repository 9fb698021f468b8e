package postgresql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/problem"
)

// reasonRepairBlocked: a rewind or a new copy waits for an operator, and has changed nothing.
const reasonRepairBlocked = "RepairBlocked"

var errCannotCopy = errors.New("cannot copy the primary")

// blocksRepair reports whether only an operator can remove the cause of an error.
func blocksRepair(err error) bool {
	return errors.Is(err, errCannotCopy) || errors.Is(err, kept.ErrNoRoom) || errors.Is(err, kept.ErrMounted)
}

// layout describes the primary's files to a node that is about to copy them. Older agents send none.
type layout struct {
	// Unreadable is a file on which pg_rewind and pg_basebackup would fail halfway.
	Unreadable string `json:"unreadable,omitempty"`
	// Incomplete says why a base backup may lack data. A rewind reads through the server, which follows links.
	Incomplete string `json:"incomplete,omitempty"`
	// Bytes is the size of the data directory without WAL.
	Bytes   int64          `json:"bytes,omitempty"`
	Volumes []sourceVolume `json:"volumes,omitempty"`
}

type sourceVolume struct {
	// Target is the text of the link, and Relative is the same path from the data directory.
	Link     string `json:"link"`
	Target   string `json:"target"`
	Relative string `json:"relative"`
	Bytes    int64  `json:"bytes,omitempty"`
}

func sizeOf(path string) (total int64) {
	walkData(path, func(_ string, file fs.DirEntry) {
		if info, err := file.Info(); err == nil {
			total += info.Size()
		}
	})
	return total
}

func (s *server) describeLayout(ctx context.Context) layout {
	dir := s.spec.DataDirectory
	l := layout{Bytes: sizeOf(dir) - sizeOf(filepath.Join(dir, walDir))}
	if err := s.checkLinks(); err != nil {
		l.Incomplete = err.Error()
	}
	volumes := linkedVolumes(dir)
	for _, v := range volumes {
		described := sourceVolume{Link: v.Link}
		described.Target, _ = os.Readlink(filepath.Join(dir, v.Link))
		described.Relative, _ = filepath.Rel(dir, v.Path) // both are absolute
		if own, _ := s.contentsOf(v); v.Link != walDir && len(own) > 0 {
			described.Bytes = sizeOf(filepath.Join(v.Path, own[0]))
		}
		l.Volumes = append(l.Volumes, described)
	}
	// Only the server's own user can tell, because of groups and ACLs. A file that vanishes is unreadable too.
	tests := "( -name " + ignoredPrefix + "* -o -name lost+found ) -prune -o ( -type f -o -type d ) ! -readable -print"
	output, _ := s.runTool(ctx, "/usr/bin/find", append(s.dataPaths(volumes), strings.Fields(tests)...)...)
	lines := strings.Split(output, "\n")
	if at := slices.IndexFunc(lines, exists); at >= 0 {
		l.Unreadable = lines[at]
	}
	return l
}

// preflight checks both copies before a repair changes anything, and chooses this host's volumes.
func (j *copyJob) preflight(ctx context.Context) error {
	node := j.src.upstream.Node
	answer, err := askWAL(ctx, &j.goal, node, walRequest{Operation: walLayout})
	if err != nil && !problem.IsUnknownRequest(err) {
		return err
	}
	j.layout = answer.Layout
	if path := j.layout.Unreadable; path != "" {
		return fmt.Errorf("%w: the user postgres cannot read %s on %s; move that file out of the data directory",
			errCannotCopy, path, node)
	}
	return errors.Join(j.checkNoMounts(), j.chooseVolumes())
}

// checkClonable refuses a base backup of a primary with this layout if it would be incomplete.
func (j *copyJob) checkClonable(l layout) error {
	if l.Incomplete != "" {
		return fmt.Errorf("%w: on %s, %s", errCannotCopy, j.src.upstream.Node, l.Incomplete)
	}
	return nil
}

// checkCloneComplete finds links that have appeared since the preflight, or that an older agent does not report.
func (j *copyJob) checkCloneComplete(ctx context.Context, output string) error {
	ctx, cancel := context.WithTimeout(ctx, compareWait)
	defer cancel()

	// The server may translate its warnings, so ask its agent again. Without an answer, the preflight and the warnings
	// decide: the primary may be lost, and this copy the only one.
	answer, _ := askWAL(ctx, &j.goal, j.src.upstream.Node, walRequest{Operation: walLayout})
	return cmp.Or(j.checkClonable(answer.Layout), checkNothingSkipped(output))
}

// chooseVolumes keeps the host's own locations, and otherwise takes the primary's. It creates no directory, because a
// missing one may be on a volume that is not mounted.
func (j *copyJob) chooseVolumes() error {
	known := j.usableVolumes(j.ledger.read(&j.server).Volumes...)
	j.targets = nil
	ownWAL := findVolume(known, walDir)
	if ownWAL.Path != "" {
		j.targets = append(j.targets, ownWAL)
	}
	for _, source := range j.layout.Volumes {
		v := findVolume(known, source.Link)
		if v.Path == "" {
			v = volume{Link: source.Link, Path: kept.Resolve(filepath.Join(j.spec.DataDirectory, source.Relative))}
		}
		err := checkVolume(v.Path)
		wasOurs := slices.ContainsFunc(known, func(other volume) bool { return other.Path == v.Path })
		if err == nil && !wasOurs && j.hasData(v) {
			err = errors.New("it has files that may belong to another database")
		}
		switch {
		case source.Link == walDir && (ownWAL.Path != "" || err != nil): // the data directory can hold the WAL
		case err != nil:
			return fmt.Errorf("%w: the tablespace %s needs an empty directory %s that belongs to the user postgres: %w",
				errCannotCopy, filepath.Base(v.Link), v.Path, err)
		default:
			j.targets = append(j.targets, v)
		}
	}
	return nil
}

// checkRoom requires room for a full copy beside the present data.
func (j *copyJob) checkRoom() error {
	if len(namesIn(j.spec.DataDirectory))+len(namesIn(j.workPath(keptDir))) == 0 { // the only copy may use all of the disk
		return nil
	}
	if err := errors.Join(j.makeWorkDir(), j.removeStage(newCopy, j.targets...)); err != nil {
		return err
	}
	needed := kept.Needs{}
	needed.Add(j.workPath(""), j.layout.Bytes)
	for _, source := range j.layout.Volumes {
		if v := findVolume(j.targets, source.Link); v.Path != "" {
			needed.Add(v.Path, source.Bytes)
		}
	}
	return needed.Check()
}

// volumeArguments make pg_basebackup write to the staging directories.
func (j *copyJob) volumeArguments() (args []string) {
	if v := findVolume(j.targets, walDir); v.Path != "" {
		args = append(args, "--waldir", v.staged(newCopy))
	}
	escape := strings.NewReplacer("=", `\=`).Replace
	for _, source := range j.layout.Volumes {
		if source.Link != walDir {
			staged := findVolume(j.targets, source.Link).staged(newCopy)
			args = append(args, "--tablespace-mapping", escape(source.Target)+"="+escape(staged))
		}
	}
	return args
}
