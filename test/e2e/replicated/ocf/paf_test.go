package ocf

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/internal/ledger"
)

const binInSample = "/usr/lib/postgresql/15/bin"

var paf = service{sample: "postgresql-paf.yaml", group: "paf", virtualIP: "10.77.2.126", process: "postgres", connect: connectPostgres}

func (s *scene) asPostgres(host, script string) {
	s.Helper()
	s.Host(host).Exec("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups",
		"env", "PATH="+ledger.Programs(s.Test)+":/usr/bin:/bin", "sh", "-ec", "cd /srv/paf\n"+script)
}

// copyFrom replaces a host's data with a copy of the primary's, as the documentation says.
func (s *scene) copyFrom(primary, host string) {
	s.Helper()
	s.asPostgres(host, "pg_basebackup -h "+primary+" -D copy -c fast; [ ! -e data ] || mv data old.$$; mv copy data; sync -f data")
}

// beginPAF sets up synchronous replication from node-b, which is not the first choice of placement, and stops the server.
func beginPAF(t *testing.T) *scene {
	t.Helper()
	s := newScene(t, paf)
	for _, host := range hosts {
		s.Host(host).Run("install -d -o postgres /srv/paf")
		s.asPostgres(host, fmt.Sprintf(`cat > host.conf <<END
cluster_name = '%[1]s'
primary_conninfo = 'host=%[2]s user=postgres application_name=%[1]s target_session_attrs=primary tcp_user_timeout=2000'
END
sync -f host.conf`, host, strings.Join(s.Others(host), ",")))
	}
	s.asPostgres("node-b", `initdb -A trust -N data
echo 'host all,replication postgres 10.77.2.0/24 trust' >> data/pg_hba.conf
cat >> data/postgresql.conf <<END
listen_addresses = '*'
unix_socket_directories = '/srv/paf'
shared_buffers = 16MB
wal_keep_size = 128MB
wal_receiver_timeout = 10s
wal_retrieve_retry_interval = 500ms
synchronous_standby_names = 'ANY 1 (*)'
include '/srv/paf/host.conf'
END
pg_ctl -D data -l setup.log -w start
psql -h /srv/paf -c 'SET synchronous_commit = local; CREATE TABLE entries (n bigint NOT NULL)'`)
	for _, host := range s.Others("node-b") {
		s.copyFrom("node-b", host)
	}
	s.asPostgres("node-b", "pg_ctl -D data -w stop; sync -f data")
	return s
}

func (s *scene) logSays(host, text string) {
	s.Helper()
	if !strings.Contains(s.Host(host).Run(printLog), text) {
		s.Errorf("the OCF agent on %s has not logged %q", host, text)
	}
}

// needsCopy waits until a crashed primary reports that it needs a new copy, and checks that it serves no client.
func (s *scene) needsCopy(host string) {
	s.Helper()
	s.instance(host, "in need of a copy", func(i v1alpha1.InstanceStatus) bool {
		return !i.Fit && i.Role == v1alpha1.RoleStopped && strings.Contains(i.Message, "replace this node's data")
	})
	s.Host(host).Run("! pgrep -x postgres")
}

func TestPAF(t *testing.T) {
	s := beginPAF(t)

	s.step("the former primary is promoted first")
	s.apply(v1alpha1.OCFFailoverTrustScores)
	s.verify("node-b", hosts...)

	s.step("agents restart")
	s.restartAgents("node-b")

	s.step("switchover")
	s.kubectl("quorate", "move", s.group, "node-a")
	s.verify("node-a", hosts...)
	s.logSays("node-a", "received the shutdown checkpoint")

	s.step("the primary's server crashes, and recovers in place")
	s.Host("node-a").Run("kill -9 $(head -n 1 /srv/paf/data/postmaster.pid)")
	s.writer.awaitWrites("node-a")
	s.verify("node-a", hosts...)
	s.logSays("node-a", "Recovering old master")

	s.step("power cut of a standby")
	s.PowerCut("node-c")
	s.verify("node-a", "node-a", "node-b")
	s.PowerOn("node-c")
	s.verify("node-a", hosts...)

	s.step("power cut of the primary")
	s.PowerCut("node-a")
	primary := s.verify("", s.Others("node-a")...)

	s.step("the former primary returns")
	s.PowerOn("node-a")
	s.needsCopy("node-a")
	s.copyFrom(primary, "node-a")
	s.verify(primary, hosts...)
}

// The standby with the best score lacks acknowledged writes. pgsqlms refuses to promote it, and the other standby takes over.
func TestPAFElection(t *testing.T) {
	s := beginPAF(t)
	s.apply(v1alpha1.OCFFailoverTrustScores)
	s.verify("node-b", hosts...)

	s.step("node-a stops receiving the log")
	s.Host("node-a").Run("kill -STOP $(pgrep -f '^postgres: .*walreceiver')")
	s.writer.awaitWrites("node-b")
	s.wait("node-a has the better score", func(_ *v1alpha1.ResourceGroup, all map[string]v1alpha1.InstanceStatus) bool {
		return all["node-a"].Fit && all["node-a"].Score > all["node-c"].Score
	})

	s.step("power cut of the primary")
	s.PowerCut("node-b")
	s.wait("node-c is promoted", func(g *v1alpha1.ResourceGroup, _ map[string]v1alpha1.InstanceStatus) bool {
		return g.Status.State == v1alpha1.GroupOnline && g.Status.Owner == "node-c"
	})
	s.logSays("node-a", "node-c is the best candidate to promote")
	s.Host("node-a").Run("kill -CONT $(pgrep -f '^postgres: .*walreceiver')")
	s.verify("node-c", s.Others("node-b")...)
}

// The scores that pgsqlms keeps are permanent attributes. Without them no instance could be promoted after all hosts have crashed.
func TestPAFAfterPowerCutOfAllHosts(t *testing.T) {
	s := beginPAF(t)
	s.apply(v1alpha1.OCFFailoverManual)
	s.instance("node-b", "waiting for the operator", func(i v1alpha1.InstanceStatus) bool { return i.Reason == v1alpha1.InstanceReasonUnrecorded })
	s.kubectl("quorate", "promote", s.resource(), "--node", "node-b", "--accept-data-loss")
	s.verify("node-b", hosts...)

	s.step("power cut of all hosts")
	for _, host := range []string{"node-b", "node-a", "node-c"} {
		s.PowerCut(host)
	}
	s.PowerOn(hosts...)
	s.writer.awaitWrites("node-b")
	s.verify("node-b", hosts...)
}
