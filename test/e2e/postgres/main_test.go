package postgres

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype/container"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/e2e/internal/ledger"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	recovery = beside.Recovery
	// quickCuts are made of one variant when nobody says how many.
	quickCuts = 2
	// diskSize is what the samples ask for.
	diskSize = 512 << 20
	// inSamples is where the samples look for the server.
	inSamples = "/usr/lib/postgresql/15/bin"
)

var bed = &e2etest.Suite{Options: lab.Options{Name: "pg", DiskSize: diskSize}, Sites: e2etest.Demo}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// variant is a sample of PostgreSQL.
type variant struct {
	group, sample, address, disk string
	// user whose processes are the server's, as hosts see it.
	user string
	// boxed is in a container.
	boxed     bool
	imageFile string
}

var (
	process = variant{group: "orders", sample: "postgresql-process.yaml", address: "10.77.2.121", disk: "disk-4.img", user: "postgres"}
	ocf     = variant{group: "billing", sample: "postgresql-ocf.yaml", address: "10.77.2.122", disk: "disk-5.img", user: "postgres"}
	boxed   = variant{group: "ledger", sample: "postgresql-container.yaml", address: "10.77.2.123", disk: "disk-8.img", user: "999", boxed: true}
)

// cuts is how many power cuts to make; long says that all variants and the control run.
func cuts(t *testing.T) (n int, long bool) {
	t.Helper()
	const variable = "QUORATE_POWER_CUTS"
	return e2etest.Count(t, variable, quickCuts), e2etest.Full() || os.Getenv(variable) != ""
}

func (v variant) directory() string { return "/srv/quorate/" + v.group }

// start applies the sample, on a disk that nobody has used, waits until it is online, and gives the application a role and a table. All of it goes at the end.
func (v variant) start(c *e2etest.Test, disk string) *ledger.Writer {
	c.Helper()
	text := c.ReadFile(filepath.Join("../../../config/samples", v.sample))
	replace := func(old, with string) {
		if !strings.Contains(text, old) {
			c.Fatalf("%s does not name %s", v.sample, old)
		}
		text = strings.ReplaceAll(text, old, with)
	}
	replace(v.disk, disk)
	if v.boxed {
		replace(imageInSample, image)
	} else {
		replace(inSamples, ledger.Programs(c))
	}
	for _, host := range c.Hosts {
		v.equip(c, host)
	}
	c.Create(text, func(c *e2etest.Test) { v.nothingLeft(c) })
	c.AwaitOnline(v.group, "")
	v.sql(c, ledger.Schema)
	for _, setting := range []string{"fsync", "synchronous_commit", "full_page_writes", "data_checksums"} {
		if value := v.sql(c, "SHOW "+setting); value != "on" {
			c.Fatalf("%s is %q", setting, value)
		}
	}
	return ledger.Write(ledger.Connect(c, v.address), 0)
}

// sql has the database's administrator run a statement on the host that has the group.
func (v variant) sql(c *e2etest.Test, statement string) string {
	c.Helper()
	owner, query := c.Owner(v.group), []string{"psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-c", statement}
	as := []string{"env", "PATH=" + ledger.Programs(c) + ":/usr/bin:/bin", "/usr/bin/setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "env", "PGHOST=" + v.directory() + "/run"}
	if v.boxed {
		as = []string{"ctr", "-n", container.Namespace, "tasks", "exec", "--exec-id", "admin", v.container(c, owner)}
	}
	return c.Host(owner).Exec(append(as, query...)...)
}

// nothingLeft waits until nothing of the group is on any host: no server, mount or address.
func (v variant) nothingLeft(c *e2etest.Test) {
	c.Helper()
	ours := "-f " + v.directory()
	if v.boxed {
		ours = "postgres" // whose command line names a directory of the container
	}
	script := fmt.Sprintf("! pgrep -u %[3]s %[4]s && ! grep -q %[1]s /proc/self/mounts && ! ip -o addr | grep -q %[2]s/", v.directory(), v.address, v.user, ours)
	for _, host := range c.Hosts {
		c.Host(host).Eventually(script)
	}
}
