package genericapplication

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/pidfd"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// recordStatus runs a command and writes its exit status to the file $0. Only a parent can collect an exit status, and the next
// agent is not the parent.
const recordStatus = `"$@"; status=$?; echo $status >"$0"; exit $status`

func statusPath(inst *resourcetype.Instance) string { return outlog.Path(inst) + ".status" }

// withStatusFile goes in front of a OneShot's command.
func withStatusFile(inst *resourcetype.Instance, p *v1alpha1.GenericApplication) []string {
	if p.Mode != v1alpha1.ApplicationOneShot {
		return nil
	}
	_ = os.Remove(statusPath(inst)) // usually there is none
	return []string{"/bin/sh", "-c", recordStatus, statusPath(inst)}
}

// finish waits for a OneShot's end.
func (t *Type) finish(ctx context.Context, inst *resourcetype.Instance, process *pidfd.Process) error {
	inst.Report("waiting for process %d to finish", process.PID)
	if err := process.Wait(ctx); err != nil {
		return err
	}
	status, known := t.exits.take(ctx, process.PID)
	if !known {
		return recordedResult(inst, process.PID)
	}
	if !status.Exited() {
		return fmt.Errorf("process %d %s", process.PID, describe(status, known))
	}
	return shellResult(process.PID, status.ExitStatus())
}

// shellResult translates the exit status of recordStatus.
func shellResult(pid, status int) error {
	var exit *proc.ExitError
	switch {
	case !errors.As(proc.ShellExit(status), &exit):
		return nil
	case exit.Signal != 0:
		return fmt.Errorf("process %d was killed by %s", pid, unix.SignalName(exit.Signal))
	}
	return fmt.Errorf("process %d exited with status %d", pid, status)
}

// recordedResult returns nil if a OneShot that the previous agent started has exited with 0.
func recordedResult(inst *resourcetype.Instance, pid int) error {
	raw, _ := os.ReadFile(statusPath(inst)) // a missing file has no status
	status, err := strconv.Atoi(strings.TrimSpace(string(raw)))
	if err != nil {
		return fmt.Errorf("process %d ended without an exit status", pid)
	}
	return shellResult(pid, status)
}
