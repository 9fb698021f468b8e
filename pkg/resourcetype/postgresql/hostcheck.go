package postgresql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/wire"
)

const (
	hostCheckTimeout = 2 * time.Minute
	// namesShown is the number of objects that a status names.
	namesShown = 5
	// A locale that the host lacks has these SQLSTATEs in a collation, and at a login.
	invalidValue  = "22023"
	internalError = "XX000"
)

const databasesQuery = `SELECT datname FROM pg_database
WHERE datallowconn AND NOT datistemplate AND datconnlimit <> -2 ORDER BY 1`

// missingLibrariesQuery only looks for the files. Loading a faulty library could crash the server.
const missingLibrariesQuery = `SELECT DISTINCT format('the library %s of the extension %I', probin, extname) FROM (
	SELECT DISTINCT extname, probin FROM pg_extension e
	JOIN pg_depend d ON refclassid = e.tableoid AND refobjid = e.oid AND deptype = 'e'
	JOIN pg_proc p ON classid = p.tableoid AND objid = p.oid
	WHERE probin LIKE '/%' OR probin LIKE '$libdir/%' AND current_setting('dynamic_library_path') = '$libdir'
	OFFSET 0) used,
	replace(probin, '$libdir', (SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR')) file
WHERE (pg_stat_file(file || '.so', true)).size IS NULL AND (pg_stat_file(file, true)).size IS NULL ORDER BY 1`

const missingExtensionsQuery = `SELECT format('the extension %I has no control file', extname) FROM pg_extension
WHERE extname <> 'plpgsql' AND extname NOT IN (SELECT name FROM pg_available_extensions()) ORDER BY 1`

// usedCollationsQuery returns each collation's name, its recorded version and its version on this host.
const usedCollationsQuery = `SELECT oid::regcollation, collversion, pg_collation_actual_version(oid) FROM pg_collation
WHERE oid IN (SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass AND deptype <> 'p') ORDER BY 1`

// A database records the version of its default collation from PostgreSQL 15. Before that, the collation that initdb
// has imported for the same locale stands in.
const (
	defaultCollationSince = 15
	defaultCollationQuery = `SELECT '"default"', datcollversion, pg_database_collation_actual_version(oid)
FROM pg_database WHERE datname = current_database()`
	importedCollationQuery = `SELECT oid::regcollation, collversion, pg_collation_actual_version(oid) FROM pg_collation
WHERE collprovider = 'c' AND collencoding = pg_char_to_encoding(getdatabaseencoding())
	AND lower(replace(collcollate, '-', '')) = lower(replace(current_setting('lc_collate'), '-', '')) LIMIT 1`
)

// hostError lists what the databases need from their host, which replication does not copy.
type hostError struct {
	// missing makes logins or statements fail. differing does not.
	missing, differing []string
}

func (e *hostError) Error() string {
	if len(e.missing) > 0 {
		return "this host lacks " + listSome(e.missing) + ": install the same packages and locales on all hosts"
	}
	return "on this host, " + listSome(e.differing) + ": install the same packages on all hosts. If a collation " +
		"has changed for good, REINDEX on the primary, and then refresh the collation's version"
}

func listSome(names []string) string {
	if len(names) > namesShown {
		return strings.Join(names[:namesShown], ", ") + ", and others"
	}
	return strings.Join(names, ", ")
}

// checkHost returns a *hostError, or nil. It skips what it cannot read: a database may be dropped or locked meanwhile,
// and the health checks report a server that does not answer.
func (s *server) checkHost() error {
	ctx, cancel := context.WithTimeout(context.Background(), hostCheckTimeout)
	defer cancel()
	session := s.newSession()
	rows, _ := session.Rows(ctx, 1, databasesQuery)
	session.Close()
	databases := slices.Concat(rows...)
	if len(databases) == 0 { // the missing locale may be that of this one
		databases = []string{"postgres"}
	}
	found := &hostError{}
	for _, session.Database = range databases {
		s.checkDatabaseNeeds(ctx, session, found)
		session.Close()
	}
	if len(found.missing)+len(found.differing) == 0 {
		return nil
	}
	return found
}

func (s *server) checkDatabaseNeeds(ctx context.Context, session *wire.Session, found *hostError) {
	where := " in the database " + session.Database
	if _, err := session.Query(ctx, ""); err != nil {
		if hasCode(err, internalError) || hasCode(err, invalidValue) {
			found.missing = append(found.missing, fmt.Sprintf("what a login to %s needs (%v)", session.Database, err))
		}
		return
	}
	libraries, _ := session.Rows(ctx, 1, missingLibrariesQuery)
	for _, row := range libraries {
		found.missing = append(found.missing, row[0]+where)
	}
	extensions, _ := session.Rows(ctx, 1, missingExtensionsQuery)
	for _, row := range extensions {
		found.differing = append(found.differing, row[0]+where)
	}
	query := defaultCollationQuery
	if s.spec.Version < defaultCollationSince {
		query = importedCollationQuery
	}
	collations, _ := session.Rows(ctx, 3, query+";\n"+usedCollationsQuery)
	for _, row := range collations {
		name, recorded, actual := row[0], row[1], row[2] // the server has quoted the name
		// The server would log a warning about the version at each check.
		_, err := session.Query(ctx, "SET log_min_messages = error; SELECT 'a' < 'b' COLLATE "+name)
		switch {
		case hasCode(err, invalidValue):
			found.missing = append(found.missing, "the locale of the collation "+name+where)
		case recorded != "" && recorded != actual:
			text := fmt.Sprintf("the collation %s%s has version %s instead of %s", name, where, actual, recorded)
			found.differing = append(found.differing, text)
		}
	}
}

func hasCode(err error, code string) bool {
	refusal, ok := errors.AsType[*wire.ServerError](err)
	return ok && refusal.Code == code
}
