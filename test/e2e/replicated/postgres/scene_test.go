package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/replicated/history"
	"github.com/quorate/quorate/test/internal/e2etest"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
	"github.com/quorate/quorate/test/lab"
)

// scene is one test's lab with the sample and its clients. Its methods fail the test on any error.
type scene struct {
	*e2etest.Test
	db      *pg.Database
	clients *pg.Clients
	// primary and standbys are the roles at the last call of settle.
	primary  string
	standbys []string
}

// newDatabase starts three hosts with the sample, and no clients.
func newDatabase(t *testing.T, begin func(*e2etest.Suite, *testing.T) *e2etest.Test) *scene {
	t.Helper()
	c := begin(e2etest.Up(t, e2etest.Suite{
		Options: lab.Options{Name: "replicated", LocalDiskSize: pg.LocalDiskSize}, Timeout: 24 * time.Hour, Patience: pg.Recovery,
		SampleFiles: []string{"demo/00-cluster.yaml", "demo/10-nodes.yaml"},
	}), t)
	c.OnFailure(func(c *e2etest.Test) {
		for _, host := range pg.Hosts {
			server, err := c.Host(host).Try("tail -n 15 /run/quorate/logs/demo." + pg.Resource + ".log")
			c.Logf("server log of %s (%v):\n%s", host, err, server)
		}
	})
	s := &scene{Test: c, db: &pg.Database{Lab: c.Lab, Cluster: c.Cluster, Samples: e2etest.Sample("")}}
	s.Must(s.db.Create(s.Ctx))
	return s
}

// newScene starts a lab, the sample and its clients.
func newScene(t *testing.T) *scene {
	t.Helper()
	s := newDatabase(t, (*e2etest.Suite).Begin)
	// The clients of the hosts' own addresses bypass the virtual IP's fence. The patient ones outwait a freeze or a partition, and so
	// receive whatever a former primary acknowledges afterwards.
	all := slices.Repeat([]pg.Client{{Address: pg.VirtualIP, Timeout: time.Second}}, 2)
	for _, host := range pg.Hosts {
		all = append(all, pg.Client{Address: pg.Address(host), Timeout: time.Second}, pg.Client{Address: pg.Address(host), Timeout: 15 * time.Second})
	}
	s.clients = pg.StartClients(s.Lab, all...)
	s.Cleanup(s.clients.Stop)
	s.settle()
	return s
}

func (s *scene) sql(host, statement string) string {
	s.Helper()
	out, err := s.db.SQL(s.Ctx, host, statement)
	s.Must(err)
	return out
}

// withData runs a script in which $data is the data directory.
func (s *scene) withData(host, script string) string {
	s.Helper()
	return s.Host(host).Run("data=" + pg.DataDirectory + "\n" + script)
}

// quorate runs kubectl quorate.
func (s *scene) quorate(args ...string) string {
	s.Helper()
	out, err := s.db.Kubectl(s.Ctx, append([]string{"quorate"}, args...)...)
	s.Must(err)
	return out
}

// statusSays waits until the output of kubectl quorate status has all the texts. Its exit code reflects the cluster's health.
func (s *scene) statusSays(texts ...string) {
	s.Helper()
	var out string
	s.Await(fmt.Sprintf("status says %q", texts), func(context.Context) (bool, string, error) {
		out, _ = s.db.Kubectl(s.Ctx, "quorate", "status")
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(out, text) }), out, nil
	})
	s.Logf("status:\n%s", out)
}

// writes waits until a host other than except acknowledges writes through the virtual IP, and returns that host.
func (s *scene) writes(except string) string {
	s.Helper()
	host, err := s.clients.WaitWrites(s.Ctx, pg.Recovery, except, pg.VirtualIP)
	s.Must(err)
	return host
}

// settle waits until all hosts have rejoined and clients write.
func (s *scene) settle() {
	s.Helper()
	var err error
	s.primary, s.standbys, err = s.db.Settle(s.Ctx)
	s.Must(err)
	s.writes("")
}

func (s *scene) report() history.Report {
	s.Helper()
	report, err := s.clients.Check(s.Ctx, pg.VirtualIP)
	s.Must(err)
	return report
}

// verify waits until all hosts have rejoined. It then checks the history, and that each standby has the primary's rows.
func (s *scene) verify() history.Report {
	s.Helper()
	s.settle()
	report := s.report()
	s.Must(report.Err())
	s.sameRows()
	return report
}

func (s *scene) sameRows() {
	s.Helper()
	const digest = "SELECT count(*), sum(n) FROM entries WHERE n <= "
	last := s.sql(s.primary, "SELECT max(n) FROM entries")
	for _, host := range s.standbys {
		s.Await(host+" has the primary's rows", func(context.Context) (bool, string, error) {
			want, got := s.sql(s.primary, digest+last), s.sql(host, digest+last)
			return got == want, got + ", and the primary has " + want, nil
		})
	}
}

// instance waits until a host's instance is as wanted.
func (s *scene) instance(host, what string, ok func(v1alpha1.InstanceStatus) bool) (found v1alpha1.InstanceStatus) {
	s.Helper()
	s.AwaitResource(pg.Resource, "the instance on "+host+" is "+what, func(r *v1alpha1.Resource) bool {
		i := slices.IndexFunc(r.Status.Instances, func(i v1alpha1.ResourceInstance) bool { return i.Node == host })
		if i < 0 {
			return false
		}
		found = r.Status.Instances[i].InstanceStatus
		return ok(found)
	})
	return found
}

func (s *scene) unfit(host, reason string) {
	s.Helper()
	s.instance(host, reason, func(i v1alpha1.InstanceStatus) bool { return !i.Fit && i.Reason == reason })
}

// cutReplication drops PostgreSQL's packets between a host and the other hosts, until healReplication or the host's next boot.
// Heartbeats and clients are not affected.
func (s *scene) cutReplication(host string) {
	s.Helper()
	s.withData(host, `nft -f - <<'END'
define port = `+pg.Port+`
define hosts = { 10.77.1.11-10.77.1.13, 10.77.2.11-10.77.2.13 }
table ip cut {
  chain in { type filter hook input priority 0; iif lo accept; ip saddr $hosts tcp sport $port drop; ip saddr $hosts tcp dport $port drop; }
  chain out { type filter hook output priority 0; oif lo accept; ip daddr $hosts tcp sport $port drop; ip daddr $hosts tcp dport $port drop; }
}
END`)
}

func (s *scene) healReplication(host string) {
	s.Helper()
	s.withData(host, "nft delete table ip cut")
}
