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
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
)

// hold is how long a test watches for something that must not happen: several times as long as a failover.
const hold = 8 * time.Second

// strand cuts replication, lets the primary acknowledge writes alone, and cuts its power. No standby may be promoted. It returns a
// time before which every acknowledged write reached the standbys.
func (s *scene) strand() time.Time {
	s.Helper()
	cut := time.Now()
	s.cutReplication(s.primary)
	if host := s.writes(""); host != s.primary {
		s.Fatalf("%s took over from a healthy primary", host)
	}
	s.PowerCut(s.primary)
	dead := time.Now()
	for _, host := range s.standbys {
		s.unfit(host, v1alpha1.InstanceReasonOutOfSync)
	}
	s.statusSays(s.primary, "kubectl quorate promote")
	s.staysDown(dead)
	return cut
}

func (s *scene) staysDown(since time.Time) {
	s.Helper()
	time.Sleep(hold)
	if acked := s.clients.Acked(since); len(acked) > 0 {
		s.Fatalf("a stale standby acknowledged write %s", acked[0])
	}
	for _, host := range s.standbys {
		if s.sql(host, "SELECT pg_is_in_recovery()") != "t" {
			s.Fatalf("the stale standby %s was promoted", host)
		}
	}
}

// Stale standbys wait for the primary, also after their own reboot.
func TestStaleStandbysWaitForThePrimary(t *testing.T) {
	s := newScene(t)
	s.strand()
	s.PowerCut(s.standbys...)
	rebooted := time.Now()
	s.PowerOn(s.standbys...)
	for _, host := range s.standbys {
		_, err := pg.Rows(s.Ctx, s.Lab, pg.Address(host))
		s.Must(err)
	}
	s.staysDown(rebooted)
	s.PowerOn(s.primary)
	if host := s.writes(""); host != s.primary {
		t.Errorf("%s was promoted, and only %s has all writes", host, s.primary)
	}
	t.Log(s.verify())
}

// An operator promotes a stale standby. The former primary keeps the writes that only it has, until the operator discards them.
func TestForcedPromotion(t *testing.T) {
	s := newScene(t)
	cut, old := s.strand(), s.primary
	// The standby that is further ahead, so that the other one has nothing to lose.
	chosen, other := s.standbys[0], s.standbys[1]
	const position = "SELECT pg_last_wal_replay_lsn()"
	if s.sql(chosen, position+" < '"+s.sql(other, position)+"'") == "t" {
		chosen, other = other, chosen
	}
	t.Log(s.quorate("promote", pg.Resource, "--node", chosen, "--accept-data-loss"))
	if host := s.writes(old); host != chosen {
		t.Fatalf("%s was promoted instead of %s", host, chosen)
	}
	s.audited(chosen)
	s.instance(other, "in sync", func(i v1alpha1.InstanceStatus) bool { return i.Fit && i.InSync })
	lost := s.report().Lost
	if len(lost) == 0 || slices.ContainsFunc(lost, func(w history.Write) bool { return w.Host != old || w.Acked.Before(cut) }) {
		t.Fatalf("expected to lose only what %s acknowledged after %s, and lost %v", old, cut, lost)
	}

	s.PowerOn(old)
	s.unfit(old, v1alpha1.InstanceReasonDiverged)
	s.statusSays(v1alpha1.InstanceReasonDiverged, "kubectl quorate reinitialize")
	before := s.withData(old, checksums)
	time.Sleep(hold)
	if s.withData(old, checksums) != before {
		t.Errorf("the diverged data on %s has changed", old)
	}
	s.canSalvage(old, lost)

	t.Log(s.quorate("reinitialize", pg.Resource, "--node", old, "--accept-data-loss"))
	s.settle()
	s.sameRows()
	report := s.report()
	t.Log(report)
	if !slices.Equal(report.Lost, lost) {
		t.Errorf("the promotion lost %d writes, and now %d are lost", len(lost), len(report.Lost))
	}
	report.Lost = nil
	s.Must(report.Err())
}

const checksums = "find $data -type f -exec cksum {} + | sort"

func (s *scene) audited(node string) {
	s.Helper()
	const operator = "lab-operator"
	s.instance(node, "recorded as forced by "+operator, func(i v1alpha1.InstanceStatus) bool {
		return i.LastForced != nil && i.LastForced.Node == node && i.LastForced.User == operator
	})
	s.Await("an Event names the operator", func(ctx context.Context) (bool, string, error) {
		events, err := s.Cluster.Events(ctx, "Resource", pg.Resource)
		named := func(e string) bool { return strings.Contains(e, operator) && strings.Contains(e, node) }
		return slices.ContainsFunc(events, named), strings.Join(events, "\n"), err
	})
}

// canSalvage opens a copy of a host's data, and looks for the writes in it.
func (s *scene) canSalvage(host string, writes []history.Write) {
	s.Helper()
	var ids []string
	for _, w := range writes {
		ids = append(ids, fmt.Sprint(w.ID))
	}
	out := s.withData(host, `cp -a $data /tmp/copy; cd /tmp/copy; rm -f standby.signal postmaster.pid; touch postgresql.conf
echo 'SELECT count(*) FROM entries WHERE n IN (`+strings.Join(ids, ",")+`)' |
  setpriv --reuid=postgres --regid=postgres --clear-groups /usr/lib/postgresql/$(cat PG_VERSION)/bin/postgres --single -D . `+pg.User)
	if !strings.Contains(out, fmt.Sprintf(`count = "%d"`, len(writes))) {
		s.Errorf("%s does not have its %d writes any more: %s", host, len(writes), out)
	}
}

// Of two standbys, only the one that is in sync is promoted. The test makes each of them the stale one in turn, by order of names.
func TestOneStaleStandby(t *testing.T) {
	s := newScene(t)
	for i := range 2 {
		stale, fit := s.standbys[i], s.standbys[1-i]
		s.cutReplication(stale)
		s.writes("")
		s.PowerCut(s.primary)
		s.healReplication(stale)
		if host := s.writes(s.primary); host != fit {
			t.Fatalf("%s was promoted, and only %s has all writes", host, fit)
		}
		s.PowerOn(s.primary)
		t.Log(s.verify())
	}
}
