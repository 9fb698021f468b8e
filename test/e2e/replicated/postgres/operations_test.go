package postgres

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
)

// Routine operations and mishaps, one after the other on one database.
func TestOperations(t *testing.T) {
	s := newScene(t)
	for _, step := range []struct {
		name string
		run  func(*scene)
	}{
		{"switchover", switchover}, {"drain", drain}, {"agent restarts", restartAgents}, {"both standbys hang", stopStandbys},
		{"both standbys lose power", cutStandbys}, {"wiped standby", wipeStandby}, {"wiped primary", wipePrimary}, {"deleted and applied again", recreate},
	} {
		whole := s.Test
		passed := s.Step(step.name, func(c *e2etest.Test) {
			s.Test = c
			began := time.Now()
			step.run(s)
			report := s.verify()
			c.Logf("longest pause %s; %s", s.longestPause(began), report)
		})
		if s.Test = whole; !passed {
			return
		}
	}
}

func switchover(s *scene) {
	for _, to := range append(s.standbys, s.primary) {
		s.quorate("move", pg.Group, to)
		if s.settle(); s.primary != to {
			s.Fatalf("the primary is %s instead of %s", s.primary, to)
		}
	}
}

// A drained host gives up the primary role and remains a standby.
func drain(s *scene) {
	drained := s.primary
	s.quorate("drain", drained)
	s.writes(drained)
	if s.settle(); s.primary == drained {
		s.Errorf("the drained host %s is the primary", drained)
	}
	s.quorate("resume", drained)
}

// undisturbed fails the test if action ends a session on one of the hosts, or through the virtual IP.
func (s *scene) undisturbed(hosts []string, action func()) {
	s.Helper()
	addresses := []string{pg.VirtualIP}
	for _, host := range hosts {
		addresses = append(addresses, pg.Address(host))
	}
	for _, address := range addresses {
		conn, err := pg.Connect(s.Ctx, s.Lab, address)
		s.Must(err)
		defer func() {
			ctx, cancel := context.WithTimeout(s.Ctx, pg.Recovery)
			defer cancel()
			if err := conn.Ping(ctx); err != nil {
				s.Errorf("the session with %s has ended: %v", address, err)
			}
			_ = conn.Close(ctx)
		}()
	}
	action()
}

func restartAgents(s *scene) {
	s.undisturbed(pg.Hosts, func() {
		for _, host := range pg.Hosts {
			if s.Host(host).Run("cat /proc/1/comm") == "systemd" { // stopping the unit would drain the node
				s.Host(host).Run("systemctl restart quorate-agent")
			} else {
				s.Must(s.StopProcess(s.Ctx, host, "agent"))
				s.Must(s.StartProcess(s.Ctx, host, "agent"))
			}
			s.settle()
			s.Must(s.KillProcess(s.Ctx, host, "agent"))
			s.settle()
		}
	})
}

// The primary writes alone while both standbys hang.
func stopStandbys(s *scene) {
	signal := func(name string) {
		for _, host := range s.standbys {
			s.withData(host, "pid=$(head -n 1 $data/postmaster.pid); kill -"+name+" $pid; pkill -"+name+" -P $pid")
		}
	}
	s.undisturbed(nil, func() {
		signal("STOP")
		s.writes("")
		signal("CONT")
		s.settle()
	})
}

// Dynamic votes let the host with the lowest id keep quorum when the others fail one after the other.
func cutStandbys(s *scene) {
	if s.primary != pg.Hosts[0] {
		s.quorate("move", pg.Group, pg.Hosts[0])
		s.settle()
	}
	s.undisturbed(nil, func() {
		for _, host := range s.standbys {
			s.PowerCut(host)
			s.statusSays("1 vote, 1 required")
			s.writes("")
		}
		s.PowerOn(s.standbys...)
		s.settle()
	})
}

const wipe = "pid=$(head -n 1 $data/postmaster.pid); mv $data $data.gone; kill -9 $pid $(pgrep -P $pid) || true; rm -rf $data.gone"

func wipeStandby(s *scene) {
	s.undisturbed(nil, func() {
		s.withData(s.standbys[0], wipe)
		s.settle()
	})
}

// A primary that has lost its data must not start an empty database.
func wipePrimary(s *scene) {
	s.withData(s.primary, wipe)
	s.writes(s.primary)
}

// Deleting the objects keeps the data, and applying them again brings it back.
func recreate(s *scene) {
	s.Must(s.db.Delete(s.Ctx))
	for _, host := range pg.Hosts {
		s.withData(host, "test -s $data/PG_VERSION")
	}
	s.Must(s.db.Apply(s.Ctx))
	for _, host := range pg.Hosts {
		s.unfit(host, v1alpha1.InstanceReasonUnrecorded)
	}
	s.statusSays("kubectl quorate promote")
	s.Log(s.quorate("promote", pg.Resource, "--node", s.primary, "--accept-data-loss"))
}

// A host has another database in the sample's directory. Quorate keeps it until an operator discards it.
func TestForeignData(t *testing.T) {
	const host = "node-c"
	s := newScene(t)
	if s.primary == host {
		s.quorate("move", pg.Group, s.standbys[0])
		s.settle()
	}
	// Without its agent, the host cannot start a new copy between these steps.
	s.Must(s.StopProcess(s.Ctx, host, "agent"))
	s.withData(host, "bin=/usr/lib/postgresql/$(cat $data/PG_VERSION)/bin; "+wipe+`
install -d -o postgres -g postgres -m 700 $data
cd `+filepath.Dir(pg.DataDirectory)+`; setpriv --reuid=postgres --regid=postgres --clear-groups $bin/initdb -D $data`)
	before := s.withData(host, checksums)
	s.Must(s.StartProcess(s.Ctx, host, "agent"))
	s.unfit(host, v1alpha1.InstanceReasonForeignData)
	s.statusSays(v1alpha1.InstanceReasonForeignData, "kubectl quorate reinitialize")

	s.PowerCut(s.primary)
	if promoted := s.writes(s.primary); promoted == host {
		t.Fatalf("%s was promoted with another database", host)
	}
	s.PowerOn(s.primary)
	s.Await("the former primary rejoins", func(ctx context.Context) (bool, string, error) {
		out, err := s.db.SQL(ctx, s.primary, "SELECT status FROM pg_stat_wal_receiver")
		return out == "streaming", out, err
	})
	if s.withData(host, checksums) != before {
		t.Errorf("the other database on %s has changed", host)
	}
	t.Log(s.quorate("reinitialize", pg.Resource, "--node", host, "--accept-data-loss"))
	t.Log(s.verify())
}
