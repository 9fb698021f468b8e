package postgres

import (
	"testing"
	"time"
)

// One host has a fault that nobody repairs, and keeps sending heartbeats. The others must go on without it, and lose no write.
func TestSickMember(t *testing.T) {
	const (
		dropTCP = `nft -f - <<'END'
table ip cut {
  chain in { type filter hook input priority 0; iif lo accept; ip saddr { 10.77.1.11-10.77.1.13, 10.77.2.11-10.77.2.13 } meta l4proto tcp drop; }
}
END`
	)
	s := newScene(t)
	for _, role := range []string{"standby", "primary"} {
		sick, began := s.primary, time.Now()
		if role == "standby" {
			sick = s.standbys[0]
		}
		s.Host(sick).Run(dropTCP)
		s.statusSays("qnode/"+sick, "blocked a failover or replication")
		s.writes(sick)
		t.Logf("the %s drops TCP: writes paused for %s", role, s.longestPause(began))
		s.healReplication(sick)
		s.verify()
	}
}
