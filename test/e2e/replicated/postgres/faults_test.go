package postgres

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/test/internal/e2etest"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
	"github.com/quorate/quorate/test/lab"
)

// fault breaks something, waits for the service where it must go on, and removes the cause. It repairs nothing in the cluster.
type fault struct {
	name string
	// share is how often it occurs in each round of faults.
	share  int
	inject func(s *scene, standby string, random *rand.Rand)
}

// A round has 21 faults, of which 16 are power cuts and partitions.
var faults = []fault{
	{"power cut of the primary", 4, func(s *scene, _ string, _ *rand.Rand) {
		s.PowerCut(s.primary)
		s.writes(s.primary)
		s.PowerOn(s.primary)
	}},
	{"power cut of a standby", 1, func(s *scene, standby string, _ *rand.Rand) {
		s.PowerCut(standby)
		s.writes("")
		s.PowerOn(standby)
	}},
	{"power cut of the primary, and again while it rejoins", 1, func(s *scene, _ string, random *rand.Rand) {
		s.PowerCut(s.primary)
		s.writes(s.primary)
		s.PowerOn(s.primary)
		pause(random, 3*time.Second)
		s.PowerCut(s.primary)
		s.PowerOn(s.primary)
	}},
	{"power cut of the primary, and of a standby during the failover", 1, func(s *scene, standby string, random *rand.Rand) {
		s.PowerCut(s.primary)
		pause(random, 3*time.Second)
		s.PowerCut(standby)
		s.PowerOn(s.primary, standby)
	}},
	{"power cut of all hosts", 2, func(s *scene, _ string, random *rand.Rand) {
		s.PowerCut(pg.Hosts...)
		for _, i := range random.Perm(len(pg.Hosts)) {
			s.PowerOn(pg.Hosts[i])
			pause(random, 2*time.Second)
		}
	}},
	{"partition of the primary", 3, func(s *scene, _ string, _ *rand.Rand) {
		s.Must(s.SplitHosts(s.Ctx, []string{s.primary}, s.standbys))
		s.writes(s.primary)
		s.Must(s.HealAll(s.Ctx))
	}},
	{"partition of a standby", 1, func(s *scene, standby string, _ *rand.Rand) {
		s.Must(s.SplitHosts(s.Ctx, []string{standby}, s.Others(standby)))
		s.writes("")
		s.Must(s.HealAll(s.Ctx))
	}},
	{"partition between the primary and one standby", 1, func(s *scene, standby string, _ *rand.Rand) {
		s.Must(s.Cut(s.Ctx, lab.Link{A: s.primary, B: standby}))
		s.writes("")
		s.Must(s.HealAll(s.Ctx))
	}},
	{"replication cut at the primary", 1, func(s *scene, _ string, _ *rand.Rand) {
		s.cutReplication(s.primary)
		s.writes("")
		s.healReplication(s.primary)
	}},
	{"replication cut at a standby", 1, func(s *scene, standby string, _ *rand.Rand) {
		s.cutReplication(standby)
		s.writes("")
		s.healReplication(standby)
	}},
	{"frozen primary", 2, func(s *scene, _ string, _ *rand.Rand) {
		s.Must(s.Freeze(s.Ctx, s.primary))
		s.writes(s.primary)
		s.Must(s.Thaw(s.Ctx, s.primary))
	}},
	{"killed agent of the primary", 1, func(s *scene, _ string, _ *rand.Rand) { s.Must(s.KillProcess(s.Ctx, s.primary, "agent")) }},
	{"killed postmaster of the primary", 1, func(s *scene, _ string, _ *rand.Rand) { s.withData(s.primary, killPostmaster) }},
	{"killed postmaster of a standby", 1, func(s *scene, standby string, _ *rand.Rand) { s.withData(standby, killPostmaster) }},
}

const killPostmaster = "kill -9 $(head -n 1 $data/postmaster.pid)"

func pause(random *rand.Rand, limit time.Duration) {
	time.Sleep(time.Duration(random.Int64N(int64(limit))))
}

// No acknowledged write is lost, there are never two primaries, and every host rejoins by itself. Every fifth fault happens while the
// API server is down.
func TestFaults(t *testing.T) {
	var round []fault
	for _, f := range faults {
		round = append(round, slices.Repeat([]fault{f}, f.share)...)
	}
	seed := e2etest.Count(t, "QUORATE_FAULT_SEED", 1)
	count := e2etest.Count(t, "QUORATE_FAULTS", 2*len(round))

	// A run that is shorter than a round repeats no kind of fault before it has had them all.
	if count < len(round) {
		round = slices.Clone(faults)
	}

	random := rand.New(rand.NewPCG(uint64(seed), 0))
	s := newScene(t)
	for n := range count {
		if n%len(round) == 0 {
			random.Shuffle(len(round), func(i, j int) { round[i], round[j] = round[j], round[i] })
		}
		f, standby, withoutAPI := round[n%len(round)], s.standbys[random.IntN(len(s.standbys))], n%5 == 4
		if withoutAPI {
			s.Must(s.StopAPI(s.Ctx))
		}
		pause(random, time.Second)
		began := time.Now()
		t.Logf("%s fault %d of %d, seed %d: %s (primary %s, standby %s, API server down: %t)",
			began.Format(time.TimeOnly), n+1, count, seed, f.name, s.primary, standby, withoutAPI)
		f.inject(s, standby, random)
		s.writes("")
		if withoutAPI {
			s.Must(s.StartAPI(s.Ctx))
		}
		report := s.verify()
		t.Logf("  longest pause %s, all rejoined after %s; %s", s.longestPause(began), time.Since(began).Round(100*time.Millisecond), report)
	}
}

// longestPause is the longest time without an acknowledgement through the virtual IP.
func (s *scene) longestPause(since time.Time) (longest time.Duration) {
	for _, w := range s.clients.Acked(since, pg.VirtualIP) {
		longest, since = max(longest, w.Acked.Sub(since)), w.Acked
	}
	return longest.Round(10 * time.Millisecond)
}

// This is the control of all other tests: if commits do not wait for the standbys, the history must show lost writes.
func TestAsynchronousCommitsAreLost(t *testing.T) {
	s := newScene(t)
	s.sql(s.primary, "ALTER ROLE bookings SET synchronous_commit = local")
	s.sql(s.primary, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'bookings'")
	s.writes("")
	s.Must(s.SplitHosts(s.Ctx, []string{s.primary}, s.standbys))
	s.writes(s.primary)
	report := s.report()
	t.Log(report.Err())
	if len(report.Lost) == 0 {
		t.Errorf("the history shows no loss: %s", report)
	}
}
