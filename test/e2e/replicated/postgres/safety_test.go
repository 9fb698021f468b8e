package postgres

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/internal/e2etest"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
)

// signalServer signals the postmaster and its children.
func signalServer(signal string) string {
	return fmt.Sprintf(`pid=$(head -n 1 /run/quorate-postgresql/*/socket/.s.*.lock); kill -%s $pid $(pgrep -P $pid) || true`+"\n", signal)
}

// mishap is damage to one copy, and the event that follows it.
type mishap struct{ damage, victim, event string }

func mishaps() []mishap {
	all := []mishap{{"none", "primary", "power cut"}, {"none", "standby", "move"}}
	for _, damage := range []string{"zeroed WAL", "truncated WAL", "old snapshot"} {
		for _, victim := range []string{"primary", "standby"} {
			for _, event := range []string{"power cut", "power cut of all hosts", "move"} {
				all = append(all, mishap{damage, victim, event})
			}
		}
	}
	return all
}

// TestDataSafety damages one copy at a time while clients write, and expects no loss and no need for an operator. It then destroys all
// copies, and restores a backup from before the first fault to a time after the last.
func TestDataSafety(t *testing.T) {
	need.Test(t, need.Programs("pgbackrest"))
	all := mishaps()
	seed := e2etest.Count(t, "QUORATE_FAULT_SEED", 1)
	count := e2etest.Count(t, "QUORATE_FAULTS", len(all))
	random := rand.New(rand.NewPCG(uint64(seed), 1))
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	s := newScene(t)
	s.startBackups()
	for n := range count {
		m, began := all[n%len(all)], time.Now()
		t.Logf("%s fault %d of %d, seed %d: %+v (primary %s)", began.Format(time.TimeOnly), n+1, count, seed, m, s.primary)
		s.suffer(m, random)
		s.writes("")
		report := s.verify()
		t.Logf("  all rejoined after %s; %s", time.Since(began).Round(time.Second), report)
	}

	s.clients.Stop()
	// The lock waits for inserts that are still committing.
	s.sql(s.primary, "BEGIN; LOCK entries; REVOKE INSERT ON entries FROM bookings; COMMIT")
	want, err := pg.Rows(s.Ctx, s.Lab, pg.VirtualIP)
	s.Must(err)
	target := s.sql(s.primary, "SELECT now()")
	s.sql(s.primary, "DELETE FROM entries WHERE n % 2 = 0")
	s.destroyAllCopies()
	t.Log(s.quorate("restore-database", pg.Resource, "--to", target, "--accept-data-loss", "--timeout=5m"))
	s.wantRows(want)

	// The same on the running primary, along the timeline that the first restore has abandoned.
	s.sql(s.primary, "TRUNCATE entries")
	t.Log(s.quorate("restore-database", pg.Resource, "--to", target, "--node", s.primary, "--accept-data-loss", "--timeout=5m"))
	s.wantRows(want)
}

func (s *scene) awaitShell(host, script string) {
	s.Helper()
	s.Within(2*pg.Recovery).Await(script, func(context.Context) (bool, string, error) {
		time.Sleep(time.Second)
		out, err := s.Host(host).Try(script)
		return err == nil, out, nil
	})
}

func (s *scene) moveTo(host string) {
	s.Helper()
	s.quorate("move", pg.Group, host)
	s.settle()
}

// startBackups applies the sample, and waits for its first backup.
func (s *scene) startBackups() {
	_, err := s.db.Kubectl(s.Ctx, "apply", "-f", filepath.Join(s.db.Samples, "postgresql-backup.yaml"))
	s.Must(err)
	for _, host := range s.standbys {
		s.Await(host+" restarts", func(ctx context.Context) (bool, string, error) {
			mode, err := s.db.SQL(ctx, host, "SHOW archive_mode")
			return mode == "on", mode, err
		})
	}
	s.settle()
	s.moveTo(s.standbys[0])
	s.awaitShell(s.primary, "test -f /mnt/backup/bookings.last-backup")
}

