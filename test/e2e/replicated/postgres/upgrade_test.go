package postgres

import (
	"os"
	"testing"

	pg "github.com/quorate/quorate/test/internal/replicatedpg"
)

// The commands of docs/how-to/postgresql-upgrade.md, while clients write.
func TestMajorUpgrade(t *testing.T) {
	next := os.Getenv("QUORATE_POSTGRESQL_NEXT_BIN")
	if next == "" {
		t.Skip("an upgrade needs a second version: set QUORATE_POSTGRESQL_NEXT_BIN to the programs of PostgreSQL 18")
	}
	s := newScene(t)
	const major = "SELECT current_setting('server_version_num')::int / 10000"
	old := s.sql(s.primary, major)
	wantVersion := func(want string) {
		for _, host := range pg.Hosts {
			if got := s.sql(host, major); got != want {
				t.Errorf("%s runs version %s, want %s", host, got, want)
			}
		}
	}
	patch := func(dir string) {
		fields := `{"spec": {"postgreSQL": {"version": 18, "binDirectory": "` + dir + `"}}}`
		_, err := s.db.Kubectl(s.Ctx, "patch", "resource", pg.Resource, "--type=merge", "-p", fields)
		s.Must(err)
	}
	s.undisturbed(pg.Hosts, func() {
		patch("/absent")
		s.statusSays("postgres is missing in /absent")
		patch(next)
		s.statusSays("is 18: run kubectl quorate upgrade-database")
	})
	// The two versions come from different sources. 15.20 gives columns an option that 18.6 does not know.
	s.sql(s.primary, "UPDATE pg_attribute SET attoptions = NULL WHERE attoptions IS NOT NULL")
	t.Log(s.quorate("upgrade-database", pg.Resource, "--accept-data-loss", "--timeout=5m"))
	s.verify()
	wantVersion("18")
	t.Log(s.quorate("upgrade-database", pg.Resource, "--rollback", "--accept-data-loss", "--timeout=5m"))
	s.settle()
	s.sameRows()
	wantVersion(old)
}
