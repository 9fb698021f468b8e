// Command lint measures the time and memory that kubectl-quorate needs to read the manifests of large clusters, and to refuse input
// over the limits. `make bench-lint` runs it.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"
)

const cluster = `apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: site}
spec:
  networks: [{name: lan, role: InternalAndClient, cidrs: [10.0.0.0/8]}]
  heartbeat: {keySecretRef: {namespace: quorate-system, name: site-key}}
  allowedResourceTypes: [{name: all, namespaces: [default], types: [IPAddress]}]
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: site}
spec: {clusterName: site, mode: NodeMajority}
`

const node = `---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: n%d}
spec: {clusterName: site, addresses: [{network: lan, address: 10.0.0.%[1]d}]}
`

const group = `---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata:
  name: web-%d
spec:
  clusterName: site
  preferredOwners: [n2, n1]
  failback: {policy: Immediate}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata:
  name: ip-%[1]d
spec:
  groupName: web-%[1]d
  type: IPAddress
  restart: {period: 10m, threshold: 2}
  ipAddress: {network: lan, address: 10.1.%d.%d/8}
`

// form is one row of the first table. edits are pairs of old and new text.
type form struct {
	name, command string
	exitCode      int
	edits         []string
}

var forms = []form{
	{"lint, LF", "lint", 0, nil},
	{"lint, CRLF", "lint", 0, []string{"\n", "\r\n"}},
	{"lint, every groupName wrong", "lint", 1, []string{"groupName: web", "groupName: wbe"}},
	{"lint, every object wrong", "lint", 1, []string{"preferredOwners", "preferedOwners", "period: 10m", "period: 1d"}},
	{"simulate", "simulate -f", 0, nil},
	{"explain", "explain rg/web-1 -f", 0, nil},
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func run() error {
	dir, err := os.MkdirTemp("", "quorate-bench-lint")
	if err != nil {
		return err
	}
	b := &bench{file: filepath.Join(dir, "input.yaml"), out: tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)}
	return errors.Join(b.growth(), b.refusals(), b.out.Flush(), os.RemoveAll(dir))
}

type bench struct {
	file string
	out  *tabwriter.Writer
}

func (b *bench) printf(format string, args ...any) {
	_, _ = fmt.Fprintf(b.out, format, args...) // Flush reports a failure
}

func manifests(groups int, edits []string) []byte {
	var text strings.Builder
	text.WriteString(cluster)
	for i := range 3 {
		fmt.Fprintf(&text, node, i+1)
	}
	for i := range groups {
		fmt.Fprintf(&text, group, i, i/250, i%250+1)
	}
	return []byte(strings.NewReplacer(edits...).Replace(text.String()))
}

func (b *bench) growth() error {
	b.printf("Budget: 5 s for 10,000 groups\t1,000 groups\t10,000 groups\tratio to 1,000\tratio to LF\n")
	var plain usage
	for i, f := range forms {
		var used [2]usage
		for j, groups := range []int{1000, 10_000} {
			err := os.WriteFile(b.file, manifests(groups, f.edits), 0o600)
			if err == nil {
				used[j], err = measure(call{args: append(strings.Fields(f.command), b.file), exitCode: f.exitCode})
			}
			if err != nil {
				return fmt.Errorf("%s: %w", f.name, err)
			}
		}
		if i == 0 {
			plain = used[1]
		}
		b.printf("%s\t%s\t%s\t%s\t%s\n", f.name, used[0], used[1], used[1].ratio(used[0]), used[1].ratio(plain))
	}
	return nil
}

func (b *bench) refusals() error {
	zeros, err := os.Open("/dev/zero")
	if err != nil {
		return err
	}
	defer zeros.Close()
	lint := []string{"lint", b.file}
	b.printf("\nBudget: 1 s and 200 MB\t\n")
	for _, r := range []struct {
		name    string
		content []byte
		// size extends the file with a hole.
		size int64
		call call
	}{
		{"a file of 4 GiB", nil, 4 << 30, call{args: lint, exitCode: 2, says: "limit"}},
		{"endless standard input", nil, 0, call{args: []string{"lint", "-"}, stdin: zeros, exitCode: 2, says: "limit"}},
		{"an endless device", nil, 0, call{args: []string{"lint", "/dev/zero"}, exitCode: 2, says: "limit"}},
		{
			"aliases that expand to 2 GB", []byte("a: &a " + strings.Repeat("x", 200_000) + "\nb: [" + strings.Repeat("*a,", 10_000) + "]\n"), 0,
			call{args: lint, exitCode: 1, says: "limit"},
		},
		{"10 million nested lists", bytes.Repeat([]byte("["), 10_000_000), 0, call{args: lint, exitCode: 1, says: "limit"}},
	} {
		if err := errors.Join(os.WriteFile(b.file, r.content, 0o600), os.Truncate(b.file, r.size+int64(len(r.content)))); err != nil {
			return err
		}
		used, err := measure(r.call)
		if err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
		b.printf("%s\t%s\n", r.name, used)
	}
	return nil
}

// call is one run of kubectl-quorate, with its expected result.
type call struct {
	args     []string
	stdin    io.Reader
	exitCode int
	says     string
}

type usage struct {
	wall, cpu time.Duration
	megabytes int64
}

func (u usage) String() string {
	return fmt.Sprintf("%.2f s, CPU %.2f s, %d MB", u.wall.Seconds(), u.cpu.Seconds(), u.megabytes)
}

func (u usage) ratio(to usage) string {
	return fmt.Sprintf("%.1f, CPU %.1f", u.wall.Seconds()/to.wall.Seconds(), u.cpu.Seconds()/to.cpu.Seconds())
}

func measure(c call) (usage, error) {
	cmd := exec.CommandContext(context.Background(), filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate"), c.args...)
	cmd.Stdin = c.stdin
	began := time.Now()
	out, err := cmd.CombinedOutput()
	state := cmd.ProcessState
	if state == nil {
		return usage{}, fmt.Errorf("%w; run make bench-lint", err)
	}
	if state.ExitCode() != c.exitCode || !bytes.Contains(out, []byte(c.says)) {
		return usage{}, fmt.Errorf("exit code %d, want %d and %q: %.500s", state.ExitCode(), c.exitCode, c.says, out)
	}
	used := usage{wall: time.Since(began), cpu: state.UserTime() + state.SystemTime()}
	if resources, ok := state.SysUsage().(*syscall.Rusage); ok {
		used.megabytes = resources.Maxrss * 1024 / 1e6
	}
	return used, nil
}
