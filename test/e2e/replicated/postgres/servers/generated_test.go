package servers

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// shortPatience bounds the steps that may never end on a copy with unseen damage.
const shortPatience = 10 * time.Second

// tables get the rows. Only u has an index.
var tables = []string{"t", "u"}

func setting(t testing.TB, name string, fallback int) int {
	t.Helper()
	if os.Getenv(name) == "" {
		return fallback
	}
	value, err := strconv.Atoi(os.Getenv(name))
	if err != nil || value < 0 {
		t.Fatalf("%s must be a number that is not negative", name)
	}
	return value
}

// TestGeneratedFaults damages one copy between power cuts and moves. Every acknowledged row must then be served, or
// be readable from kept data. Users also do ordinary things, and an intact copy must never be called damaged.
// The number of a case is its seed.
func TestGeneratedFaults(t *testing.T) {
	t.Parallel()
	first := setting(t, "QUORATE_FAULT_SEED", 1)
	for n := range setting(t, "QUORATE_FAULT_CASES", 4) {
		t.Run(strconv.Itoa(first+n), func(t *testing.T) {
			seed := uint64(first + n)
			runGenerated(t, seed, &users{random: rand.New(rand.NewPCG(seed, 2))})
		})
	}
}

func TestResetBeforeThePromotionsCheckpoint(t *testing.T) { runGenerated(t, 262, nil) }
func TestForkInTheMiddleOfARecord(t *testing.T)           { runGenerated(t, 307, nil) }

func runGenerated(t *testing.T, seed uint64, u *users) {
	s := &scenario{T: t, users: u, random: rand.New(rand.NewPCG(seed, 1)), acknowledged: map[string]bool{}}
	s.run()
}

// scenario plays the cluster, a client, and an operator who reinitializes every copy that asks for a decision.
type scenario struct {
	*testing.T
	random *rand.Rand
	layout layout
	nodes  []*node
	// primary is nil if no copy could be promoted. inSync is the replication record.
	primary *node
	inSync  []*node
	victim  *node
	fault   fault
	// warned is true if an intact copy has reported that the primary may lack its writes.
	warned bool
	// users is nil in cases that depend on exact WAL positions.
	users *users
	// spread is true once the damaged copy has been the primary.
	spread bool
	// written counts all rows.
	written      int
	acknowledged map[string]bool
}

func (s *scenario) run() {
	s.layout, s.fault.evident = pick(s.random, oneDirectory, ownVolumes), true
	s.nodes = newSmall(s.T, pick(s.random, 2, 3), s.layout)
	s.primary, s.inSync, s.victim = s.nodes[0], s.nodes, pick(s.random, s.nodes...)
	s.value("CREATE TABLE u (v text PRIMARY KEY)")
	s.write()
	flush(s.primary, s.nodes[1:]...)
	if s.users != nil {
		s.users.begin(s.nodes)
	}
	s.victim.takeSnapshot()
	s.settle()
	if s.random.IntN(3) == 0 {
		s.event()
	}
	if s.users != nil {
		s.users.work(s.primary)
	}
	if s.random.IntN(3) != 0 {
		flush(s.primary, without(s.nodes, s.primary)...)
	}
	if s.random.IntN(2) == 0 {
		s.write()
	}
	s.damage()
	for range 1 + s.random.IntN(2) {
		s.event()
	}
	if s.primary == s.victim && s.random.IntN(2) == 0 {
		s.Log("step: the operator replaces the intact copies")
		for _, n := range without(s.inSync, s.primary) {
			s.reinitialize(n, n.freshState())
			n.freshState()
		}
	}
	s.check()
	s.checkIntactCopies()
}

// checkIntactCopies verifies the copies that the damage cannot have reached.
func (s *scenario) checkIntactCopies() {
	if s.users != nil && s.primary != nil && !s.spread {
		each((*node).wantIntact, without(s.inSync, s.victim)...)
	}
}

func without(nodes []*node, n *node) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(other *node) bool { return other == n })
}

func (s *scenario) patience() time.Duration {
	if s.fault.evident {
		return patience
	}
	return shortPatience
}

