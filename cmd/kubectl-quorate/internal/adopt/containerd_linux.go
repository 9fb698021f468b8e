package adopt

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moby/sys/mountinfo"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/tick"
)

const (
	// ctrTimeout limits one call of ctr.
	ctrTimeout   = time.Minute
	stopPoll     = 100 * time.Millisecond
	killTimeout  = 30 * time.Second
	statusExited = "STOPPED"
)

// linux reaches containerd through ctr, which comes with it. The client library would enlarge every command.
type linux struct{}

func thisHost() (host, error) {
	if os.Geteuid() != 0 {
		return nil, errors.New("only root can take over a container: use sudo")
	}
	return linux{}, nil
}

func (linux) lock(ctx context.Context) (func(), error) {
	return durable.Lock(ctx, "/run/quorate-adoption.lock")
}

func ctr(ctx context.Context, namespace string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, ctrTimeout)
	defer cancel()
	var out, problems bytes.Buffer
	err := proc.Run(ctx, proc.Command{
		Path: "ctr", Args: args, Env: []string{"CONTAINERD_NAMESPACE=" + namespace}, Stdout: &out, Stderr: &problems,
	})
	if err != nil {
		return "", fmt.Errorf("ctr %s %s: %w: %s", args[0], args[1], err, strings.TrimSpace(problems.String()))
	}
	return out.String(), nil
}

// taskColumns returns the ID, the PID and the status of the container's task, or nil if it has none.
func taskColumns(ctx context.Context, r ref) ([]string, error) {
	table, err := ctr(ctx, r.namespace, "tasks", "ls")
	for _, line := range strings.Split(table, "\n")[1:] {
		if columns := strings.Fields(line); len(columns) == 3 && columns[0] == r.id {
			return columns, nil
		}
	}
	return nil, err
}

func isRunning(ctx context.Context, r ref) (bool, error) {
	task, err := taskColumns(ctx, r)
	return task != nil && task[2] != statusExited, err
}

func (linux) labelled(ctx context.Context, key string) (found []ref, err error) {
	namespaces, err := ctr(ctx, "default", "namespaces", "ls", "--quiet")
	if err != nil {
		return nil, err
	}
	for namespace := range strings.FieldsSeq(namespaces) {
		if managedNamespaces[namespace] != "" {
			continue
		}
		// containerd lists what matches any of the filters.
		ids, err := ctr(ctx, namespace, "containers", "ls", "--quiet", "labels."+strconv.Quote(key), "labels."+strconv.Quote(key+attemptSuffix))
		if err != nil {
			return nil, err
		}
		for id := range strings.FieldsSeq(ids) {
			found = append(found, ref{namespace, id})
		}
	}
	return found, nil
}

func (linux) inspect(ctx context.Context, r ref) (*original, error) {
	info, err := ctr(ctx, r.namespace, "containers", "info", r.id)
	if err != nil {
		return nil, err
	}
	o := &original{ref: r, sources: map[string]source{}, removesItself: hasRemovingClient(r.id)}
	if err := json.Unmarshal([]byte(info), o); err != nil {
		return nil, fmt.Errorf("reading what ctr says about %s: %w", r, err)
	}
	if o.Spec != nil {
		for _, m := range o.Spec.Mounts {
			if isBind(m) {
				o.sources[m.Source] = inspectSource(m.Source)
			}
		}
	}
	if o.hostName, err = os.Hostname(); err != nil {
		return nil, err
	}
	o.running, err = isRunning(ctx, r)
	return o, err
}

// hasRemovingClient looks for a `ctr run --rm`. That process deletes the container, and containerd knows nothing of it.
func hasRemovingClient(id string) bool {
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline") // the pattern is valid
	return slices.ContainsFunc(files, func(file string) bool {
		raw, _ := os.ReadFile(file) // the process may have exited
		args := strings.Split(string(raw), "\x00")
		isRemove := func(arg string) bool { return slices.Contains([]string{"--rm", "-rm", "--rm=true", "-rm=true"}, arg) }
		return slices.ContainsFunc(args, isRemove) && slices.Contains(args, id)
	})
}

func inspectSource(path string) source {
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil {
		return source{unfit: err.Error()}
	}
	info, err := os.Stat(resolved)
	if err != nil {
		return source{unfit: err.Error()}
	}
	if !info.IsDir() && !info.Mode().IsRegular() {
		return source{unfit: resolved + " is neither a directory nor a regular file"}
	}
	mounts, err := mountinfo.GetMounts(mountinfo.PrefixFilter(resolved))
	if err != nil {
		return source{unfit: err.Error()}
	}
	for _, m := range mounts {
		if m.Mountpoint != resolved {
			return source{unfit: "another file system is mounted on " + m.Mountpoint}
		}
	}
	return source{path: resolved, isDir: info.IsDir()}
}

func (linux) setLabel(ctx context.Context, r ref, key, value string) error {
	_, err := ctr(ctx, r.namespace, "containers", "label", r.id, key+"="+value)
	return err
}

func (linux) stop(ctx context.Context, r ref, signal string, timeout time.Duration) error {
	stopped, err := signalAndWait(ctx, r, signal, timeout)
	if err == nil && !stopped {
		stopped, err = signalAndWait(ctx, r, "SIGKILL", killTimeout)
	}
	if err != nil {
		return err
	}
	if !stopped {
		return fmt.Errorf("%s has not exited within %s of SIGKILL", r, killTimeout)
	}
	// Deleting the task unmounts the container's files, and keeps them. ctr exits with the task's own exit code.
	_, failure := ctr(ctx, r.namespace, "tasks", "delete", r.id)
	if task, err := taskColumns(ctx, r); err != nil || task != nil {
		return errors.Join(fmt.Errorf("%s still has a task", r), failure, err)
	}
	return nil
}

func signalAndWait(ctx context.Context, r ref, signal string, timeout time.Duration) (stopped bool, err error) {
	_, failure := ctr(ctx, r.namespace, "tasks", "kill", "--signal", signal, r.id)
	for deadline := time.Now().Add(timeout); ; {
		running, err := isRunning(ctx, r)
		if err != nil || !running {
			return err == nil, err
		}
		if failure != nil || time.Now().After(deadline) {
			return false, failure
		}
		if err := tick.Sleep(ctx, stopPoll); err != nil {
			return false, err
		}
	}
}

func (linux) start(ctx context.Context, r ref) error {
	if running, err := isRunning(ctx, r); err != nil || running {
		return err
	}
	_, _ = ctr(ctx, r.namespace, "tasks", "delete", r.id) // an exited task would block the start
	_, err := ctr(ctx, r.namespace, "tasks", "start", "--detach", "--null-io", r.id)
	return err
}
