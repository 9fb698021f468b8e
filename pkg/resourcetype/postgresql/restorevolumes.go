package postgresql

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/proc"
)

// A backup and its WAL name the directories of the live tablespaces, and no option makes recovery use others. The
// programs of a restore therefore run in a mount namespace in which each staging directory covers its volume.
const coverScript = `staged=$1; shift
while [ "$1" != -- ]; do
	cd -P "$1"
	[ "$(stat -c %U .)" = postgres ]
	mount --no-canonicalize --bind "$staged" .
	shift
done
cd /
exec setpriv --reuid=postgres --regid="$(id -g postgres)" --init-groups "$@"`

// coverVolumes hides the server's covered volumes from a command.
func (s *server) coverVolumes(c proc.Command) proc.Command {
	if len(s.covered) == 0 {
		return c
	}
	args := []string{"--mount", "--propagation=slave", "sh", "-ec", coverScript, "sh", stagedName(restoredCopy)}
	for _, v := range s.covered {
		args = append(args, v.Path)
	}
	c.Args = slices.Concat(args, []string{"--", c.Path}, c.Args)
	c.Path, c.Credential = "unshare", nil
	return c
}

// stageWAL puts the backup's WAL on the host's WAL volume, if there is one.
func (j *restoreJob) stageWAL(ctx context.Context) error {
	dir, v := j.staged.spec.DataDirectory, findVolume(j.volumes, walDir)
	if v.Path == "" {
		return nil
	}
	fetched := kept.Resolve(filepath.Join(dir, walDir))
	if fetched != v.Path && fetched != v.staged(restoredCopy) {
		if _, err := j.staged.runTool(ctx, "/bin/cp", "-RT", fetched, v.staged(restoredCopy)); err != nil {
			return err
		}
	}
	return relink(dir, walDir, v.staged(restoredCopy))
}

// checkRestoredVolumes refuses links to files that the restore has not written. Those may be the backup itself, which
// recovery would change.
func (j *restoreJob) checkRestoredVolumes() error {
	dir := j.staged.spec.DataDirectory
	for _, v := range linkedVolumes(dir) {
		visible := v.Path
		if exists(v.staged(restoredCopy)) {
			v.Path = v.staged(restoredCopy)
		}
		if v.Link == walDir && filepath.Base(v.Path) == stagedName(restoredCopy) {
			continue
		}
		own, _ := j.staged.contentsOf(v)
		if len(own) == 0 || birthOf(filepath.Join(v.Path, own[0])) < birthOf(dir) {
			return fmt.Errorf("the backup's %s leads to %s, where postgreSQL.restore.baseBackupCommand has written "+
				"nothing: make it restore each tablespace to its original directory", v.Link, visible)
		}
	}

	links, err := j.staged.dataLinks()
	if len(links) > 0 {
		return fmt.Errorf("the backup has the symbolic links %s in place of data: make "+
			"postgreSQL.restore.baseBackupCommand restore the files themselves", listSome(links))
	}
	return err
}

// birthOf returns the second in which a file was created, or else that of its last change.
func birthOf(path string) int64 {
	var stat unix.Statx_t
	_ = unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME|unix.STATX_CTIME, &stat) // a missing file is the oldest
	if stat.Mask&unix.STATX_BTIME == 0 {
		return stat.Ctime.Sec
	}
	return stat.Btime.Sec
}