// query uses the socket, whose login needs no expensive password hash.
func (s *scenario) query(n *node, sql string) (string, error) {
	ctx, cancel := context.WithTimeout(s.Context(), s.patience())
	defer cancel()
	const target = "host=%s/run-postgresql/1/socket port=%d user=postgres dbname=app"
	conn, err := pgconn.Connect(ctx, fmt.Sprintf(target, n.dir, n.spec.Port))
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err != nil || len(results[0].Rows) == 0 {
		return "", err
	}
	return string(results[0].Rows[0][0]), nil
}

func (s *scenario) value(sql string) string {
	s.Helper()
	value, err := s.query(s.primary, sql)
	must(s, err)
	return value
}

// write commits rows. It leaves out a table whose file is damaged on the primary, because PostgreSQL's own
// replication would then overwrite the standbys' pages (docs/limitations.md).
func (s *scenario) write() {
	const rows = 300
	for _, table := range tables {
		if s.primary == nil || table == s.fault.table && s.primary == s.victim {
			continue
		}
		first := s.written + 1
		s.written += rows
		_, err := s.query(s.primary, fmt.Sprintf("INSERT INTO %s SELECT generate_series(%d, %d)", table, first, s.written))
		if err != nil {
			s.Logf("step: a write failed: %v", err)
			return
		}
		for row := first; row <= s.written; row++ {
			s.acknowledged[strconv.Itoa(row)] = true
		}
	}
}

func (s *scenario) damage() {
	s.fault = s.drawFault(s.victim)
	s.spread = s.primary == s.victim
	s.Logf("step: %d copies, %s, primary %s; on %s: %+v", len(s.nodes), s.layout, s.primary.name, s.victim.name, s.fault)
	if !s.fault.whileRunning {
		s.victim.crash()
	}
	s.victim.exclusively(func() { s.victim.sh("(" + s.fault.script + ") || true") }) // a tool may refuse
}

