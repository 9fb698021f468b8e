// Package standalone implements the commands that create, join, repair and leave a cluster that runs its own API server.
// docs/design/standalone.md describes the design.
package standalone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/server"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/hostrecord"
	"github.com/quorate/quorate/internal/nodename"
	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/internal/progress"
)

// member records this host's place in a cluster.
type member hostrecord.Member

var (
	credentials = pki.Host{Dir: pki.HostDir}
	memberPath  = hostrecord.Path(pki.HostDir)

	// ErrNoCluster means that this host has run neither init nor join.
	ErrNoCluster = errors.New("this host is not in a standalone cluster: run `quorate init` or `quorate join`")
)

func readMember() (member, error) {
	m, err := hostrecord.File.Read(memberPath)
	if errors.Is(err, fs.ErrNotExist) {
		return member{}, ErrNoCluster
	}
	return member(m), err
}

func (m member) write() error {
	if err := durable.MakeDir(pki.HostDir); err != nil {
		return err
	}
	return hostrecord.File.Write(memberPath, hostrecord.Member(m))
}

func (m member) finish() error {
	m.Unfinished = ""
	m.Source = ""
	m.Restored = false
	return m.write()
}

// resumes reports whether the host has begun the same command before, and then takes over that command's progress. It
// fails if the host belongs to a cluster in any other way.
func (m *member) resumes() (bool, error) {
	recorded, err := readMember()
	switch {
	case errors.Is(err, ErrNoCluster):
		return false, checkNoAgent()
	case err != nil:
		return false, err
	}
	if err := m.continueFrom(recorded, agentConfigured()); err != nil {
		return false, err
	}
	return true, nil
}

// continueFrom checks that m is a repetition of the recorded command. Until the host has an agent, the command has used
// nothing of its source, so the operator may still choose another.
func (m *member) continueFrom(recorded member, hasAgent bool) error {
	if recorded.Unfinished == "" {
		return fmt.Errorf("this host is already a member of a cluster, as node %s: see `quorate status`, or remove it with `quorate leave`", recorded.Node)
	}

	ties := []progress.Tie{
		{Subject: "the command", Recorded: recorded.Unfinished, Present: m.Unfinished},
		{Subject: "the node", Recorded: recorded.Node, Present: m.Node},
		{Subject: "the cluster", Recorded: recorded.Cluster, Present: m.Cluster},
		{Subject: "the address", Recorded: recorded.Address.String(), Present: m.Address.String()},
	}
	if hasAgent {
		ties = append(ties, progress.Tie{Subject: "its source", Recorded: recorded.Source, Present: m.Source})
	}
	if err := progress.Check(ties...); err != nil {
		return fmt.Errorf("an earlier `quorate %s` is unfinished: repeat it with the same arguments, "+
			"or run `quorate reset` (%w)", recorded.Unfinished, err)
	}

	m.Restored = recorded.Restored
	return nil
}

// isResetting reports whether an interrupted reset has taken the host out of its cluster. If the agent is still
// configured, the host may have served since, so the record does not excuse it from the checks.
func (m member) isResetting() bool { return m.Unfinished == "reset" && !agentConfigured() }

// Exclusively runs a command that changes the host. It requires root, and refuses to run two at once.
func Exclusively(ctx context.Context, command func() error) error {
	if os.Geteuid() != 0 {
		return errors.New("this command changes the host: run it as root")
	}
	once, cancel := context.WithTimeout(ctx, 0)
	defer cancel()
	unlock, err := durable.Lock(once, "/run/quorate-command.lock")
	if errors.Is(err, context.DeadlineExceeded) {
		return errors.New("another quorate command is changing this host: wait until it has finished")
	} else if err != nil {
		return err
	}
	defer unlock()
	return command()
}

// Serve runs the control plane for its group.
func Serve(ctx context.Context, onDisk bool) error {
	node := os.Getenv("QUORATE_NODE")
	if node == "" {
		return errors.New("only the agent runs this command: use `quorate control-plane start`")
	}
	s := &server.Server{Node: node, OnDisk: onDisk, Output: os.Stderr, Seen: seenPosition, SavedKeys: savedKeys}
	return s.Serve(ctx)
}

func nodeName(flag string) (string, error) {
	if flag != "" {
		return flag, checkName("--node", flag)
	}
	host, err := os.Hostname()
	if err != nil {
		return "", err
	}
	names := nodename.Candidates(host)
	if len(names) == 0 || names[0] == "localhost" {
		return "", fmt.Errorf("the host name %q cannot name a node: change it, or give --node", host)
	}
	return names[0], nil
}

func checkName(flag, name string) error {
	if problems := validation.IsDNS1123Label(name); len(problems) > 0 {
		return fmt.Errorf("%s %q: %s", flag, name, strings.Join(problems, "; "))
	}
	return nil
}

// say prints a line of progress.
func say(out io.Writer, format string, args ...any) { _, _ = fmt.Fprintf(out, format+"\n", args...) }
