package servers

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr/funcr"
	"github.com/jackc/pgx/v5"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql"
)

// Like the other suites in test/e2e, this one takes minutes and runs only through make.
func TestMain(m *testing.M) {
	need.Package(need.Cgroups, need.Binaries, need.Installed("postgresql", "/usr/lib/postgresql/*/bin/postgres"))
	m.Run()
	os.RemoveAll(template.dir)
}

const (
	patience = 90 * time.Second
	password = `it's "quoted" \ too`
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// binDirectory selects other programs than Debian's.
var binDirectory = os.Getenv("QUORATE_POSTGRESQL_BIN")

// version is that of the programs in binDirectory, or else the newest of Debian's.
func version(t testing.TB) (v int32) {
	t.Helper()
	found, _ := filepath.Glob(cmp.Or(binDirectory, "/usr/lib/postgresql/1[3-8]/bin") + "/postgres")
	if len(found) == 0 {
		t.Fatal("PostgreSQL is not installed: run hack/setup.sh, or correct QUORATE_POSTGRESQL_BIN")
	}
	out, err := exec.Command(found[len(found)-1], "--version").Output()
	must(t, err)
	_, err = fmt.Sscanf(string(out), "postgres (PostgreSQL) %d", &v)
	must(t, err)
	return v
}

// node is one host with its agent.
type node struct {
	t       testing.TB
	cluster *cluster
	name    string
	dir     string
	cgroups string
	wake    chan struct{}
	// calls is held during the calls that an agent makes one at a time.
	calls sync.Mutex
	// down is true from a crash until the next boot or promotion.
	down atomic.Bool

	mu       sync.Mutex
	kind     *postgresql.Type
	spec     v1alpha1.PostgreSQL
	password string
	resource string // its name, if that is not db
	goal     resourcetype.Goal
	required []string
	off      bool
	state    resourcetype.InstanceState
	err      error
	log      []string
}

type cluster struct{ nodes []*node }

// newCluster returns three empty hosts without a primary. Clusters share nothing, so it makes the test parallel.
func newCluster(t *testing.T) (a, b, c *node) {
	t.Helper()
	t.Parallel()
	nodes := newNodes(t, 3)
	return nodes[0], nodes[1], nodes[2]
}

func newNodes(t testing.TB, count int) []*node {
	t.Helper()
	root := cgroupRoot(t)
	top, err := os.MkdirTemp("", "pg") //nolint:usetesting // the path of a socket must be short, and open to the user postgres
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(top) })
	must(t, os.Chmod(top, 0o755))
	all := &cluster{}
	for _, name := range []string{"node-a", "node-b", "node-c"}[:count] {
		n := &node{
			t: t, cluster: all, name: name, dir: filepath.Join(top, name), cgroups: filepath.Join(root, name), wake: make(chan struct{}, 1),
			kind: postgresql.New(), password: password, goal: resourcetype.Goal{MayRewind: true},
		}
		must(t, os.MkdirAll(n.stateDir(), 0o755))
		n.spec = v1alpha1.PostgreSQL{
			Version: version(t), BinDirectory: binDirectory,
			DataDirectory: filepath.Join(n.dir, "srv", "data"), Port: freePort(t), Clients: []string{"127.0.0.1/32"},
			Users: []v1alpha1.PostgreSQLUser{{Name: "app"}, {Name: "postgres"}}, Databases: []v1alpha1.PostgreSQLDatabase{{Name: "app", Owner: "app"}},
			Parameters: []v1alpha1.NameValue{
				{Name: "listen_addresses", Value: "127.0.0.1"}, {Name: "shared_buffers", Value: "16MB"}, {Name: "wal_keep_size", Value: "48MB"},
				{Name: "max_slot_wal_keep_size", Value: "64MB"}, {Name: "min_wal_size", Value: "32MB"},
			},
		}
		all.nodes = append(all.nodes, n)
	}
	var running sync.WaitGroup
	for _, n := range all.nodes {
		running.Go(func() { n.run(t.Context()) })
	}
	t.Cleanup(func() {
		running.Wait()
		for _, n := range all.nodes {
			n.finish()
		}
	})
	return all.nodes
}

