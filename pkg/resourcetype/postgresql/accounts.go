package postgresql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/typespec/pgconf"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/wire"
)

const (
	// provisionTimeout bounds the creation of all users and databases.
	provisionTimeout = time.Minute
	// provisionPause comes before each comparison. The first one keeps it out of the way of a failover.
	provisionPause = 2 * time.Second
)

// repairReplicationRole restores the attributes, settings and grants of the standbys' role where they differ.
const repairReplicationRole = `DO $$ DECLARE r regrole := '` + pgconf.ReplicationUser + `'; f text; BEGIN
IF EXISTS (SELECT FROM pg_authid WHERE oid = r AND (NOT rolcanlogin OR NOT rolreplication OR rolsuper OR rolcreaterole OR rolcreatedb
	OR rolbypassrls OR rolconnlimit <> -1 OR rolvaliduntil < 'infinity')) THEN
	EXECUTE format('ALTER ROLE %s LOGIN REPLICATION NOSUPERUSER NOCREATEROLE NOCREATEDB NOBYPASSRLS CONNECTION LIMIT -1 VALID UNTIL %L', r, 'infinity');
END IF;
FOR f IN SELECT 'IN DATABASE ' || quote_ident(datname) FROM pg_db_role_setting LEFT JOIN pg_database d ON d.oid = setdatabase WHERE setrole = r LOOP
	EXECUTE format('ALTER ROLE %s %s RESET ALL', r, f);
END LOOP;
FOREACH f IN ARRAY ARRAY['CONNECT', 'TEMPORARY'] LOOP
	IF NOT has_database_privilege(r::oid, 'postgres', f) THEN EXECUTE format('GRANT %s ON DATABASE postgres TO %s', f, r); END IF;
END LOOP;
FOREACH f IN ARRAY ARRAY['pg_ls_dir(text, boolean, boolean)', 'pg_stat_file(text, boolean)', 'pg_read_binary_file(text)',
	'pg_read_binary_file(text, bigint, bigint, boolean)'] LOOP
	IF NOT has_function_privilege(r::oid, f, 'EXECUTE') THEN EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO %s', f, r); END IF;
END LOOP;
END $$`

// endFalseStandbys disconnects other replication clients that use a standby's name, because PostgreSQL lets them confirm commits.
const endFalseStandbys = `SELECT usename, application_name, pg_terminate_backend(pid) FROM pg_stat_replication
WHERE sync_priority > 0 AND usename <> '` + pgconf.ReplicationUser + `'`

// provision creates the spec's missing users and databases. It leaves the comparison of passwords to accountsJob.
func (s *server) provision(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, provisionTimeout)
	defer cancel()
	session := s.newSession()
	defer session.Close()
	users := s.keepUsers(ctx, session, func(_, secret, _ string) bool { return secret != "" })
	return errors.Join(users, s.keepDatabases(ctx, session))
}

// passwordCheck reports whether a role's stored secret can stay.
type passwordCheck func(role, secret, password string) bool

// keepRole creates a role or sets its password. It leaves a matching secret alone: a new salt would lock out a pooler with a copy of it.
func keepRole(ctx context.Context, session *wire.Session, name, password string, matches passwordCheck) error {
	rows, err := session.Rows(ctx, 1, "SELECT rolpassword FROM pg_authid WHERE rolname = "+wire.Literal(name))
	switch {
	case err != nil:
	case len(rows) == 0:
		_, err = session.Query(ctx, "CREATE ROLE "+wire.Identifier(name)+" LOGIN PASSWORD "+wire.Literal(password))
	case !matches(name, rows[0][0], password):
		_, err = session.Query(ctx, "ALTER ROLE "+wire.Identifier(name)+" PASSWORD "+wire.Literal(password))
	}
	if err != nil {
		return fmt.Errorf("updating the user %s: %w", name, err)
	}
	return nil
}

func (s *server) keepUsers(ctx context.Context, session *wire.Session, matches passwordCheck) error {
	var failures []error
	for _, u := range s.spec.Users {
		if password := s.inst.Variables[u.Name]; password != "" {
			failures = append(failures, keepRole(ctx, session, u.Name, password, matches))
		} else {
			failures = append(failures, fmt.Errorf("the Secret %s is missing, unreadable for the agents or has no password for the user %s", u.PasswordSecretKeyRef.Name, u.Name))
		}
	}
	return errors.Join(failures...)
}

