package mishaps

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/e2e/internal/ledger"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	group     = "orders"
	virtualIP = "10.77.2.121"
	mountPath = "/srv/quorate/orders"
	recovery  = beside.Recovery
	// reaction is longer than a lease plus the self-fence timeout, so that a wrong reaction to a mishap has time to show.
	reaction = 2500 * time.Millisecond
)

// database is the PostgreSQL sample on three stock hosts, with its client.
type database struct {
	client *pgx.ConnConfig
	writer *ledger.Writer
}

// startDatabase returns the test in which all mishaps happen, with the database.
func startDatabase(t *testing.T) (*e2etest.Test, *database) {
	t.Helper()
	options := lab.Options{Name: "mishaps", Systemd: true, DiskSize: 512 << 20}
	c := e2etest.Up(t, e2etest.Suite{Options: options, Sites: e2etest.Demo, Timeout: 24 * time.Hour}).Begin(t)
	c.Apply(c.ReadFile(e2etest.Sample("postgresql-process.yaml")))
	db := &database{client: ledger.Connect(c, virtualIP)}
	s := &scene{database: db, Test: c}
	s.sql(s.currentOwner(), ledger.Schema)
	db.writer = ledger.Write(db.client, 10*time.Millisecond)
	t.Cleanup(db.writer.Stop)
	s.recovered()
	return c, db
}

// survive runs one mishap and checks its cost. With random, the choice of standby and the duration of faults vary.
func (db *database) survive(c *e2etest.Test, m mishap, random *rand.Rand) {
	var cancel context.CancelFunc
	c.Ctx, cancel = context.WithTimeout(c.Ctx, 4*recovery)
	defer cancel()
	s := &scene{database: db, Test: c, outage: 30 * time.Second}

	s.owner = s.currentOwner()
	others := s.Others(s.owner)
	s.standby = others[0]
	if random != nil {
		s.standby, s.outage = others[random.IntN(len(others))], time.Duration(1+random.IntN(12))*time.Second
	}
	s.Logf("%s: owner %s, standby %s", time.Now().Format(time.TimeOnly), s.owner, s.standby)

	session, err := pgx.ConnectConfig(s.Ctx, db.client)
	s.Must(err)
	defer session.Close(s.Ctx)
	before := len(db.writer.Progress().Starts)

	m.run(s)
	if m.starts == 0 {
		time.Sleep(reaction)
	}

	// In a random sequence, two mishaps can make the group fail on both standbys. The cluster then rightly warns until
	// the group has run on one of them again.
	allowed := m.starts
	if random != nil && m.starts > 0 && s.standbysHaveFailed() {
		s.Log("the group has failed on both standbys; a move confirms the repair")
		s.Move(group, s.Others(s.currentOwner())[0])
		allowed++
	}
	s.recovered()

	if starts := len(db.writer.Progress().Starts) - before; starts > allowed {
		s.Errorf("PostgreSQL started %d times, want at most %d", starts, allowed)
	}
	if m.starts == 0 {
		if err := session.Ping(s.Ctx); err != nil {
			s.Errorf("an idle session did not survive: %v", err)
		}
	}
	verdict, err := db.writer.Check(s.Ctx)
	s.Must(err)
	if s.Log(verdict); !verdict.Sound() {
		s.Error("the stored rows differ from the acknowledged ones")
	}
}
