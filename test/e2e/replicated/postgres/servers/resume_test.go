package servers

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql"
)

// earlierAgentVariable makes a test's process play an agent, which the test then kills.
const earlierAgentVariable = "QUORATE_TEST_EARLIER_AGENT"

// earlierAgent is the input of that process.
type earlierAgent struct {
	Instance                          *resourcetype.Instance
	Peers                             []resourcetype.Peer
	Primary, PrepareRestore, StateDir string
	AgentStateDir                     string
	Create                            bool
	// Description is the primary's answer to every request.
	Description []byte
}

// playEarlierAgent returns at once in the test's own process, and never in the agent's.
func playEarlierAgent(t *testing.T) {
	t.Helper()
	input := os.Getenv(earlierAgentVariable)
	if input == "" {
		return
	}
	var agent earlierAgent
	must(t, json.Unmarshal([]byte(input), &agent))
	goal := resourcetype.Goal{
		Peers: agent.Peers, Primary: agent.Primary, PrepareRestore: agent.PrepareRestore, Create: agent.Create, MayRewind: true,
		AgentStateDir: agent.AgentStateDir, StateDir: agent.StateDir, Wake: func() {},
		Call: func(context.Context, string, []byte) ([]byte, error) { return agent.Description, nil },
	}
	kind := postgresql.New()
	if agent.Create {
		t.Fatal("the promotion has ended: ", kind.Promote(t.Context(), agent.Instance, goal))
	}
	for range time.Tick(100 * time.Millisecond) {
		state, err := kind.Reconcile(t.Context(), agent.Instance, goal)
		fmt.Println(state, err)
	}
}

// gate is a shell command that notes each of its runs, and waits until the gate is opened.
func (n *node) gate() string {
	n.t.Helper()
	n.sh("install -d -o postgres " + n.dir + "/gate")
	return fmt.Sprintf("echo run >>%[1]s/gate/runs; until [ -e %[1]s/gate/open ]; do sleep 0.05; done; ", n.dir)
}

// gateProgram makes one of PostgreSQL's programs wait at the gate.
func (n *node) gateProgram(name string) {
	n.t.Helper()
	programs := fmt.Sprintf("/usr/lib/postgresql/%d/bin", n.spec.Version)
	if binDirectory != "" {
		programs = binDirectory
	}
	dir := filepath.Join(n.dir, "bin")
	n.sh(fmt.Sprintf("install -d %s; ln -s %s/* %[1]s; rm %[1]s/%[3]s", dir, programs, name))
	must(n.t, os.WriteFile(filepath.Join(dir, name), fmt.Appendf(nil, "#!/bin/sh\n%s exec %s/%s \"$@\"\n", n.gate(), programs, name), 0o755))
	n.set(func() { n.spec.BinDirectory = dir })
}

// killAgentAtGate runs an agent until a program has reached the gate. change sets that agent's goal, which the next one keeps.
func (n *node) killAgentAtGate(primary *node, change func(*resourcetype.Goal)) {
	n.t.Helper()
	n.exclusively(func() {
		n.set(func() { change(&n.goal) })
		_, inst, goal := n.call()
		agent := earlierAgent{
			Instance: inst, Peers: goal.Peers, StateDir: goal.StateDir, AgentStateDir: goal.AgentStateDir,
			Primary: goal.Primary, PrepareRestore: goal.PrepareRestore, Create: goal.Create,
		}
		if primary != nil {
			var err error
			agent.Description, err = goal.Call(n.t.Context(), primary.name, []byte("checkpoint"))
			must(n.t, err)
		}
		input, err := json.Marshal(agent)
		must(n.t, err)
		process := exec.CommandContext(n.t.Context(), os.Args[0], "-test.run=^"+n.t.Name()+"$")
		process.Env = append(os.Environ(), earlierAgentVariable+"="+string(input))
		must(n.t, process.Start())
		n.awaitShell("test -s " + n.dir + "/gate/runs")
		must(n.t, process.Process.Kill())
		_ = process.Wait() // it reports the signal
		n.set(func() { n.kind = postgresql.New() })
	})
}

func (n *node) openGate() { n.sh("touch " + n.dir + "/gate/open") }

