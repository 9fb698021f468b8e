package genericapplication

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/pidfd"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/probing"
)

// start starts the process inside its cgroup, with its own session and its output in a file or the journal.
func (t *Type) start(inst *resourcetype.Instance, p *v1alpha1.GenericApplication, cg *cgroup.Cgroup) (*pidfd.Process, error) {
	who, err := accountOf(p.User)
	if err != nil {
		return nil, err
	}
	env, err := environment(inst, p, who)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(journalRuns(p), programIsThere(p), keepVariables(inst)); err != nil {
		return nil, err
	}
	if err := cg.Create(); err != nil {
		return nil, err
	}
	doors, err := limit(inst, p, cg)
	if err != nil {
		return nil, fmt.Errorf("genericApplication.limits: %w", err)
	}
	out, err := openLog(inst, who)
	if err != nil {
		return nil, err
	}
	defer func() { _ = out.Close() }()
	argv := slices.Concat(withStatusFile(inst, p), toJournal(inst, p), underLimits(doors), withOpenFiles(p), newVirtualServer(inst, p, who),
		who.become(), p.Command)
	if err := inst.MayStart(); err != nil {
		return nil, fmt.Errorf("not starting %s: %w", p.Command[0], err)
	}
	child, err := proc.Start(proc.Command{
		Path: argv[0], Args: argv[1:], Env: env, CleanEnv: true, Dir: p.WorkingDir, Stdout: out, Stderr: out, Cgroup: birthplace(p, cg),
	})
	if err != nil {
		return nil, fmt.Errorf("starting %s: %w%s", p.Command[0], err, missing(err, cmp.Or(p.WorkingDir, "/")))
	}
	// Before the child can be reaped, while its id is still its own.
	process, err := pidfd.Open(child.Pid)
	t.exits.watch(child)
	if err != nil {
		return nil, fmt.Errorf("watching the process: %w", err)
	}
	return process, nil
}

// programIsThere is asked before the start: the programs that prepare the process, and become it one after the other, do not say what to do.
func programIsThere(p *v1alpha1.GenericApplication) error {
	if _, err := os.Stat(p.Command[0]); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("starting %s: %w%s", p.Command[0], errors.Unwrap(err), missing(err, cmp.Or(p.WorkingDir, "/")))
	}
	return nil
}

// virtualServer makes a process see the network name as its host's, and a /tmp and /run of its own. It is run by the shell inside
// new mount and UTS namespaces, and becomes the command: $0 is the network name, $1 the user whose /run it is. $2 is the directory
// of a cluster-aware application's socket, or empty. It is opened before /run is covered, and mounted at the same path afterwards.
const virtualServer = `exec 9<"${2:-/}" && mount -t tmpfs -o mode=1777 tmpfs /tmp && mount -t tmpfs -o "mode=0755,uid=$1" tmpfs /run && ` +
	`{ [ -z "$2" ] || { (umask 022 && mkdir -p "$2") && mount --no-canonicalize --bind /proc/self/fd/9 "$2"; }; } && ` +
	`printf %s "$0" > /proc/sys/kernel/hostname && shift 2 && exec "$@" 9<&-`

// newVirtualServer goes in front of a command that is to run in one.
func newVirtualServer(inst *resourcetype.Instance, p *v1alpha1.GenericApplication, who account) []string {
	if !p.UseNetworkName || inst.NetworkName == "" {
		return nil
	}
	socketDir, _ := filepath.Split(inst.SocketPath())
	return []string{
		"/usr/bin/unshare", "--mount", "--uts", "--propagation", "slave", "--", "/bin/sh", "-c", virtualServer, inst.NetworkName, strconv.Itoa(who.uid),
		socketDir,
	}
}

// enter runs a command in the directory that is $0, as it is seen from inside.
const enter = `cd "$0" && exec "$@"`

// inVirtualServer is a command that runs where the main process is: it sees the same host name, /tmp and /run.
func inVirtualServer(inst *resourcetype.Instance, p *v1alpha1.GenericApplication, r *record, argv []string) ([]string, error) {
	if !p.UseNetworkName || inst.NetworkName == "" {
		return argv, nil
	}
	if started, err := pidfd.StartTime(r.PID); r.PID == 0 || err != nil || started != r.StartTime {
		return nil, errors.New("cannot enter the namespaces of the main process, because it is not running")
	}
	dir := p.WorkingDir
	if dir == "" {
		dir = "/"
	}
	return append([]string{
		"/usr/bin/nsenter", "--target", strconv.Itoa(r.PID), "--mount", "--uts", "--", "/bin/sh", "-c", enter, dir,
	}, argv...), nil
}

// environment is what the process sees of its user and the cluster, then what the spec adds. Nothing is inherited from the agent.
func environment(inst *resourcetype.Instance, p *v1alpha1.GenericApplication, who account) ([]string, error) {
	env, err := inst.EnvironmentWith(p.Env)
	return slices.Concat([]string{probing.Path}, who.env, env), err
}

// interface guards.
var (
	_ resourcetype.Type      = (*Type)(nil)
	_ resourcetype.AllSeeing = (*Type)(nil)
	_ resourcetype.Checker   = (*Type)(nil)
)
