package peers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"

	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/probe"
)

// reserveCore keeps this process and its later children off the last core. It returns the number of that core.
// All hosts of a lab share the machine, so the client would otherwise also measure its own wait for a core.
func reserveCore(ctx context.Context) (string, error) {
	last := runtime.NumCPU() - 1
	if last == 0 {
		return "", errors.New("flag --idle-core: this machine has only one core")
	}

	others := fmt.Sprint("0-", last-1)
	out, err := exec.CommandContext(ctx, "taskset", "--all-tasks", "--pid", "--cpu-list", others, strconv.Itoa(os.Getpid())).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("flag --idle-core: taskset: %w: %s", err, out)
	}
	return strconv.Itoa(last), nil
}

// onIdleCore returns the command that runs a program on the reserved core, if there is one.
func (c *cluster) onIdleCore() string {
	if c.idleCore == "" {
		return ""
	}
	return "taskset --cpu-list " + c.idleCore
}

func (c *cluster) moveClientToIdleCore(ctx context.Context) error {
	if c.idleCore == "" {
		return nil
	}

	script := `taskset --all-tasks --pid --cpu-list "$1" "$(pgrep -f "^quorate-lab $2 ")"`
	_, err := c.lab.Exec(ctx, lab.Client, "sh", "-ec", script, "sh", c.idleCore, probe.Command)
	return err
}
