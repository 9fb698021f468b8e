package fileshare

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/pidfd"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

const defaultPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

var errExited = errors.New("has exited")

// holdCommand only keeps its descriptors open.
// The second operand keeps the audit from taking it for a stray copy of an application that only sleeps.
var holdCommand = []string{"/bin/sleep", "infinity", "0"}

// process is a main process of a server. The start time tells it from a later one with the same id.
type process struct {
	Name      string `json:"name"`
	PID       int    `json:"pid"`
	StartTime uint64 `json:"startTime"`
}

func (p process) exited() error { return fmt.Errorf("%s (process %d) %w", p.Name, p.PID, errExited) }

// open returns the process if it still runs.
func (p process) open() (*pidfd.Process, error) {
	handle, err := pidfd.Open(p.PID)
	switch {
	case errors.Is(err, syscall.ESRCH) || errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.EINVAL):
		return nil, p.exited()
	case err != nil:
		return nil, fmt.Errorf("looking for %s: %w", p.Name, err)
	case handle.StartTime != p.StartTime || handle.Ended():
		handle.Close()
		return nil, p.exited()
	}
	return handle, nil
}

// follow calls end when the process has exited or cannot be watched, unless ctx ends first.
func (p process) follow(ctx context.Context, end func(error)) {
	handle, err := p.open()
	if err != nil {
		end(err)
		return
	}
	err = handle.Follow(ctx, func(ended bool) {
		if ended {
			end(p.exited())
		}
	})
	if err != nil {
		handle.Close()
		end(err)
	}
}

// essential returns the processes without which the server has failed.
func (st *state) essential() []process {
	if st.StateHolder == nil {
		return st.Processes
	}
	return append(slices.Clone(st.Processes), *st.StateHolder)
}

// running returns nil if the server has started and none of its main processes has exited.
func (st *state) running() error {
	if !st.Ready {
		return errors.New("the server is not running")
	}
	return st.alive()
}

// alive returns nil if none of the main processes that have been started has exited.
func (st *state) alive() error {
	for _, p := range st.essential() {
		handle, err := p.open()
		if errors.Is(err, errExited) {
			return err
		}
		if err == nil { // any other error says nothing about the server
			handle.Close()
		}
	}
	return nil
}

// spawn starts a process in the server's control group and in a session of its own, so that it outlives the agent.
func (s *share) spawn(argv, env []string, files []*os.File) (process, error) {
	out, err := outlog.Open(s.logPath)
	if err != nil {
		return process{}, err
	}
	defer func() { _ = out.Close() }()
	if err := s.inst.MayStart(); err != nil {
		return process{}, err
	}
	if s.cgroup.FreezeRequested() { // the start would block until the thaw
		return process{}, errors.New("the server is frozen")
	}
	child, err := proc.Start(proc.Command{
		Path: argv[0], Args: argv[1:], Env: append([]string{defaultPath}, env...), CleanEnv: true,
		Stdout: out, Stderr: out, ExtraFiles: files, Cgroup: s.cgroup,
	})
	if err != nil {
		return process{}, fmt.Errorf("starting %s: %w", argv[0], err)
	}
	p := process{Name: filepath.Base(argv[0]), PID: child.Pid}
	p.StartTime, err = pidfd.StartTime(p.PID)
	pidfd.Reap(child, func(*os.ProcessState, error) {})
	return p, err
}