func (n *node) stateDir() string { return filepath.Join(n.dir, "state/instances/1/type") }

// newReplicated returns a primary with the table t, and two standbys that are in sync.
func newReplicated(t *testing.T) (a, b, c *node) {
	t.Helper()
	a, b, c = newCluster(t)
	a.set(func() { a.goal.Create = true })
	a.promote()
	a.exec("CREATE TABLE t (v text)")
	a.admit(b, c)
	return a, b, c
}

// freePort reserves a port until the test ends, so that no other test or connection gets it while its server is down.
// The socket never listens, and so lets a server with SO_REUSEADDR bind the same port.
func freePort(t testing.TB) int32 {
	t.Helper()
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	must(t, err)
	t.Cleanup(func() { syscall.Close(socket) })
	must(t, syscall.Bind(socket, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	must(t, syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
	address, err := syscall.Getsockname(socket)
	must(t, err)
	return int32(address.(*syscall.SockaddrInet4).Port)
}

func (n *node) finish() {
	kind, inst, goal := n.call()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if n.t.Failed() {
		log, _ := os.ReadFile(outlog.Path(inst))
		n.t.Logf("%s: %+v, %v\n%s\n%s", n.name, n.state, n.err, strings.Join(n.log, "\n"), log[max(0, len(log)-3000):])
	}
	if err := errors.Join(kind.Terminate(ctx, inst), kind.StopInstance(ctx, inst, goal)); err != nil {
		n.t.Error(err)
	}
	for _, suffix := range []string{"", ".lock"} { // a killed server leaves them
		os.Remove(fmt.Sprintf("/var/run/postgresql/.s.PGSQL.%d%s", n.spec.Port, suffix))
	}
}

// call returns the arguments of a call of the type.
func (n *node) call() (*postgresql.Type, *resourcetype.Instance, resourcetype.Goal) {
	n.mu.Lock()
	defer n.mu.Unlock()
	spec, _ := json.Marshal(v1alpha1.ResourceParameters{PostgreSQL: &n.spec})
	inst := &resourcetype.Instance{
		Resource: resourcetype.Identity{UID: "1", Namespace: "demo", Name: cmp.Or(n.resource, "db")}, NodeName: n.name, Spec: spec,
		CgroupRoot: n.cgroups, RunDir: filepath.Join(n.dir, "run"), Variables: map[string]string{"app": n.password, "postgres": password},
		Log: funcr.New(func(_, line string) { n.set(func() { n.log = append(n.log, line) }) }, funcr.Options{}),
	}
	goal := n.goal
	goal.StateDir = n.stateDir()
	goal.AgentStateDir = filepath.Join(n.dir, "state")
	for _, p := range n.cluster.nodes {
		goal.Peers = append(goal.Peers, resourcetype.Peer{
			Name: p.name, Address: netip.MustParseAddr("127.0.0.1"), Up: true, Required: slices.Contains(n.required, p.name),
		})
	}
	goal.Wake = func() { n.set(func() {}) }
	goal.Call = func(ctx context.Context, to string, request []byte) ([]byte, error) {
		peer := n.cluster.nodes[slices.IndexFunc(n.cluster.nodes, func(p *node) bool { return p.name == to })]
		if peer.down.Load() {
			return nil, resourcetype.ErrNotInView
		}
		kind, inst, goal := peer.call()
		return kind.Serve(ctx, inst, goal, n.name, request)
	}
	return n.kind, inst, goal
}

// set changes the node's fields, and asks for a Reconcile.
func (n *node) set(change func()) {
	n.mu.Lock()
	change()
	n.mu.Unlock()
	select {
	case n.wake <- struct{}{}:
	default:
	}
}

func (n *node) run(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-n.wake:
		case <-time.After(n.reconcile(ctx)):
		}
	}
}

func (n *node) reconcile(ctx context.Context) time.Duration {
	n.calls.Lock()
	defer n.calls.Unlock()
	if n.off {
		return time.Second
	}
	kind, inst, goal := n.call()
	state, err := kind.Reconcile(ctx, inst, goal)
	n.mu.Lock()
	defer n.mu.Unlock()
	if ctx.Err() == nil {
		n.state, n.err = state, err
	}
	if state.Again == 0 {
		return time.Second
	}
	return state.Again
}

// exclusively runs f between two Reconciles, and forgets the last state.
func (n *node) exclusively(f func()) {
	n.calls.Lock()
	defer n.calls.Unlock()
	defer n.set(func() { n.state = resourcetype.InstanceState{} })
	f()
}

func names(nodes []*node) (all []string) {
	for _, n := range nodes {
		all = append(all, n.name)
	}
	return all
}

func (n *node) tryPromote(required ...*node) error { return n.promoteWithin(patience, required...) }

func (n *node) promoteWithin(limit time.Duration, required ...*node) (err error) {
	n.down.Store(false)
	n.exclusively(func() {
		n.set(func() { n.goal.Promoted, n.goal.Primary, n.required = true, n.name, names(required) })
		kind, inst, goal := n.call()
		ctx, cancel := context.WithTimeout(n.t.Context(), limit)
		defer cancel()
		began := time.Now()
		if err = kind.Promote(ctx, inst, goal); err == nil {
			err = kind.Online(ctx, inst)
			n.t.Logf("%s promoted in %s", n.name, time.Since(began))
		}
		n.set(func() { n.goal.Promoted, n.goal.Create, n.goal.Forced = err == nil, false, false })
	})
	return err
}

func (n *node) promote(required ...*node) {
	n.t.Helper()
	must(n.t, n.tryPromote(required...))
}

func (n *node) demote() {
	n.t.Helper()
	n.exclusively(func() {
		kind, inst, goal := n.call()
		began := time.Now()
		must(n.t, kind.Demote(n.t.Context(), inst, goal))
		n.t.Logf("%s demoted in %s", n.name, time.Since(began))
		n.set(func() { n.goal.Promoted, n.required = false, nil })
	})
}

func (n *node) follow(primary *node) { n.set(func() { n.goal.Primary = primary.name }) }

func (n *node) require(standbys ...*node) {
	n.exclusively(func() { n.set(func() { n.required = names(standbys) }) })
}

// admit has the standbys follow this primary, and makes them its required ones in the way that the agent does.
func (n *node) admit(standbys ...*node) {
	n.t.Helper()
	for _, s := range standbys {
		s.follow(n)
	}
	n.awaitReplicas(resourcetype.ReplicaNear, standbys...)
	n.require(standbys...)
	n.awaitReplicas(resourcetype.ReplicaInSync, standbys...)
}

func (n *node) awaitReplicas(least resourcetype.ReplicaState, standbys ...*node) {
	n.t.Helper()
	n.await(fmt.Sprintf("%v reach state %d", names(standbys), least), func(s resourcetype.InstanceState) bool {
		return !slices.ContainsFunc(standbys, func(p *node) bool { return s.Replicas[p.name] < least })
	})
}

func (n *node) awaitReason(reason string) resourcetype.InstanceState {
	n.t.Helper()
	return n.await("reason "+reason, func(s resourcetype.InstanceState) bool { return s.Reason == reason })
}

func (n *node) await(what string, ok func(resourcetype.InstanceState) bool) resourcetype.InstanceState {
	n.t.Helper()
	for began := time.Now(); time.Since(began) < patience; time.Sleep(10 * time.Millisecond) {
		n.mu.Lock()
		state := n.state
		n.mu.Unlock()
		if ok(state) {
			n.t.Logf("%s: %s after %s", n.name, what, time.Since(began).Round(time.Millisecond))
			return state
		}
	}
	n.t.Fatalf("%s: timed out waiting for %s", n.name, what)
	return resourcetype.InstanceState{}
}

// crash kills the host's processes and empties its run directory. Unlike a power cut, it keeps unflushed writes.
func (n *node) crash() {
	n.t.Helper()
	n.exclusively(func() {
		n.down.Store(true)
		must(n.t, cgroup.At(n.cgroups).Kill(n.t.Context()))
		kind, inst, goal := n.call()
		must(n.t, kind.StopInstance(n.t.Context(), inst, goal)) // the agent's background jobs die with the host
		must(n.t, os.RemoveAll(filepath.Join(n.dir, "run-postgresql")))
		n.set(func() {
			n.off, n.kind, n.required, n.goal.Promoted, n.goal.Primary = true, postgresql.New(), nil, false, ""
		})
	})
}

func (n *node) boot() {
	n.down.Store(false)
	n.exclusively(func() { n.off = false })
}

func (n *node) restartAgent() { n.exclusively(func() { n.set(func() { n.kind = postgresql.New() }) }) }

func (n *node) freeze() (thaw func()) {
	n.t.Helper()
	cg := cgroup.At(filepath.Join(n.cgroups, "postgresql-1"))
	must(n.t, cg.Freeze())
	n.await("frozen", func(resourcetype.InstanceState) bool { frozen, _ := cg.Frozen(); return frozen })
	return func() { must(n.t, cg.Thaw()) }
}

func (n *node) setParameter(name, value string) {
	n.set(func() {
		n.spec.Parameters = slices.DeleteFunc(slices.Clone(n.spec.Parameters), func(p v1alpha1.NameValue) bool { return p.Name == name })
		if value != "" {
			n.spec.Parameters = append(n.spec.Parameters, v1alpha1.NameValue{Name: name, Value: value})
		}
	})
}

// runAs runs statements in turn on a new connection, and returns the first value of the last.
func (n *node) runAs(ctx context.Context, user, secret string, statements ...string) (value string, err error) {
	config, err := pgx.ParseConfig(fmt.Sprintf("host=127.0.0.1 port=%d dbname=app sslmode=disable user=%s", n.spec.Port, user))
	if err != nil {
		return "", err
	}
	config.Password = secret
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	for _, sql := range statements {
		results, err := conn.PgConn().Exec(ctx, sql).ReadAll()
		if err != nil {
			return "", err
		}
		if rows := results[len(results)-1].Rows; len(rows) > 0 {
			value = string(rows[0][0])
		}
	}
	return value, nil
}

func (n *node) try(statements ...string) (string, error) {
	ctx, cancel := context.WithTimeout(n.t.Context(), patience)
	defer cancel()
	return n.runAs(ctx, "postgres", password, statements...)
}

func (n *node) exec(statements ...string) string {
	n.t.Helper()
	value, err := n.try(statements...)
	must(n.t, err)
	return value
}

func (n *node) insert(value string) {
	n.t.Helper()
	n.exec("INSERT INTO t VALUES ('" + value + "')")
}

// beginInsert returns at once. The channel gets the outcome of the insert.
func (n *node) beginInsert(value string) <-chan error {
	outcome := make(chan error, 1)
	go func() {
		_, err := n.try("INSERT INTO t VALUES ('" + value + "')")
		outcome <- err
	}()
	return outcome
}

const blockedInserts = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query LIKE 'INSERT%'"

// insertBlocked returns once an insert waits for a standby. The channel gets its outcome.
func (n *node) insertBlocked(value string) <-chan error {
	n.t.Helper()
	outcome := n.beginInsert(value)
	n.awaitValue(blockedInserts, "1")
	return outcome
}

func (n *node) awaitValue(sql, want string) {
	n.t.Helper()
	n.await(sql+" = "+want, func(resourcetype.InstanceState) bool {
		time.Sleep(40 * time.Millisecond)
		got, _ := n.try(sql)
		return got == want
	})
}

const rowsQuery = "SELECT string_agg(v, ' ' ORDER BY v) FROM t"

func (n *node) awaitRows(want string) {
	n.t.Helper()
	n.awaitValue(rowsQuery, want)
}

// inode changes when the data directory is replaced by a new copy.
func (n *node) inode() uint64 {
	n.t.Helper()
	var stat syscall.Stat_t
	must(n.t, syscall.Stat(n.spec.DataDirectory, &stat))
	return stat.Ino
}

// copies returns how often the node has begun to rewind or clone.
func (n *node) copies() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return strings.Count(strings.Join(n.log, "\n"), "Synchronizing the data directory")
}
