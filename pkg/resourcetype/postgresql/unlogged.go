package postgresql

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/reservedfile"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/forks"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/wire"
)

// Every server starts in recovery, which empties its unlogged tables. They survive a clean stop like this:
//
//  1. The first start after the clean shutdown of a primary saves hard links to their files. The standby is then an ordinary one.
//  2. Following a primary deletes the links.
//  3. A start for a promotion puts the files back if no WAL follows the shutdown checkpoint, and hides the init forks.
//  4. The end of the promotion reveals the init forks. So does every stop and start, so a crash still empties the tables.
//  5. Before clients are admitted, the GiST indexes are rebuilt. Recovery has reset the counter that orders their pages.

const (
	// unloggedStore and unloggedIndex are in the work directory. The index is written last.
	unloggedStore  = "unlogged"
	unloggedIndex  = "unlogged/index.json"
	unloggedFormat = 1
	unloggedPoll   = 15 * time.Second
)

// cleanShutdown describes the saved files, and the state of the data that they belong to.
type cleanShutdown struct {
	DataID     string   `json:"dataID"`
	Checkpoint string   `json:"checkpoint"`
	Links      []string `json:"links"`
}

func (s *server) hasSavedUnlogged() bool { return exists(s.workPath(unloggedIndex)) }

// prepareUnlogged runs before each start. A failure to keep the tables does not keep the database down.
func (s *server) prepareUnlogged(ctx context.Context, promoting bool) error {
	err := forks.RevealInit(s.spec.DataDirectory)
	if err == nil {
		err = s.saveUnlogged(ctx)
	}
	if err == nil && promoting && s.hasSavedUnlogged() {
		err = s.restoreUnlogged(ctx)
	}
	if err == nil || ctx.Err() != nil {
		return err
	}
	s.inst.Log.Error(err, "Failed to keep the unlogged tables; they will be empty", "resource", s.inst.Resource.String())
	return s.releaseUnlogged()
}

func (s *server) saveUnlogged(ctx context.Context) error {
	dir := s.spec.DataDirectory
	if databases, err := forks.Databases(dir); err != nil || len(databases) == 0 {
		return err
	}
	control, err := s.controlData(ctx)
	state := control["Database cluster state"]
	if err != nil || state == "shut down in recovery" || state == "in archive recovery" {
		return err // a standby has not changed the saved files
	}
	if err := s.releaseUnlogged(); err != nil || state != "shut down" {
		return err
	}
	store := s.workPath(unloggedStore)
	if err := makeDir(store, 0o700, 0, 0); err != nil {
		return err
	}
	saved := cleanShutdown{DataID: s.dataID(), Checkpoint: control["Latest checkpoint location"]}
	if saved.Links, err = forks.Save(dir, store); err != nil {
		return err
	}
	raw, err := fileformat.Marshal(unloggedFormat, saved)
	if err != nil {
		return err
	}
	return errors.Join(reservedfile.WriteSync(s.workPath(unloggedIndex), raw), durable.SyncDir(s.workPath("")))
}

// restoreUnlogged puts the saved files back, if the rest of the data is still as it was at the shutdown.
func (s *server) restoreUnlogged(ctx context.Context) error {
	dir := s.spec.DataDirectory
	var saved cleanShutdown
	raw, errIndex := os.ReadFile(s.workPath(unloggedIndex))
	control, errControl := s.controlData(ctx)
	if err := errors.Join(errIndex, errControl, fileformat.Unmarshal(raw, unloggedFormat, &saved)); err != nil {
		return err
	}
	// A checkpoint record, with a page header in it, is shorter than this.
	const checkpointSize = 168
	checkpoint := lsn(saved.Checkpoint)
	replayed := control["Latest checkpoint location"] != saved.Checkpoint || lsn(control["Minimum recovery ending location"]) > checkpoint+checkpointSize
	if replayed || saved.DataID != s.dataID() {
		return errors.New("the data has changed since its clean shutdown")
	}
	w, err := s.openWAL()
	if err != nil {
		return err
	}
	defer w.close()
	if w.end(0).End != w.scan(checkpoint, checkpoint+1).End {
		return errors.New("the WAL continues after the clean shutdown")
	}
	if err := forks.Restore(dir, s.workPath(unloggedStore), saved.Links); err != nil {
		return err
	}
	return forks.HideInit(dir)
}

