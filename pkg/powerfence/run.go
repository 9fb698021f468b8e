package powerfence

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/quorate/quorate/internal/proc"
)

// Dirs are where fence agents are looked for.
var Dirs = []string{"/usr/sbin", "/usr/local/sbin", "/opt/quorate/fence"}

// output is how a run of an agent ended.
type output struct {
	// code is its exit code; -1 when it was killed.
	code           int
	stdout, stderr string
}

// runner runs an agent; the error says that it could not be run, or was killed at the end of ctx.
type runner func(ctx context.Context, path string, input []byte) (output, error)

// find returns the path of a driver: a program in one of the directories that only root can change.
func find(dirs []string, driver string) (string, error) {
	if err := ValidDriver(driver); err != nil {
		return "", err
	}
	for _, dir := range dirs {
		path, err := filepath.EvalSymlinks(filepath.Join(dir, driver))
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return "", fmt.Errorf("driver %s: %w", driver, err)
		}
		info, err := os.Stat(path)
		if err != nil {
			return "", fmt.Errorf("driver %s: %w", driver, err)
		}
		owner, ok := info.Sys().(*syscall.Stat_t)
		switch mode := info.Mode(); {
		case !mode.IsRegular() || mode.Perm()&0o111 == 0:
			return "", fmt.Errorf("driver %s: %s is not an executable file", driver, path)
		case !ok || owner.Uid != 0 || mode.Perm()&0o022 != 0:
			return "", fmt.Errorf("driver %s: refusing to run %s, because users other than root can modify it", driver, path)
		}
		return filepath.Join(dir, driver), nil // its own name may tell it which of several agents it is
	}
	return "", fmt.Errorf("driver %s is not installed on this host: not found in %s (Debian: package fence-agents)", driver, strings.Join(dirs, ", "))
}

// execute is the real runner. The agent gets a process group of its own, all of which is killed when ctx ends.
func execute(ctx context.Context, path string, input []byte) (output, error) {
	var stdout, stderr proc.Buffer
	err := proc.Run(ctx, proc.Command{
		Path: path, Stdin: input, Stdout: &stdout, Stderr: &stderr, SurvivesCaller: true, // a power cycle must not stop halfway
		CleanEnv: true, Env: []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", "HOME=/"},
	})
	code, exited := proc.ExitCode(err)
	out := output{code: code, stdout: stdout.String(), stderr: stderr.String()}
	switch {
	case ctx.Err() != nil:
		return out, fmt.Errorf("killed: %w", context.Cause(ctx))
	case !exited:
		return out, fmt.Errorf("running %s: %w", path, err)
	}
	return out, nil
}
