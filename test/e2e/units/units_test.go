package units

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

var bed = &e2etest.Suite{
	Options: lab.Options{Name: "units", Hosts: 2, Systemd: true, DiskSize: 256 << 20},
	Timeout: 6 * time.Minute, Patience: 90 * time.Second,
}

func TestMain(m *testing.M) {
	bed.Samples, _ = filepath.Abs("testdata/cluster") // without a working directory, the lab finds no manifests and says so
	os.Exit(bed.Main(m))
}

func create(c *e2etest.Test, file string) {
	c.Helper()
	manifests, err := os.ReadFile(filepath.Join("testdata", file))
	c.Must(err)
	c.Create(string(manifests))
}

// TestWizard makes a freshly installed nginx highly available with one command.
func TestWizard(t *testing.T) {
	c := bed.Begin(t)
	c.RunOnAll("systemctl enable --now nginx")
	c.Kubectl(strings.Fields("quorate create service web --unit nginx --address 10.77.2.180 --health-port 80 --preferred-owners node-b")...)
	c.Defer(func(c *e2etest.Test) {
		c.Kubectl("quorate", "delete", "rg/web", "--cascade", "--yes")
		for _, host := range c.Hosts {
			c.Host(host).Eventually("systemctl start nginx; systemctl is-active nginx") // the guard is gone
		}
	})
	s := &service{name: "web", unit: "nginx.service", process: "nginx", request: "curl -fsS -m 3 http://10.77.2.180/ | grep -q nginx"}
	s.awaitServed(c)
	c.Await("no node warns of nginx", func(context.Context) (bool, string, error) {
		status, code := c.TryQuorate("status")
		return code < 2 && !strings.Contains(status, "nginx"), status, nil
	})
	c.PowerCut("node-b")
	c.Host("node-a").Eventually(s.request)
	c.AwaitOnline("web", "node-a")
	c.Rejoin("node-b")
	s.awaitServed(c)
}

func TestWizardNoticesAnEarlyExit(t *testing.T) {
	c := bed.Begin(t)
	out, code := c.TryQuorate("create", "application", "brief", "--", "/bin/sleep", "3")
	if code != 2 || !strings.Contains(out, "stopped or restarted within 5s") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
	c.Kubectl("quorate", "delete", "rg/brief", "--cascade", "--yes")
}

func TestNginx(t *testing.T) {
	c := bed.Begin(t)
	c.RunOnAll("systemctl enable --now nginx") // as the installation of the package leaves it
	create(c, "nginx.yaml")
	s := &service{
		name: "nginx", unit: "nginx.service", process: "nginx", config: "/etc/nginx/nginx.conf", packages: "nginx_* nginx-common_*",
		request: "curl -fsS -m 3 http://10.77.2.181/ | grep -q nginx",
	}
	s.awaitServed(c)
	c.RunOnAll("systemctl disable nginx")
	s.survivesAdministration(c)
	s.inPlace(c, "reinstallation of an enabled unit", 0, s.reinstall) // only then does the package start it on the standby
	c.Step("maintenance allows a start by hand", s.maintenance)
	c.Step("deletion gives the unit back", s.deletion)
}

func TestPostgreSQL(t *testing.T) {
	c := bed.Begin(t)
	create(c, "postgresql-storage.yaml")
	c.AwaitOnline("postgresql", "node-a")
	config := c.Host("node-a").Run(`
		pg_createcluster 15 main -d /srv/quorate/postgresql/main -o "listen_addresses=*" -- --no-sync >&2
		echo 'host all postgres 10.77.2.0/24 trust' >>/etc/postgresql/15/main/pg_hba.conf
		tar -C /etc/postgresql -cz 15 | base64 -w0`)
	c.Host("node-b").Run(`echo "$1" | base64 -d | tar -C /etc/postgresql -xz; systemctl daemon-reload`, config)
	create(c, "postgresql.yaml")
	const psql = "PGCONNECT_TIMEOUT=3 psql -h 10.77.2.182 -U postgres -Atc "
	c.Host("node-b").Eventually(psql + `"create table orders as select 'first' as name"`)
	s := &service{
		name: "postgresql", unit: "postgresql@15-main.service", process: "postgres", config: "/etc/postgresql/15/main/postgresql.conf",
		packages: "postgresql-15_* postgresql-common_*", request: psql + "'table orders' | grep -qx first",
	}
	s.awaitServed(c)
	s.survivesAdministration(c)

	// Debian's umbrella unit runs /bin/true. Without a probe, only systemd can show what happens to its server.
	c.Host(s.standby(c)).Run("systemctl stop postgresql") // after an edit, an active unit would count as the host's own
	c.Patch(c.Resource(s.name), `{"spec": {"health": null, "genericService": {"unit": "postgresql.service"}}}`)
	for _, host := range c.Hosts {
		c.Host(host).Eventually(`systemctl cat "$1" | grep /postgresql.service.d/quorate-runs-it`, s.unit)
	}
	c.Host(c.Owner(s.name)).Eventually(`grep /postgresql.service.d/ "/run/systemd/system/$1.d/zz-quorate.conf"`, s.unit)
	s.awaitServed(c)
	s.inPlace(c, "reinstallation under the umbrella", 0, s.reinstall)
	s.inPlace(c, "restart of the umbrella", 0, func(c *e2etest.Test, _, _ string) { c.RunOnAll("systemctl restart postgresql") })
	c.Step("crash under the umbrella", func(c *e2etest.Test) {
		c.Host(c.Owner(s.name)).Run(`systemctl kill --signal=KILL "$1"`, s.unit)
		s.awaitServed(c) // on either host, because the broken configuration has used up the restarts
	})
}
