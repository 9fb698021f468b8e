//go:build linux

package ocf

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/cgroup"
)

// stateDir is where agents keep their own notes (HA_RSCTMP). The package's tmpfiles.d makes it at boot, if systemd runs.
const stateDir = "/run/resource-agents"

// SearchPath is the PATH of an action.
const SearchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// metadataTimeout bounds the action meta-data: an agent that does not answer is of no use.
const metadataTimeout = 10 * time.Second

// Call is one action of an agent.
type Call struct {
	Agent  Agent
	Action string
	// Instance is the resource's name as the agent sees it.
	Instance   string
	Parameters map[string]string
	// Secrets are further parameters. Errors never show their values, but Output may hold them.
	Secrets map[string]string
	// Timeout is told to the agent (OCF_RESKEY_CRM_meta_timeout); it does not end the call, the context does. 0 tells nothing.
	Timeout time.Duration
	// Interval is how often a monitor is repeated. 0 makes it a probe, in which many agents look less closely (ocf_is_probe).
	Interval time.Duration
	// Env is added to what the agent sees.
	Env []string
	// Cgroup is the open directory of the control group for the action and all that it starts; nil for the caller's.
	Cgroup *os.File
	// Output gets what the agent and all that it starts print. It is a file, so that a daemon may keep it.
	Output *os.File
	// LogPath is where errors say that the output is; empty for the name of Output.
	LogPath string
	// EndWithCaller makes the kernel kill the action if this process dies. What the action has started goes on.
	EndWithCaller bool
}

// Run carries an action out and waits for its end. A code that says that it did not succeed is a *Error; so is, for monitor, that it is not
// running. At the end of ctx the action's processes are killed; what they had started into sessions of their own is the caller's to end.
func (c *Call) Run(ctx context.Context) error {
	if err := makeStateDir(); err != nil {
		return err
	}
	from := size(c.Output)
	return c.outcome(ctx, proc.Run(ctx, c.command()), from)
}

// RunJob is Run for an action that outlives this process, in the job's cgroup. If the job has been started, RunJob waits for that
// action. adjust, if not nil, may change the command.
func (c *Call) RunJob(ctx context.Context, job proc.Job, adjust func(*proc.Command)) error {
	if err := makeStateDir(); err != nil {
		return err
	}
	from := size(c.Output)
	if job.Started() {
		from = min(from, job.OutputOffset())
	}
	cmd := c.command()
	cmd.SurvivesCaller = false // no later process could find an action that the job fails to record
	if adjust != nil {
		adjust(&cmd)
	}
	_, err := job.Run(ctx, cmd)
	return c.outcome(ctx, err, from)
}

func makeStateDir() error {
	if err := os.MkdirAll(stateDir, 0o1755); err != nil {
		return fmt.Errorf("creating the state directory for OCF agents: %w", err)
	}
	return nil
}

// outcome translates the error of an action's process. from is where its output begins.
func (c *Call) outcome(ctx context.Context, err error, from int64) error {
	if errors.Is(err, proc.ErrDetached) {
		return fmt.Errorf("%s %s: %w", c.Agent, c.Action, err)
	}
	if err != nil && ctx.Err() != nil {
		return c.late(ctx, from)
	}
	if exit, ok := errors.AsType[*proc.ExitError](err); ok {
		if exit.Code < 0 {
			return fmt.Errorf("%s %s was killed by a signal: %w%s", c.Agent, c.Action, exit, after(c.output(from)))
		}
		return &Error{Agent: c.Agent, Action: c.Action, Code: Code(exit.Code), Reason: reasonOf(c.output(from))}
	}
	if err != nil {
		return fmt.Errorf("running %s %s: %w", c.Agent, c.Action, err)
	}
	return nil
}

// late says that the action was ended, and what to do about it.
func (c *Call) late(ctx context.Context, from int64) error {
	where := ""
	if c.Output != nil {
		where = "; its output is in " + cmp.Or(c.LogPath, c.Output.Name())
	}
	return fmt.Errorf("%s %s timed out: %w: find out what it is waiting for, or raise the resource's pendingTimeout if it needs longer%s%s",
		c.Agent, c.Action, ctx.Err(), where, after(c.output(from)))
}

func (c *Call) command() proc.Command {
	cmd := proc.Command{Path: c.Agent.Path(), Args: []string{c.Action}, Env: c.environment(), CleanEnv: true, SurvivesCaller: !c.EndWithCaller}
	if c.Cgroup != nil {
		cmd.Cgroup = cgroup.At(fmt.Sprint("/proc/self/fd/", c.Cgroup.Fd()))
	}
	if c.Output != nil {
		cmd.Stdout, cmd.Stderr = c.Output, c.Output
	}
	return cmd
}

