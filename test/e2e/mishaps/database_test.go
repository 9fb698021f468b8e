package mishaps

import (
	"context"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/e2e/internal/ledger"
	"github.com/quorate/quorate/test/lab"
)

const (
	samples   = "../../../config/samples/"
	group     = "orders"
	virtualIP = "10.77.2.121"
	mountPath = "/srv/quorate/orders"
	recovery  = beside.Recovery
	// reaction is longer than a lease plus the self-fence timeout, so that a wrong reaction to a mishap has time to show.
	reaction = 2500 * time.Millisecond
)

var must = beside.Must

// database is the PostgreSQL sample on three stock hosts, with its client.
type database struct {
	*beside.Bed
	client *pgx.ConnConfig
	writer *ledger.Writer
}

func startDatabase(t *testing.T) *database {
	t.Helper()
	need.Test(t, need.Cluster)
	ctx := t.Context()
	bed, err := beside.NewBed(ctx, lab.Options{Name: "mishaps", Systemd: true, DiskSize: 512 << 20}, samples+"demo")
	if bed != nil {
		t.Cleanup(func() {
			code := 0
			if beside.TakeDown(bed.Lab, &code); code != 0 {
				t.Error("the lab did not shut down")
			}
		})
	}
	must(t, err)
	must(t, bed.Home(ctx, beside.Shop, beside.News))
	manifests, err := os.ReadFile(samples + "postgresql-process.yaml")
	must(t, err)
	for _, object := range beside.Objects(t, string(manifests)) {
		must(t, bed.Cluster.Create(ctx, object))
	}
	db := &database{Bed: bed}
	s := &scene{database: db, t: t, ctx: ctx}
	s.sql(s.currentOwner(),
		"CREATE ROLE app LOGIN PASSWORD 'test'; CREATE TABLE entries (n bigint NOT NULL); GRANT SELECT, INSERT ON entries TO app")
	db.client, err = ledger.Connection(func(ctx context.Context, network, address string) (net.Conn, error) {
		return bed.Dial(ctx, lab.Client, network, address)
	}, "postgres://app:test@"+virtualIP+":5432/postgres?sslmode=disable")
	must(t, err)
	db.writer = ledger.Write(db.client, 10*time.Millisecond)
	t.Cleanup(db.writer.Stop)
	s.recovered()
	beside.Audit(t, bed.Lab)
	return db
}

// survive runs one mishap and checks its cost. With random, the choice of standby and the duration of faults vary.
func (db *database) survive(t *testing.T, m mishap, random *rand.Rand) {
	ctx, cancel := context.WithTimeout(t.Context(), 4*recovery)
	defer cancel()
	s := &scene{database: db, t: t, ctx: ctx, outage: 30 * time.Second}
	defer s.dumpIfFailed()
	s.owner = s.currentOwner()
	others := slices.DeleteFunc(slices.Clone(db.Hosts), func(h string) bool { return h == s.owner })
	s.standby = others[0]
	if random != nil {
		s.standby, s.outage = others[random.IntN(len(others))], time.Duration(1+random.IntN(12))*time.Second
	}
	t.Logf("%s: owner %s, standby %s", time.Now().Format(time.TimeOnly), s.owner, s.standby)
	session, err := pgx.ConnectConfig(ctx, db.client)
	must(t, err)
	defer session.Close(ctx)
	before := len(db.writer.Progress().Starts)

	m.run(s)
	if m.starts == 0 {
		time.Sleep(reaction)
	}
	s.recovered()

	if starts := len(db.writer.Progress().Starts) - before; starts > m.starts {
		t.Errorf("PostgreSQL started %d times, want at most %d", starts, m.starts)
	}
	if m.starts == 0 {
		if err := session.Ping(ctx); err != nil {
			t.Errorf("an idle session did not survive: %v", err)
		}
	}
	verdict, err := db.writer.Check(ctx)
	must(t, err)
	if t.Log(verdict); !verdict.Sound() {
		t.Error("the stored rows differ from the acknowledged ones")
	}
}
