package standalone

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/localapi"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	agentDefaults = "/etc/default/quorate-agent"
	agentStateDir = typespec.AgentStateDir
	agentRunDir   = hostview.RunDir
	agentUnit     = "quorate-agent.service"
	saveTimer     = "quorate-save.timer"
	changesUnit   = "quorate-save-changes.service"
)

var namesCluster = regexp.MustCompile(`(^|[\r\n])[ \t]*QUORATE_CLUSTER[ \t]*=[ \t]*["']?\w`)

// agentConfigured is also true if that is unknown.
func agentConfigured() bool {
	defaults, err := os.ReadFile(agentDefaults)
	return namesCluster.Match(defaults) || err != nil && !errors.Is(err, fs.ErrNotExist)
}

// checkNoAgent refuses a host whose agent was set up by other means.
func checkNoAgent() error {
	if agentConfigured() {
		return fmt.Errorf("this host is already a member of the cluster in %s: evict it there, then run `quorate reset`", agentDefaults)
	}
	if _, err := os.Stat(filepath.Join(agentStateDir, "membership.json")); err == nil {
		return fmt.Errorf("%s has the state of another cluster: evict the host there, then run `quorate reset`", agentStateDir)
	}
	return nil
}

// withIdentity sets the cluster and node in the agent's defaults, or clears them, and keeps all other lines.
func withIdentity(defaults, cluster, node string) string {
	identity := "QUORATE_CLUSTER=" + cluster + "\n"
	if node != "" {
		identity += "QUORATE_NODE=" + node + "\n"
	}
	defaults = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(defaults) // systemd ends a line at either character
	var out strings.Builder
	for line := range strings.Lines(defaults) {
		switch name, _, _ := strings.Cut(line, "="); strings.TrimSpace(name) {
		case "QUORATE_CLUSTER":
			out.WriteString(identity)
			identity = ""
		case "QUORATE_NODE":
		default:
			out.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	return out.String() + identity
}

func configureAgent(cluster, node string) error {
	defaults, err := os.ReadFile(agentDefaults)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return durable.Replace(agentDefaults, []byte(withIdentity(string(defaults), cluster, node)), 0o644)
}

func startAgent(ctx context.Context, cluster, node string) error {
	if err := configureAgent(cluster, node); err != nil {
		return err
	}
	if err := run(ctx, "systemctl", "enable", "--now", agentUnit, saveTimer); err != nil {
		return err
	}
	return run(ctx, "sync", "--file-system", "/etc/systemd/system")
}

func run(ctx context.Context, program string, args ...string) error {
	_, err := proc.Output(ctx, proc.Command{Path: program, Args: args})
	return err
}

var errNoControlPlane = errors.New("this host's copy of the cluster lacks the control plane: use another host")

// hostCopy returns the agent's copy of the cluster's objects. It has the control plane's server and address.
func hostCopy(ctx context.Context) (*backup.File, error) {
	file, err := readHostCopy(ctx)
	if err == nil && !hasControlPlane(file) {
		return nil, errNoControlPlane
	}
	return file, err
}

func readHostCopy(ctx context.Context) (*backup.File, error) {
	var text, complaint bytes.Buffer
	if err := proc.Run(ctx, proc.Command{Path: "quorate-agent", Args: []string{"backup"}, Stdout: &text, Stderr: &complaint}); err != nil {
		return nil, fmt.Errorf("reading this host's copy of the cluster: %w: %s", err, proc.Summary(complaint.String()))
	}
	return backup.Read(&text)
}

func hasControlPlane(file *backup.File) bool {
	return resourceOf(file, objects.ServerResource) != nil && resourceOf(file, objects.AddressResource) != nil
}

func resourceOf(file *backup.File, name string) *v1alpha1.Resource {
	for _, r := range file.Resources {
		if r.Name == name && snapshot.IsControlPlane(r) {
			return r
		}
	}
	return nil
}

// quorateMembers returns the members of the agent's view, or an error if it has no quorum.
func quorateMembers(ctx context.Context) ([]string, error) {
	// These are fields of nodeagent.QuorumStatus. Importing it would link the whole agent.
	var status struct {
		Members    []string
		KeepingFor string
	}
	if err := (&localapi.Client{RunDir: agentRunDir}).Call(ctx, "quorum/status", struct{}{}, &status); err != nil {
		return nil, err
	}
	if status.KeepingFor == "" {
		return nil, errors.New("this host has no quorum: start more hosts, or power the others off and run `quorate quorum force --gone NODES`")
	}
	for i, member := range status.Members {
		status.Members[i], _, _ = strings.Cut(member, " ") // its id and generation follow
	}
	return status.Members, nil
}
