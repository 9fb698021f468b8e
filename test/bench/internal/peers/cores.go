package peers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
)

// reserveCore keeps this process and its later children off the last core. It returns the command that runs a program
// there. All hosts of a lab share the machine, so the client would otherwise also measure its own wait for a core.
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
	return fmt.Sprint("taskset --cpu-list ", last), nil
}
