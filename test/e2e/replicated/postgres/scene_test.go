package postgres

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/e2e/replicated/history"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// scene is one test's lab with the sample and its clients. Its methods fail the test on any error.
type scene struct {
	*pg.Database
	t       *testing.T
	ctx     context.Context
	clients *pg.Clients
	// primary and standbys are the roles at the last call of settle.
	primary  string
	standbys []string
}

// emptyLab starts three hosts that have no data.
func emptyLab(t *testing.T) *scene {
	t.Helper()
	need.Test(t, need.Cluster)
	l, err := lab.Up(t.Context(), lab.Options{Name: fmt.Sprintf("replicated-%d", os.Getpid()), LocalDiskSize: pg.LocalDiskSize}, nil)
	beside.Must(t, err)
	t.Cleanup(func() {
		var code int
		if beside.TakeDown(l, &code); code != 0 {
			t.Error("the lab did not stop")
		}
	})
	cluster, err := observe.New(l.Kubeconfig(), "demo")
	beside.Must(t, err)
	s := &scene{Database: &pg.Database{Lab: l, Cluster: cluster, Samples: "../../../../config/samples"}, t: t, ctx: t.Context()}
	t.Cleanup(s.dumpIfFailed)
	return s
}

// begin starts a lab, the sample and its clients.
func begin(t *testing.T) *scene {
	t.Helper()
	s := emptyLab(t)
	s.must(s.Create(s.ctx))
	beside.Audit(t, s.Lab)
	// The clients of the hosts' own addresses bypass the virtual IP's fence. The patient ones outwait a freeze or a partition, and so
	// receive whatever a former primary acknowledges afterwards.
	all := slices.Repeat([]pg.Client{{Address: pg.VirtualIP, Timeout: time.Second}}, 2)
	for _, host := range pg.Hosts {
		all = append(all, pg.Client{Address: pg.Address(host), Timeout: time.Second}, pg.Client{Address: pg.Address(host), Timeout: 15 * time.Second})
	}
	s.clients = pg.StartClients(s.Lab, all...)
	t.Cleanup(s.clients.Stop)
	s.settle()
	return s
}

func (s *scene) dumpIfFailed() {
	if !s.t.Failed() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	status, err := s.Kubectl(ctx, "quorate", "status")
	s.t.Logf("status (%v):\n%s", err, status)
	for _, host := range pg.Hosts {
		log, err := exec.CommandContext(ctx, "tail", "-n", "40", s.Lab.LogFile(host, "agent")).Output()
		s.t.Logf("agent log of %s (%v):\n%s", host, err, log)
		server, err := s.Lab.Exec(ctx, host, "tail", "-n", "15", "/run/quorate/logs/demo."+pg.Resource+".log")
		s.t.Logf("server log of %s (%v):\n%s", host, err, server)
	}
}

func (s *scene) must(err error) {
	s.t.Helper()
	beside.Must(s.t, err)
}

func (s *scene) sql(host, statement string) string {
	s.t.Helper()
	out, err := s.SQL(s.ctx, host, statement)
	s.must(err)
	return out
}

func (s *scene) shell(host, script string) string {
	s.t.Helper()
	out, err := s.Lab.Exec(s.ctx, host, "sh", "-ec", "data="+pg.DataDirectory+"\n"+script)
	s.must(err)
	return strings.TrimSpace(out)
}

// quorate runs kubectl quorate.
func (s *scene) quorate(args ...string) string {
	s.t.Helper()
	out, err := s.Kubectl(s.ctx, append([]string{"quorate"}, args...)...)
	s.must(err)
	return out
}

// statusSays waits until the output of kubectl quorate status has all the texts. Its exit code reflects the cluster's health.
func (s *scene) statusSays(texts ...string) {
	s.t.Helper()
	var out string
	s.must(observe.Wait(s.ctx, pg.Recovery, fmt.Sprintf("status says %q", texts), func(context.Context) (bool, string, error) {
		out, _ = s.Kubectl(s.ctx, "quorate", "status")
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(out, text) }), out, nil
	}))
	s.t.Logf("status:\n%s", out)
}