func after(output []byte) string {
	if reason := reasonOf(output); reason != "" {
		return "; it reported: " + reason
	}
	return ""
}

func size(f *os.File) int64 {
	if f == nil {
		return 0
	}
	info, err := f.Stat()
	if err != nil {
		return 0
	}
	return info.Size()
}

// keptOutput is how much of an action's output is looked at, in bytes, at its beginning and at its end: what goes wrong first may be followed by
// minutes of waiting.
const keptOutput = 4 << 10

// output is what has been printed since the file had the given size, without the middle if it is long.
func (c *Call) output(from int64) []byte {
	if c.Output == nil {
		return nil
	}
	f, err := os.Open(c.Output.Name())
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	end := size(f)
	from = max(from, 0)
	part := func(from, to int64) []byte {
		raw, err := io.ReadAll(io.NewSectionReader(f, from, max(0, to-from)))
		if err != nil {
			return nil
		}
		if len(c.Secrets) > 0 && !startsLine(f, from) {
			_, raw, _ = bytes.Cut(raw, []byte("\n")) // the line may begin with a part of a secret
		}
		return []byte(Conceal(string(raw), c.Secrets))
	}
	if end-from <= 2*keptOutput {
		return part(from, end)
	}
	head, tail := part(from, from+keptOutput), part(end-keptOutput, end)
	return slices.Concat(head, []byte("\n...\n"), tail)
}

// startsLine reports whether a line begins at the offset.
func startsLine(f *os.File, offset int64) bool {
	var before [1]byte
	_, err := f.ReadAt(before[:], offset-1)
	return offset == 0 || err == nil && before[0] == '\n'
}

// environment is what an agent may rely on, and nothing of this process's own.
func (c *Call) environment() []string {
	env := []string{
		"PATH=" + SearchPath, "LC_ALL=C", "HOME=/root", "SHELL=/bin/sh",
		"OCF_ROOT=" + c.Agent.Root, "OCF_RA_VERSION_MAJOR=1", "OCF_RA_VERSION_MINOR=1",
		"OCF_RESOURCE_INSTANCE=" + c.Instance, "OCF_RESOURCE_TYPE=" + c.Agent.Name, "OCF_RESOURCE_PROVIDER=" + c.Agent.Provider,
		"OCF_EXIT_REASON_PREFIX=" + reasonPrefix, "HA_RSCTMP=" + stateDir, "HA_LOGFACILITY=none", "HA_debug=0",
		"__OCF_ACTION=" + c.Action, "OCF_RESKEY_CRM_meta_interval=" + strconv.FormatInt(c.Interval.Milliseconds(), 10), "OCF_RESKEY_crm_feature_set=3.0.1",
	}
	if c.Timeout > 0 {
		env = append(env, "OCF_RESKEY_CRM_meta_timeout="+strconv.FormatInt(c.Timeout.Milliseconds(), 10))
	}
	for _, parameters := range []map[string]string{c.Parameters, c.Secrets} {
		for _, name := range slices.Sorted(maps.Keys(parameters)) {
			if name == checkLevel {
				env = append(env, checkLevel+"="+parameters[name])
				continue
			}
			env = append(env, "OCF_RESKEY_"+name+"="+parameters[name])
		}
	}
	return append(env, c.Env...) // of two entries with one name, the last one counts
}

// Metadata asks the agent for its meta-data. It takes as long as a shell, and at most ten seconds.
func (a Agent) Metadata(ctx context.Context) (*Metadata, error) {
	ctx, cancel := context.WithTimeout(ctx, metadataTimeout)
	defer cancel()
	var out proc.Buffer
	cmd := (&Call{Agent: a, Action: "meta-data", Instance: a.Name, EndWithCaller: true}).command()
	cmd.Stdout = &out
	err := proc.Run(ctx, cmd)
	if err != nil && ctx.Err() != nil {
		return nil, fmt.Errorf("%s timed out printing its meta-data: %w: `%s meta-data` must print it immediately, without blocking", a, ctx.Err(), a.Path())
	}
	if err != nil {
		return nil, fmt.Errorf("%s failed to print its meta-data: %w", a, err)
	}
	m, err := ParseMetadata([]byte(out.String()))
	if err != nil {
		return nil, fmt.Errorf("%s: %w: see what `%s meta-data` prints, and install a version of the agent that follows the OCF standard", a, err, a.Path())
	}
	return m, nil
}