func (n *node) wantOneRun() {
	n.t.Helper()
	if runs := strings.Count(n.sh("cat "+n.dir+"/gate/runs"), "run"); runs != 1 {
		n.t.Errorf("the program was run %d times", runs)
	}
}

func isSyncing(s resourcetype.InstanceState) bool { return s.Role == v1alpha1.RoleSyncing }

func TestNextAgentWaitsForTheCreation(t *testing.T) {
	playEarlierAgent(t)
	a, _, _ := newCluster(t)
	a.gateProgram("initdb")
	a.killAgentAtGate(nil, func(g *resourcetype.Goal) { g.Create = true })
	time.AfterFunc(time.Second, a.openGate)
	a.promote()
	a.exec("CREATE TABLE t (v text)")
	a.wantOneRun()
}

func TestNextAgentWaitsForTheBaseBackup(t *testing.T) {
	playEarlierAgent(t)
	a, b, c := newCluster(t)
	a.set(func() { a.goal.Create = true })
	a.promote()
	a.exec("CREATE TABLE t AS SELECT 'one' v")
	for _, n := range []*node{b, c} {
		n.gateProgram("pg_basebackup")
		n.killAgentAtGate(a, func(g *resourcetype.Goal) { g.Primary = a.name })
	}
	b.await("syncing", isSyncing)
	b.openGate()
	a.admit(b)
	b.awaitRows("one")
	b.wantOneRun()

	// A stop ends the copy of an earlier agent too.
	c.exclusively(func() {
		c.off = true
		_, inst, goal := c.call()
		must(t, postgresql.New().StopInstance(t.Context(), inst, goal))
	})
	c.sh("test ! -e " + c.cgroups + "/postgresql-tools-1")
}

func TestNextAgentWaitsForTheRewind(t *testing.T) {
	playEarlierAgent(t)
	a, b, c := newReplicated(t)
	a.insert("acknowledged")
	each((*node).stopReceiving, b, c)
	outcome := a.insertBlocked("doomed")
	a.crash()
	<-outcome
	b.promote(c)
	b.admit(c)
	inode := a.inode()
	a.gateProgram("pg_rewind")
	a.killAgentAtGate(b, func(g *resourcetype.Goal) { g.Primary = b.name })
	a.boot()
	a.await("syncing", isSyncing)
	a.openGate()
	b.admit(a, c)
	a.awaitRows("acknowledged")
	a.wantOneRun()
	if a.inode() != inode {
		t.Error("the data was cloned instead of rewound")
	}
}

// restoreAcrossRestart expects a restore to be prepared, although the agent is killed while one of its commands waits at the gate.
func restoreAcrossRestart(t *testing.T, commands func(gate string) (base, wal string)) {
	t.Helper()
	playEarlierAgent(t)
	a, _, c := newArchived(t, acceptsDuplicates)
	a.baseBackup()
	a.awaitShell(a.repo("test -f REPO/wal/" + a.insertSegment("1")))
	c.restoreWith(commands(c.gate()))
	c.killAgentAtGate(a, func(g *resourcetype.Goal) { g.PrepareRestore = restore.Request{ID: "first"}.String() })
	c.await("preparing", func(s resourcetype.InstanceState) bool { return s.Restore != nil })
	c.openGate()
	status := c.await("the end of the restore", func(s resourcetype.InstanceState) bool { return s.Restore.Phase != v1alpha1.RestorePreparing }).Restore
	if status.Phase != v1alpha1.RestorePrepared {
		t.Errorf("%+v", status)
	}
	c.wantOneRun()
}

func TestNextAgentWaitsForTheFetchOfABackup(t *testing.T) {
	restoreAcrossRestart(t, func(gate string) (string, string) { return gate + `cp -a REPO/base/. "$PGDATA"`, "cp REPO/wal/%f %p" })
}

func TestNextAgentWaitsForTheReplayOfABackup(t *testing.T) {
	restoreAcrossRestart(t, func(gate string) (string, string) {
		const firstOfServer = "if [ -e postmaster.pid ] && mkdir seen; then "
		return `cp -a REPO/base/. "$PGDATA"`, firstOfServer + gate + "fi; cp REPO/wal/%f %p"
	})
}
