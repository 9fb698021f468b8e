package receiver

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/proc"
)

// checkProgram refuses a program through which another user could run code as root.
func checkProgram(program string) error {
	target, err := filepath.EvalSymlinks(program)
	if err != nil {
		return fmt.Errorf("the program must be installed on every host: %w", err)
	}
	for _, path := range []string{filepath.Clean(program), target} {
		for ; path != filepath.Dir(path); path = filepath.Dir(path) {
			var link, file unix.Stat_t
			if err := cmp.Or(unix.Lstat(path, &link), unix.Stat(path, &file)); err != nil {
				return fmt.Errorf("checking %s: %w", path, err)
			}
			sticky := file.Mode&unix.S_IFMT == unix.S_IFDIR && file.Mode&unix.S_ISVTX != 0
			if link.Uid != 0 || file.Uid != 0 || file.Mode&0o022 != 0 && !sticky {
				return fmt.Errorf("refusing to run %s, because users other than root can change %s", program, path)
			}
		}
	}
	if _, err := exec.LookPath(target); err != nil {
		return fmt.Errorf("%s is not an executable file", program)
	}
	return nil
}

func (t *Target) run(ctx context.Context, m *Message) error {
	input, err := json.Marshal(t.payload(m))
	if err != nil {
		return err
	}
	// The output is discarded: the program may print its own credentials, and errors are published.
	command := proc.Command{
		Path: t.Program.Path, Stdin: input, CleanEnv: true,
		Env: []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LANG=C.UTF-8"},
	}
	for _, argument := range t.Program.Args {
		command.Args = append(command.Args, m.expand(argument, strings.Clone))
	}
	for _, variable := range t.Program.Env {
		command.Env = append(command.Env, variable.Name+"="+m.expand(variable.Value, strings.Clone))
	}
	err = proc.Run(ctx, command)
	if code, exited := proc.ExitCode(err); exited && code != 0 {
		return fmt.Errorf("%s exited with code %d", t.Program.Path, code)
	}
	return err
}