func (s *scene) suffer(m mishap, random *rand.Rand) {
	victim := s.standbys[random.IntN(len(s.standbys))]
	if m.damage == "old snapshot" {
		s.withData(victim, signalServer("STOP")+pg.TakeSnapshot+"\n"+signalServer("CONT")+`sync -f "$data"`)
		s.settle()
	}
	if m.victim == "primary" {
		s.moveTo(victim)
	}
	s.sql(s.primary, "CHECKPOINT")
	spot := s.sql(s.primary, pg.WALSpot)
	for range 2 + random.IntN(8) {
		s.writes("")
	}
	damage := map[string]string{"zeroed WAL": pg.ZeroWAL(spot), "truncated WAL": pg.TruncateWAL(spot), "old snapshot": pg.RevertToSnapshot}[m.damage]
	damage = signalServer("STOP") + damage + "\n" + `sync -f "$data"` + "\n"
	if m.event == "move" { // the server restarts on its damaged data, and the group is sent there
		s.withData(victim, damage+signalServer("KILL"))
		out, _ := s.db.Kubectl(s.Ctx, "quorate", "move", pg.Group, victim, "--timeout=10s") // a refusal is as good as a move
		s.Log("  " + strings.Join(strings.Fields(out), " "))
		return
	}
	s.withData(victim, damage)
	hosts := slices.Compact([]string{victim, s.primary})
	if m.event == "power cut of all hosts" {
		hosts = append([]string{victim}, s.Others(victim)...)
	}
	s.PowerCut(hosts...)
	s.PowerOn(hosts...)
}

// destroyAllCopies waits for the archive, deletes every host's data, and expects that no host creates an empty database.
func (s *scene) destroyAllCopies() {
	last := s.sql(s.primary, "SELECT pg_walfile_name(pg_switch_wal() - 1)")
	s.awaitShell(s.primary, "ls /mnt/backup/archive/bookings/*/*/"+last+"-*")
	s.instance(s.primary, "archiving", func(i v1alpha1.InstanceStatus) bool {
		return i.Archive != nil && *i.Archive == v1alpha1.ArchiveStatus{}
	})
	s.quorate("offline", pg.Group)
	for _, host := range pg.Hosts {
		s.awaitShell(host, "! pgrep -x postgres")
		s.withData(host, `rm -rf "$data" "$data".*; sync -f /srv`)
	}
	s.PowerCut(pg.Hosts...)
	s.PowerOn(pg.Hosts...)
	_, err := s.db.Kubectl(s.Ctx, "patch", "resourcegroups.quorate.io", pg.Group, "--type=merge", "-p", `{"spec": {"desiredState": "Online"}}`)
	s.Must(err)
	for _, host := range pg.Hosts {
		s.instance(host, "empty and unfit", func(i v1alpha1.InstanceStatus) bool { return i.Empty && !i.Fit })
	}
	s.statusSays("Unhealthy")
}

func (s *scene) wantRows(want []int64) {
	s.Helper()
	var err error
	s.primary, s.standbys, err = s.db.Settle(s.Ctx)
	s.Must(err)
	for _, address := range []string{pg.VirtualIP, pg.Address(s.standbys[0]), pg.Address(s.standbys[1])} {
		got, err := pg.Rows(s.Ctx, s.Lab, address)
		s.Must(err)
		if !slices.Equal(got, want) {
			s.Fatalf("%s has %d rows, which are not the %d of the target time", address, len(got), len(want))
		}
	}
	s.Logf("all hosts have the %d rows of the target time", len(want))
}

// Two hosts return to snapshots while the third is down. An operator then chooses its copy, which has every row.
func TestDivergedCopyIsPromoted(t *testing.T) {
	s := newScene(t)
	good := s.primary
	for _, host := range s.standbys {
		s.withData(host, signalServer("STOP")+pg.TakeSnapshot+"\n"+signalServer("CONT")+`sync -f "$data"`)
	}
	s.settle()
	time.Sleep(3 * time.Second) // the primary notes its acknowledged position once a second
	s.clients.Stop()
	s.quorate("offline", pg.Group)
	for _, host := range s.standbys {
		s.awaitShell(host, "! pgrep -x postgres")
		s.withData(host, pg.RevertToSnapshot)
	}
	// Only a snapshot of the whole host also takes back its record of the copy.
	for _, host := range s.standbys {
		s.withData(host, "rm /var/lib/quorate/instances/*/type/copy.json*")
	}
	s.PowerCut(good)
	s.quorate("online", pg.Group)
	s.PowerOn(good)
	s.unfit(good, v1alpha1.InstanceReasonDiverged)
	s.statusSays("Degraded", "kubectl quorate promote loses")
	t.Log(s.quorate("promote", pg.Resource, "--node", good, "--accept-data-loss"))
	s.Must(s.report().Err())
}
