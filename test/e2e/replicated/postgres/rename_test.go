package postgres

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
)

func (s *scene) rename(from, to string) {
	s.Helper()
	out, code := s.TryQuorate("rename", from, to, "-n", "demo", "--yes", "--timeout=2m", "--kubeconfig",
		s.AdminKubeconfig())
	if code != 0 {
		s.Fatalf("exit code %d:\n%s", code, out)
	}
	s.Log(out)
}

// The database and its group are renamed while one standby is down. The replication record must survive, and keep that
// standby from being promoted.
func TestRename(t *testing.T) {
	s := newScene(t)
	stale, fit := s.standbys[0], s.standbys[1]
	s.PowerCut(stale)
	s.AwaitNodes(v1alpha1.NodeDown, stale)
	s.writes("")

	withdrawal := s.Group(pg.Group).Status.Assignment.Epoch + 1
	s.rename(pg.Group, "orders")
	if epoch := s.Group("orders").Status.Assignment.Epoch; epoch <= withdrawal {
		t.Errorf("the new group has the epoch %d, and the old one had %d", epoch, withdrawal)
	}
	s.rename("res/"+pg.Resource, "orders-db")
	if host := s.writes(""); host != s.primary {
		t.Fatalf("the primary has moved from %s to %s", s.primary, host)
	}

	s.cutReplicationOf(stale, s.primary, fit)
	s.PowerOn(stale)
	s.AwaitUp(stale)
	s.PowerCut(s.primary)
	if host := s.writes(s.primary); host != fit {
		t.Fatalf("%s was promoted, and only %s has all writes", host, fit)
	}
	s.healReplication(fit)
	s.PowerOn(s.primary)
	s.AwaitUp(s.primary)

	s.rename("res/orders-db", pg.Resource)
	s.rename("orders", pg.Group)
	t.Log(s.verify())
}

// cutReplicationOf makes the servers drop the connections of a host, which may be down.
func (s *scene) cutReplicationOf(host string, servers ...string) {
	s.Helper()
	for _, server := range servers {
		s.Host(server).Run(`last=${1%:*}; last=${last##*.}
echo "table ip cut { chain in { type filter hook input priority 0
ip saddr { 10.77.1.$last, 10.77.2.$last } tcp dport $2 drop; }; }" | nft -f -`, pg.Address(host), pg.Port)
	}
}
