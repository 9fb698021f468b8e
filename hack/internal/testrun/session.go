package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"syscall"
)

// sweep reads the id of a session, waits for the end of its input, and kills the processes of that session.
const sweep = `read -r session || exit 0; read -r _; pkill -KILL --session "$session" || [ $? = 1 ]`

// runSession runs a command in a new session, and kills what remains of the session once the command or the runner has
// ended. Killing the command's process group is not enough, because envtest gives each of its servers a new group. Labs
// have sessions of their own, so they still get to remove themselves.
func runSession(ctx context.Context, cmd *exec.Cmd) error {
	// The sweeper must outlast an interrupted run. Its own session protects it from a signal to the runner's process group.
	sweeper := exec.CommandContext(context.WithoutCancel(ctx), "sh", "-c", sweep)
	sweeper.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	lifeline, err := sweeper.StdinPipe()
	if err != nil {
		return err
	}
	if err := sweeper.Start(); err != nil {
		return err
	}

	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err = cmd.Start(); err == nil {
		_, err = fmt.Fprintln(lifeline, cmd.Process.Pid)
		err = errors.Join(err, cmd.Wait())
	}

	return errors.Join(err, lifeline.Close(), sweeper.Wait())
}
