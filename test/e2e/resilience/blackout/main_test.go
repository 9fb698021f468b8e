package blackout

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/e2e/internal/ledger"
	"github.com/quorate/quorate/test/lab"
)

const (
	recovery = beside.Recovery
	samples  = "../../../../config/samples"
	password = "for-the-test-alone"
)

var (
	bed  *beside.Bed
	must = beside.Must
)

func TestMain(m *testing.M) {
	o := lab.Options{Name: "blackout", Hosts: 3, DiskSize: 512 << 20}
	os.Exit(beside.Main(m, o, samples+"/demo", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Home(ctx, beside.Shop, beside.News)
	}))
}

// database is a PostgreSQL sample with a client that writes.
type database struct {
	*ledger.Writer
	group string
}

// programs is the directory of an installed server, which the hosts share with this machine.
func programs(t *testing.T) string {
	t.Helper()
	servers, err := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	must(t, err)
	if len(servers) == 0 {
		t.Fatal("PostgreSQL is not installed: run `make setup`")
	}
	return filepath.Dir(servers[len(servers)-1])
}

func startDatabase(t *testing.T, ctx context.Context, sample, group, address string) *database {
	t.Helper()
	manifests, err := os.ReadFile(filepath.Join(samples, sample))
	must(t, err)
	beside.Create(t, ctx, bed.Cluster, strings.ReplaceAll(string(manifests), "/usr/lib/postgresql/15/bin", programs(t)), func(context.Context) {})
	must(t, bed.Cluster.WaitOnline(ctx, recovery, group, ""))
	_, err = bed.Exec(ctx, owner(t, ctx, group), "/usr/bin/setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups",
		programs(t)+"/psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "--host=/srv/quorate/"+group+"/run", "-c",
		"CREATE ROLE app LOGIN PASSWORD '"+password+"'; CREATE TABLE entries (n bigint NOT NULL); GRANT SELECT, INSERT ON entries TO app")
	must(t, err)
	config, err := ledger.Connection(func(ctx context.Context, network, address string) (net.Conn, error) {
		return bed.Dial(ctx, lab.Client, network, address)
	}, fmt.Sprintf("postgres://app:%s@%s:5432/postgres?sslmode=disable", password, address))
	must(t, err)
	db := &database{Writer: ledger.Write(config, 20*time.Millisecond), group: group}
	t.Cleanup(db.Stop)
	must(t, db.WaitForRows(ctx, recovery))
	return db
}

func owner(t *testing.T, ctx context.Context, group string) string {
	t.Helper()
	g, err := bed.Cluster.Group(ctx, group)
	must(t, err)
	if g.Status.Assignment == nil {
		t.Fatalf("%s has no assignment", group)
	}
	return g.Status.Assignment.Node
}

// server names the database's host and the process id of its postmaster.
func (db *database) server(t *testing.T, ctx context.Context) string {
	t.Helper()
	host := owner(t, ctx, db.group)
	out, err := bed.Exec(ctx, host, "head", "-n", "1", "/srv/quorate/"+db.group+"/data/postmaster.pid")
	must(t, err)
	return host + "/" + strings.TrimSpace(out)
}

// intact waits until the database accepts rows again, and checks that it has every row that it acknowledged.
func (db *database) intact(t *testing.T, ctx context.Context) {
	t.Helper()
	must(t, db.WaitForRows(ctx, recovery))
	found, err := db.Check(ctx)
	must(t, err)
	if !found.Sound() {
		t.Fatalf("%s: %s", db.group, found)
	}
}