// writes waits until a host other than except acknowledges writes through the virtual IP, and returns that host.
func (s *scene) writes(except string) string {
	s.t.Helper()
	host, err := s.clients.WaitWrites(s.ctx, pg.Recovery, except, pg.VirtualIP)
	s.must(err)
	return host
}

// settle waits until all hosts have rejoined and clients write.
func (s *scene) settle() {
	s.t.Helper()
	var err error
	s.primary, s.standbys, err = s.Settle(s.ctx)
	s.must(err)
	s.writes("")
}

func (s *scene) report() history.Report {
	s.t.Helper()
	report, err := s.clients.Check(s.ctx, pg.VirtualIP)
	s.must(err)
	return report
}

// verify waits until all hosts have rejoined. It then checks the history, and that each standby has the primary's rows.
func (s *scene) verify() history.Report {
	s.t.Helper()
	s.settle()
	report := s.report()
	s.must(report.Err())
	s.sameRows()
	return report
}

func (s *scene) sameRows() {
	s.t.Helper()
	const digest = "SELECT count(*), sum(n) FROM entries WHERE n <= "
	last := s.sql(s.primary, "SELECT max(n) FROM entries")
	for _, host := range s.standbys {
		s.must(observe.Wait(s.ctx, pg.Recovery, host+" has the primary's rows", func(context.Context) (bool, string, error) {
			want, got := s.sql(s.primary, digest+last), s.sql(host, digest+last)
			return got == want, got + ", and the primary has " + want, nil
		}))
	}
}

// instance waits until a host's instance is as wanted.
func (s *scene) instance(host, what string, ok func(v1alpha1.InstanceStatus) bool) (found v1alpha1.InstanceStatus) {
	s.t.Helper()
	s.must(observe.Wait(s.ctx, pg.Recovery, "the instance on "+host+" is "+what, func(ctx context.Context) (bool, string, error) {
		r, err := s.Cluster.Resource(ctx, pg.Resource)
		if err != nil {
			return false, "", err
		}
		i := slices.IndexFunc(r.Status.Instances, func(i v1alpha1.ResourceInstance) bool { return i.Node == host })
		if i < 0 {
			return false, "not reported", nil
		}
		found = r.Status.Instances[i].InstanceStatus
		return ok(found), fmt.Sprintf("%+v", found), nil
	}))
	return found
}

func (s *scene) unfit(host, reason string) {
	s.t.Helper()
	s.instance(host, reason, func(i v1alpha1.InstanceStatus) bool { return !i.Fit && i.Reason == reason })
}

// powerCut cuts the hosts' power at the same time.
func (s *scene) powerCut(hosts ...string) {
	s.t.Helper()
	errs := make(chan error, len(hosts))
	for _, host := range hosts {
		go func() {
			_, err := s.Lab.Kill(s.ctx, host)
			errs <- err
		}()
	}
	for range hosts {
		s.must(<-errs)
	}
}

func (s *scene) powerOn(hosts ...string) {
	s.t.Helper()
	for _, host := range hosts {
		s.must(s.Lab.Start(s.ctx, host))
	}
}

// cutReplication drops PostgreSQL's packets between a host and the other hosts, until healReplication or the host's next boot.
// Heartbeats and clients are not affected.
func (s *scene) cutReplication(host string) {
	s.t.Helper()
	s.shell(host, `nft -f - <<'END'
define port = `+pg.Port+`
define hosts = { 10.77.1.11-10.77.1.13, 10.77.2.11-10.77.2.13 }
table ip cut {
  chain in { type filter hook input priority 0; iif lo accept; ip saddr $hosts tcp sport $port drop; ip saddr $hosts tcp dport $port drop; }
  chain out { type filter hook output priority 0; oif lo accept; ip daddr $hosts tcp sport $port drop; ip daddr $hosts tcp dport $port drop; }
}
END`)
}

func (s *scene) healReplication(host string) {
	s.t.Helper()
	s.shell(host, "nft delete table ip cut")
}

func others(host string) []string {
	return slices.DeleteFunc(slices.Clone(pg.Hosts), func(h string) bool { return h == host })
}
