package postgresql

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/wire"
)

// relation is a replicated table, index or sequence.
type relation struct {
	name    string
	isTable bool
}

// catalog lists the files that a server should have, by their paths from the data directory.
type catalog struct {
	relations map[string]relation
	// loginFiles are those that a login to a database needs. They count as tables, except in template0.
	loginFiles map[string]relation
	// unreadable are the errors that show damage to the catalog itself.
	unreadable []string
}

// databaseDirectoriesQuery leaves out a database that is being dropped.
const databaseDirectoriesQuery = `SELECT datname, datallowconn, CASE spcname WHEN 'pg_default' THEN 'base'
	ELSE format('pg_tblspc/%s/PG_%s_%s', t.oid, current_setting('server_version_num')::int / 10000, catalog_version_no)
	END || '/' || d.oid
FROM pg_database d JOIN pg_tablespace t ON t.oid = dattablespace, pg_control_system() WHERE datconnlimit <> -2`

// relationsQuery reads only the catalog. Planning a query of a user's table could run that user's code.
//
// It leaves out indexes whose concurrent build runs or has failed. GIN, GiST and SP-GiST write their pages to the WAL
// only at the end of a build, so an intact standby lacks them.
const relationsQuery = `SELECT path, format('%I.%s', current_database(), oid::regclass), relkind IN ('r', 't', 'm')
FROM pg_class, pg_relation_filepath(oid) path WHERE relpersistence = 'p' AND path IS NOT NULL
	AND oid NOT IN (SELECT indexrelid FROM pg_index WHERE NOT indisvalid)`

// damageCodes are the SQLSTATEs of corrupt data, a corrupt index, a missing file and an I/O error.
var damageCodes = []string{"XX001", "XX002", "58P01", "58030"}

// readCatalog returns all that it could read, also with an error.
func (s *server) readCatalog(ctx context.Context) (c catalog, failures error) {
	query := func(database, sql string) [][]string {
		session := s.newSession()
		session.Database = database
		defer session.Close()

		rows, err := session.Rows(ctx, 3, sql)
		failures = errors.Join(failures, err)
		if refusal, ok := errors.AsType[*wire.ServerError](err); ok && slices.Contains(damageCodes, refusal.Code) {
			c.unreadable = append(c.unreadable, refusal.Message)
		}
		return rows
	}

	c.relations = map[string]relation{}
	c.loginFiles = map[string]relation{}
	for _, database := range query("postgres", databaseDirectoriesQuery) {
		name := database[0]
		for _, file := range []string{"/PG_VERSION", "/pg_filenode.map"} {
			c.loginFiles[database[2]+file] = relation{name: "the database " + name, isTable: name != "template0"}
		}
		if allowsLogins := database[1] == "t"; !allowsLogins {
			continue
		}
		for _, row := range query(name, relationsQuery) {
			c.relations[row[0]] = relation{name: row[1], isTable: row[2] == "t"}
		}
	}
	return c, failures
}

// checkCatalog lists the relations for the other checks, and finds databases that are missing or unreadable.
func (j *verifyJob) checkCatalog(ctx context.Context) ([]finding, error) {
	c, errCatalog := j.readCatalog(ctx)
	j.relations = c.relations

	found, errFiles := j.missingFiles(c.loginFiles, true)
	for _, message := range c.unreadable {
		found = append(found, j.damaged("", "the catalog is unreadable ("+message+")", true))
	}
	return found, errors.Join(errCatalog, errFiles)
}

// checkFilesExist assumes that a missing table had rows, unless the comparison with the primary has settled that.
func (j *verifyJob) checkFilesExist(context.Context) ([]finding, error) {
	return j.missingFiles(j.relations, !j.compared)
}

func (j *verifyJob) missingFiles(files map[string]relation, mayLoseRows bool) (found []finding, failure error) {
	for _, path := range slices.Sorted(maps.Keys(files)) {
		_, err := os.Stat(filepath.Join(j.spec.DataDirectory, path))
		if errors.Is(err, fs.ErrNotExist) {
			what := fmt.Sprintf("the file %s of %s is missing", path, files[path].name)
			found = append(found, j.damaged(path, what, mayLoseRows && files[path].isTable))
		} else if err != nil {
			failure = err
		}
	}
	return found, failure
}

// withoutDropped keeps the findings whose files are still in the catalog. Users drop and rewrite tables during a check.
func (j *verifyJob) withoutDropped(ctx context.Context, found []finding) ([]finding, error) {
	if len(found) == 0 {
		return nil, nil
	}

	c, err := j.readCatalog(ctx)
	return slices.DeleteFunc(found, func(f finding) bool {
		_, isRelation := c.relations[f.path]
		_, isLoginFile := c.loginFiles[f.path]
		return f.path != "" && !isRelation && !isLoginFile
	}), err
}