// keepDatabases creates each database once. One that has been dropped is only reported: an empty replacement would hide the loss, or
// get in the way of a restore. The comment on Quorate's role lists those that have existed, so that the next primary knows them too.
func (s *server) keepDatabases(ctx context.Context, session *wire.Session) error {
	comment, err := session.Row(ctx, 1, "SELECT shobj_description(to_regrole('"+pgconf.ReplicationUser+"'), 'pg_authid')")
	if err != nil {
		return fmt.Errorf("listing the databases: %w", err)
	}
	seen := "databases:"
	var failures []error
	for _, d := range s.spec.Databases {
		existed := slices.Contains(strings.Fields(comment[0]), d.Name)
		rows, err := session.Rows(ctx, 1, "SELECT datallowconn AND datconnlimit NOT IN (0, -2) FROM pg_database WHERE datname = "+wire.Literal(d.Name))
		switch {
		case err != nil:
		case len(rows) == 0 && existed:
			err = errors.New("it was dropped or renamed: restore or create it, or remove it from postgreSQL.databases")
		case len(rows) == 0:
			_, err = session.Query(ctx, "CREATE DATABASE "+wire.Identifier(d.Name)+" OWNER "+wire.Identifier(d.Owner))
		case rows[0][0] != "t":
			err = errors.New("it refuses all clients: check its ALLOW_CONNECTIONS and CONNECTION LIMIT")
		}
		if err == nil || len(rows) > 0 || existed {
			seen += " " + d.Name
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("the database %s: %w", d.Name, err))
		}
	}
	if seen != comment[0] {
		_, err := session.Query(ctx, "COMMENT ON ROLE "+pgconf.ReplicationUser+" IS "+wire.Literal(seen))
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

// keepReplicationRole undoes changes to the standbys' role, such as those of a restored dump.
func (s *server) keepReplicationRole(ctx context.Context, session *wire.Session, matches passwordCheck) error {
	ended, err := session.Rows(ctx, 3, endFalseStandbys)
	if err != nil {
		return err
	}
	// The password is read after the session has connected. The next promotion needs a restart, which ends the session, so the
	// password of one promotion is never written to a later one.
	if err := s.loadState(); err != nil || s.state.Password == "" {
		return err
	}
	if err := keepRole(ctx, session, pgconf.ReplicationUser, s.state.Password, matches); err != nil {
		return err
	}
	if _, err := session.Query(ctx, repairReplicationRole); err != nil {
		return fmt.Errorf("updating the user %s: %w", pgconf.ReplicationUser, err)
	}
	if len(ended) > 0 {
		return fmt.Errorf("a replication client of the user %s was disconnected: change its application_name, because %q is reserved for a standby", ended[0][0], ended[0][1])
	}
	return nil
}

// accountsJob keeps a primary's roles and databases as the spec has them. Only the background work uses the map's contents.
type accountsJob struct {
	job periodic
	// verified has, by role, a digest of the last secret and password that matched, because the comparison is slow by design.
	verified map[string]string
}

// keep returns the error of the last run.
func (j *accountsJob) keep(current *server) error {
	if j.verified == nil {
		j.verified = map[string]string{}
	}
	s, verified := *current, j.verified
	matches := func(role, secret, password string) bool {
		pair := digest(secret, password)
		if verified[role] != pair && scramMatches(secret, password) {
			verified[role] = pair
		}
		return verified[role] == pair
	}
	err := j.job.keepAfter(provisionPause, provisionPause, func() error {
		ctx, cancel := context.WithTimeout(context.Background(), provisionTimeout)
		defer cancel()
		session := s.newSession()
		defer session.Close()
		return errors.Join(s.keepReplicationRole(ctx, session, matches), s.keepUsers(ctx, session, matches), s.keepDatabases(ctx, session))
	})
	if wire.Busy(err) { // reported as RefusingClients
		return nil
	}
	return err
}
