package genericapplication

import (
	"context"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/pidfd"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// startHook starts a command that outlives the agent, and writes to the application's output.
func startHook(inst *resourcetype.Instance, p *v1alpha1.GenericApplication, argv []string) (*pidfd.Process, error) {
	command, err := sideCommand(inst, p, slices.Concat(toJournal(inst, p), argv))
	if err != nil {
		return nil, err
	}
	out, err := outlog.Open(outlog.Path(inst))
	if err != nil {
		return nil, err
	}
	defer func() { _ = out.Close() }()
	command.Stdout, command.Stderr = out, out
	child, err := proc.Start(command)
	if err != nil {
		return nil, err
	}
	process, err := pidfd.Open(child.Pid) // before the child can be reaped
	pidfd.Reap(child, func(state *os.ProcessState, err error) {
		if err == nil && !state.Success() {
			inst.Log.Info("A hook has failed; continuing", "command", argv[0], "result", state.String())
		}
	})
	return process, err
}

// postStart fails only if this host may no longer start anything.
func postStart(inst *resourcetype.Instance, p *v1alpha1.GenericApplication) error {
	if len(p.PostStart) == 0 {
		return nil
	}
	if err := inst.MayStart(); err != nil {
		return err
	}
	if hook, err := startHook(inst, p, p.PostStart); err != nil {
		outlog.Append(inst, "postStart", err.Error())
	} else {
		hook.Close()
	}
	return nil
}

// preStop runs the hook, or waits for the one that the previous agent has started. It fails only if the agent exits.
func preStop(ctx context.Context, inst *resourcetype.Instance, p *v1alpha1.GenericApplication, r *record) error {
	if len(p.PreStop) == 0 || r.PID == 0 || r.SignalledAt != 0 {
		return nil
	}
	if r.PreStopPID == 0 {
		hook, err := startHook(inst, p, p.PreStop)
		if err != nil {
			outlog.Append(inst, "preStop", err.Error())
			return nil
		}
		r.PreStopPID, r.PreStopStartTime = hook.PID, hook.StartTime
		hook.Close()
		_ = inst.Save(*r) // without the record, the next agent repeats the hook
	}
	if hook, err := openProcess(nil, record{PID: r.PreStopPID, StartTime: r.PreStopStartTime}); err == nil {
		defer hook.Close()
		inst.Report("waiting for preStop")
		limited, cancel, _ := inst.Grace(ctx, p.Stop, unix.SIGTERM)
		defer cancel()
		_ = hook.Wait(limited) // a hook that takes longer is killed with the cgroup
	}
	if proc.Detached(ctx) {
		return context.Cause(ctx)
	}
	return nil
}
