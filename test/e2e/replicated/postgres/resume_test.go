package postgres

import (
	"testing"

	pg "github.com/quorate/quorate/test/internal/replicatedpg"
)

// A stopped startup process stands for a long recovery.
func TestPromotionOutlastsAgentRestarts(t *testing.T) {
	s := newScene(t)
	next := s.standbys[0]
	const postmaster = "head -n 1 $data/postmaster.pid"
	before := s.withData(next, postmaster)
	startup := s.withData(next, "pgrep -P $("+postmaster+") -f ': startup'")
	s.withData(next, "kill -STOP "+startup)
	s.quorate("move", pg.Group, next, "--wait=false")
	// For as long as an agent waits for the promotion, it creates the trigger file again.
	promoting := func() {
		s.withData(next, "rm -f $data/promote")
		s.Host(next).Eventually("test -e " + pg.DataDirectory + "/promote")
	}
	promoting()
	s.Must(s.StopProcess(s.Ctx, next, "agent"))
	s.Must(s.StartProcess(s.Ctx, next, "agent"))
	promoting()
	s.Must(s.KillProcess(s.Ctx, next, "agent"))
	promoting()
	s.withData(next, "kill -CONT "+startup)
	s.verify()
	if after := s.withData(next, postmaster); s.primary != next || after != before {
		s.Errorf("the primary is %s; the server on %s was process %s, and is now %s", s.primary, next, before, after)
	}
}