// finishUnlogged makes the restored tables of a promoted server usable. If that fails, it kills the server, so that the next promotion
// succeeds with empty tables.
func (s *server) finishUnlogged(ctx context.Context) error {
	if !s.hasSavedUnlogged() {
		return nil
	}
	err := s.revealUnlogged()
	if err == nil {
		err = s.eachUnloggedDatabase(ctx, func(session *wire.Session) error { return s.rebuildGiST(ctx, session) })
	}
	if err != nil && proc.Detached(ctx) { // the next agent repeats this
		return err
	}
	if err != nil {
		return fmt.Errorf("keeping the unlogged tables: %w", errors.Join(err, cgroupOf(s.inst, serverCgroup).Kill(context.WithoutCancel(ctx))))
	}
	return s.releaseUnlogged()
}

func (s *server) rebuildGiST(ctx context.Context, session *wire.Session) error {
	rows, err := session.Rows(ctx, 1, `SELECT c.oid::regclass FROM pg_class c JOIN pg_am a ON a.oid = relam JOIN pg_index ON indexrelid = c.oid
WHERE relpersistence = 'u' AND relkind = 'i' AND amname = 'gist' AND indisready`)
	for _, row := range rows {
		s.inst.Report("rebuilding the unlogged index %s", row[0])
		// The index's expressions run as the table's owner, and may rely on the usual search path.
		if _, err := session.Query(ctx, "SET search_path = public; REINDEX INDEX "+row[0]); err != nil {
			return fmt.Errorf("rebuilding %s: %w", row[0], err)
		}
	}
	return err
}

// revealUnlogged leaves the data directory as PostgreSQL expects it.
func (s *server) revealUnlogged() error {
	if !s.hasSavedUnlogged() {
		return nil
	}
	if err := forks.RevealInit(s.spec.DataDirectory); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// releaseUnlogged deletes the saved links. Any that a power cut brings back fail the checks of restoreUnlogged.
func (s *server) releaseUnlogged() error {
	if err := s.revealUnlogged(); err != nil {
		return err
	}
	store := s.workPath(unloggedStore)
	if !exists(store) {
		return nil
	}
	return errors.Join(removeIfPresent(s.workPath(unloggedIndex)), forks.Release(s.spec.DataDirectory, store))
}

// watchUnlogged keeps the names of a primary's unreplicated data up to date for explain.
func (i *instance) watchUnlogged() {
	s := *i.server
	_ = i.primary.unlogged.keepAfter(provisionPause, unloggedPoll, s.reportUnreplicated)
}

// eachUnloggedDatabase connects only to the databases that have unlogged relations.
func (s *server) eachUnloggedDatabase(ctx context.Context, f func(*wire.Session) error) error {
	oids, err := forks.Databases(s.spec.DataDirectory)
	if err != nil || len(oids) == 0 {
		return err
	}
	session := s.newSession()
	rows, err := session.Rows(ctx, 1, "SELECT datname FROM pg_database WHERE oid IN ("+strings.Join(oids, ",")+") ORDER BY 1")
	session.Close()
	for _, row := range rows {
		session.Database = row[0]
		err = errors.Join(err, f(session))
		session.Close()
	}
	return err
}

// reportUnlogged returns an error that names the unlogged tables, if there are any.
func (s *server) reportUnlogged() error {
	ctx, cancel := context.WithTimeout(context.Background(), unloggedPoll)
	defer cancel()
	var tables []string
	_ = s.eachUnloggedDatabase(ctx, func(session *wire.Session) error { // the next poll tries again
		rows, err := session.Rows(ctx, 1, fmt.Sprintf(`SELECT format('%%I.%%s', current_database(), oid::regclass) FROM pg_class
WHERE relpersistence = 'u' AND relkind = 'r' ORDER BY 1 LIMIT %d`, namesShown+1))
		tables = append(tables, slices.Concat(rows...)...)
		return err
	})
	if len(tables) == 0 {
		return nil
	}
	return fmt.Errorf("a move, failover or crash empties the unlogged tables %s; ALTER TABLE ... SET LOGGED replicates a table", listSome(tables))
}