func (s *scenario) event() {
	event := pick(s.random, "move", "power cut", "power cut during a commit", "power cut of all hosts")
	first := pick(s.random, s.victim, pick(s.random, s.nodes...))
	s.Logf("step: %s, then %s is tried first", event, first.name)
	old := s.primary
	switch {
	case old == nil || event == "power cut of all hosts":
		each((*node).crash, s.nodes...)
	case event == "move":
		old.demote()
	case event == "power cut":
		old.crash()
	default:
		senders, _ := s.query(old, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication")
		old.sh("kill -STOP " + senders + " || true")
		s.query(old, "SET synchronous_commit = local; INSERT INTO t SELECT 'doomed' FROM generate_series(1, 300)")
		old.crash()
	}
	// The former primary is still down at the promotion, unless it is the first choice.
	each((*node).boot, append(without(s.nodes, old), first)...)
	s.elect(first)
	s.settle()
}

// elect promotes the first in-sync copy that accepts. If none does, it tries again with all hosts up.
func (s *scenario) elect(first *node) {
	s.primary = nil
	defer each((*node).boot, s.nodes...)
	each(func(n *node) { n.set(func() { n.goal.Primary = "" }) }, s.nodes...)
	for range 2 {
		for _, n := range append([]*node{first}, without(s.nodes, first)...) {
			if n.down.Load() || !slices.Contains(s.inSync, n) || !n.freshState().Ready {
				continue
			}
			err := n.promoteWithin(s.patience(), without(s.inSync, n)...)
			s.Logf("step: promotion of %s: %v", n.name, err)
			if err == nil {
				s.primary = n
				s.spread = s.spread || n == s.victim
				return
			}
			kind, inst, _ := n.call()
			must(s, kind.Terminate(s.Context(), inst))
		}
		each((*node).boot, s.nodes...)
	}
}

func (n *node) lastState() (resourcetype.InstanceState, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.state, n.err
}

// settle lets the other copies rejoin, records those that have, and writes.
func (s *scenario) settle() {
	if s.primary == nil {
		return
	}
	standbys := without(s.nodes, s.primary)
	each(func(n *node) { n.exclusively(func() { n.follow(s.primary) }) }, standbys...)
	standbys = s.reaching(resourcetype.ReplicaNear, standbys)
	if state := s.primary.freshState(); state.Role != v1alpha1.RolePrimary {
		s.Log("step: the primary has failed")
		return
	}
	s.primary.require(standbys...)
	s.inSync = append(s.reaching(resourcetype.ReplicaInSync, standbys), s.primary)
	s.write()
}

// reaching returns the standbys that reach a state in time.
func (s *scenario) reaching(least resourcetype.ReplicaState, standbys []*node) (reached []*node) {
	copying := func(n *node) bool {
		state, _ := n.lastState()
		return isSyncing(state) && !strings.Contains(state.Message, "failed")
	}
	began := time.Now()
	for active := began; time.Since(active) < s.patience() && time.Since(began) < patience; {
		time.Sleep(20 * time.Millisecond)
		if slices.ContainsFunc(standbys, copying) {
			active = time.Now()
		}
		state, _ := s.primary.lastState()
		reached = slices.DeleteFunc(slices.Clone(standbys), func(n *node) bool { return state.Replicas[n.name] < least })
		if len(reached) == len(standbys) || state.Role == v1alpha1.RoleStopped {
			return reached
		}
		each(s.operate, standbys...)
	}
	s.Logf("step: only %v of %v have rejoined", names(reached), names(standbys))
	for _, n := range standbys {
		state, err := n.lastState()
		s.Logf("step: %s is %s: %s (%v)", n.name, state.Role, state.Message, err)
	}
	if s.fault.evident {
		s.FailNow()
	}
	return reached
}

// operate follows the advice of a copy's status, without a look at the data.
func (s *scenario) operate(n *node) {
	state, _ := n.lastState()
	switch state.Reason {
	case "RepairBlocked":
		if strings.Contains(state.Message, "symbolic links") && s.users.removeLink != nil {
			s.Logf("step: removing the link: %s", state.Message)
			s.users.removeLink()
			s.users.removeLink = nil
		}
	case "VolumeMissing":
		if s.fault.undo != "" {
			n.exclusively(func() { n.sh(s.fault.undo) })
			s.fault.undo = ""
		}
	case v1alpha1.InstanceReasonDiverged, v1alpha1.InstanceReasonForeignData:
		s.warned = s.warned || n != s.victim
		s.reinitialize(n, state)
	}
}

func (s *scenario) reinitialize(n *node, state resourcetype.InstanceState) {
	s.Logf("step: reinitializing %s: %s", n.name, state.Message)
	n.exclusively(func() { n.set(func() { n.goal.Discard = state.DataID }) })
}

func rowsOf(table string) string { return "SELECT string_agg(v, ' ') FROM " + table + ";" }

func (s *scenario) served(n *node) (rows string) {
	for _, table := range tables {
		some, _ := s.query(n, rowsOf(table))
		rows += some + " "
	}
	return rows
}

func (s *scenario) check() {
	missing := maps.Clone(s.acknowledged)
	found := func(where, rows string) bool {
		for row := range strings.FieldsSeq(rows) {
			delete(missing, row)
		}
		if len(missing) == 0 {
			s.Logf("result: all rows are found with %s", where)
		}
		return len(missing) == 0
	}
	// Even reading a damaged page on the primary can put it into the WAL, so the standbys come first.
	onStandbys := ""
	for _, n := range without(s.nodes, s.primary) {
		onStandbys += s.served(n)
	}
	if s.primary != nil && found("the primary", s.served(s.primary)) {
		return
	}
	if s.fault.evident && !s.warned {
		s.Error("no primary serves all rows, and no copy has reported that")
	}
	if found("a standby", onStandbys) {
		return
	}
	for _, n := range s.nodes {
		store, entries := n.kept()
		for _, entry := range entries {
			if found("kept data", n.queryKept(store, entry.ID, rowsOf("t")+rowsOf("u"))) {
				return
			}
		}
	}
	// A standby may still be starting or replaying.
	for began := time.Now(); time.Since(began) < shortPatience; time.Sleep(200 * time.Millisecond) {
		if slices.ContainsFunc(s.nodes, func(n *node) bool { return found("a standby", s.served(n)) }) {
			return
		}
	}
	s.Errorf("%d of %d acknowledged rows are lost", len(missing), len(s.acknowledged))
}
