package postgresql

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/proc"
)

const (
	// parkedDir, in the work directory, has the data directory's foreign files during a repair.
	parkedDir = "foreign"
	// ignoredPrefix begins the names that backups and rewinds leave out.
	ignoredPrefix = "pgsql_tmp"
)

// ownNames are the entries of a data directory that PostgreSQL or Quorate creates.
var ownNames = strings.Fields(`PG_VERSION base global pg_commit_ts pg_dynshmem pg_logical pg_multixact pg_notify
	pg_replslot pg_serial pg_snapshots pg_stat pg_stat_tmp pg_subtrans pg_tblspc pg_twophase pg_wal pg_xact
	postgresql.conf pg_hba.conf pg_ident.conf postgresql.auto.conf postgresql.auto.conf.tmp postmaster.opts
	postmaster.pid current_logfiles backup_label backup_label.old backup_manifest tablespace_map tablespace_map.old
	standby.signal recovery.signal promote`)

// ownName matches PostgreSQL's names below those entries. A name that it misses is only kept longer than necessary.
var ownName = regexp.MustCompile(`^(` + strings.Join([]string{
	`(t\d+_)?\d+(_fsm|_vm|_init)?(\.\d+)?`,
	`(map-[-_0-9a-fA-F]+|[-0-9A-F]+)(\.(history|partial|summary|snap|[0-9A-F]+\.backup))?(\.ready|\.done)?`,
	`PG_VERSION|pg_control|pg_filenode\.map|pg_internal\.init.*|.*\.stat|state|xid-.*\.spill|replorigin_checkpoint`,
	`archive_status|summaries|xlogtemp\.\d+|RECOVERYXLOG|RECOVERYHISTORY|mmap\.\d+`,
}, "|") + `)(\.tmp)?$`)

// contentsOf divides the entries of a linked volume. A tablespace may share its directory with other versions.
func (s *server) contentsOf(v volume) (own, foreign []string) {
	for _, name := range namesIn(v.Path) {
		isWAL := v.Link == walDir && ownName.MatchString(name)
		isTablespace := v.Link != walDir && strings.HasPrefix(name, fmt.Sprintf("PG_%d_", s.spec.Version))
		if isWAL || isTablespace {
			own = append(own, name)
		} else if !strings.HasPrefix(name, ignoredPrefix) {
			foreign = append(foreign, name)
		}
	}
	return own, foreign
}

// sharesVolumes reports whether a linked volume has other files, which pg_rewind would delete.
func (s *server) sharesVolumes() bool {
	return slices.ContainsFunc(s.usableVolumes(), func(v volume) bool {
		_, foreign := s.contentsOf(v)
		return len(foreign) > 0
	})
}

// walkData visits the regular files that a copy of the path would include. Files may vanish meanwhile.
func walkData(path string, visit func(path string, file fs.DirEntry)) {
	_ = filepath.WalkDir(path, func(path string, entry fs.DirEntry, _ error) error {
		switch {
		case entry == nil:
		case strings.HasPrefix(entry.Name(), ignoredPrefix):
			if entry.IsDir() {
				return fs.SkipDir
			}
		case entry.Type().IsRegular():
			visit(path, entry)
		}
		return nil
	})
}

// parkForeignFiles takes logs, dumps and the like out of a repair's way, until unparkForeignFiles. Those among
// PostgreSQL's own files are kept for the operator instead.
func (s *server) parkForeignFiles(ctx context.Context, store kept.Store) error {
	if err := s.unparkForeignFiles(ctx, store); err != nil {
		return err
	}
	dir, parked := s.spec.DataDirectory, s.workPath(parkedDir)
	links, _ := s.dataLinks() // an unreadable directory must not block its own repair, and parking deletes nothing
	for _, name := range namesIn(dir) {
		if slices.Contains(ownNames, name) || strings.HasPrefix(name, ignoredPrefix) || s.isLinkedInto(name, links) {
			continue
		}
		if err := durable.MakeDir(parked); err != nil {
			return err
		}
		err := os.Rename(filepath.Join(dir, name), filepath.Join(parked, name))
		if err := errors.Join(err, durable.SyncDir(parked)); err != nil {
			return err
		}
	}
	mixed := kept.Request{Reason: "foreign files among PostgreSQL's own", Hold: true}
	for _, path := range s.dataPaths(s.usableVolumes()) {
		walkData(path, func(path string, file fs.DirEntry) {
			if filepath.Dir(path) != dir && !ownName.MatchString(file.Name()) {
				mixed.Paths = append(mixed.Paths, path)
			}
		})
	}
	_, err := store.Copy(ctx, mixed)
	return err
}

// isLinkedInto reports whether an entry of the data directory holds a tablespace, the WAL or other linked data.
func (s *server) isLinkedInto(name string, dataLinks []string) bool {
	dir := s.spec.DataDirectory
	links, _ := filepath.Glob(filepath.Join(dir, tablespaceDir, "*"))
	links = append(links, dataLinks...)
	return slices.ContainsFunc(append(links, filepath.Join(dir, walDir)), func(link string) bool {
		return strings.HasPrefix(kept.Resolve(link)+"/", filepath.Join(dir, name)+"/")
	})
}

// unparkForeignFiles puts the parked files back. If the repair has brought another file of the same name, that one
// stays, because an extension may need it to match the data. The parked one is then kept for the operator.
func (s *server) unparkForeignFiles(ctx context.Context, store kept.Store) error {
	dir, parked := s.spec.DataDirectory, s.workPath(parkedDir)
	if !exists(parked) || len(namesIn(dir)) == 0 {
		return nil
	}
	parent, err := os.OpenRoot(filepath.Dir(dir))
	if err != nil {
		return err
	}
	defer func() { _ = parent.Close() }()
	from := filepath.Join(filepath.Base(s.workPath("")), parkedDir)
	if err := merge(ctx, parent, from, filepath.Base(dir)); err != nil {
		return fmt.Errorf("putting back the files in %s: %w", parked, err)
	}
	_, err = store.Move(kept.Request{
		Paths: []string{parked}, Reason: "foreign files that the primary's have replaced", Hold: true,
	})
	return err
}

// merge moves what to lacks, removes duplicates, and leaves the rest in from.
func merge(ctx context.Context, root *os.Root, from, to string) error {
	source, err := root.Lstat(from)
	if err != nil {
		return err
	}
	fromPath, toPath := filepath.Join(root.Name(), from), filepath.Join(root.Name(), to)
	target, err := root.Lstat(to)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return root.Rename(from, to)
	case err != nil:
		return err
	case source.IsDir() && target.IsDir():
		for _, name := range namesIn(fromPath) {
			err = errors.Join(err, merge(ctx, root, filepath.Join(from, name), filepath.Join(to, name)))
		}
		_ = root.Remove(from) // fails if something is left
		return errors.Join(err, durable.SyncDir(toPath))
	case source.Mode().IsRegular() && target.Mode().IsRegular():
		if proc.Run(ctx, proc.Command{Path: "cmp", Args: []string{"-s", fromPath, toPath}}) == nil {
			return root.Rename(from, to)
		}
	}
	return ctx.Err()
}
