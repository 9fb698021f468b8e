package blackout

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/e2e/internal/ledger"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	recovery = beside.Recovery
	samples  = "../../../../config/samples"
)

var bed = &e2etest.Suite{Options: lab.Options{Name: "blackout", DiskSize: 512 << 20}, Sites: e2etest.Demo}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// database is a PostgreSQL sample with a client that writes.
type database struct {
	*ledger.Writer
	group string
}

func startDatabase(c *e2etest.Test, sample, group, address string) *database {
	c.Helper()
	c.Create(strings.ReplaceAll(c.ReadFile(filepath.Join(samples, sample)), "/usr/lib/postgresql/15/bin", ledger.Programs(c)))
	c.AwaitOnline(group, "")
	c.Host(c.Owner(group)).Exec("/usr/bin/setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups",
		ledger.Programs(c)+"/psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "--host=/srv/quorate/"+group+"/run", "-c", ledger.Schema)
	db := &database{Writer: ledger.Write(ledger.Connect(c, address), 20*time.Millisecond), group: group}
	c.Cleanup(db.Stop)
	c.Must(db.WaitForRows(c.Ctx, recovery))
	return db
}

// server names the database's host and the process id of its postmaster.
func (db *database) server(c *e2etest.Test) string {
	c.Helper()
	host := c.Owner(db.group)
	return host + "/" + c.Host(host).Exec("head", "-n", "1", "/srv/quorate/"+db.group+"/data/postmaster.pid")
}

// intact waits until the database accepts rows again, and checks that it has every row that it acknowledged.
func (db *database) intact(c *e2etest.Test) {
	c.Helper()
	c.Must(db.WaitForRows(c.Ctx, recovery))
	found, err := db.Check(c.Ctx)
	c.Must(err)
	if !found.Sound() {
		c.Fatalf("%s: %s", db.group, found)
	}
}
