package tutorial

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// endMark ends what a command has printed, with its exit code. No command of a tutorial prints it.
const endMark = "--- the command has ended with"

// Shell is one interactive session: variables and background jobs stay from line to line.
type Shell struct {
	command *exec.Cmd
	in      io.WriteCloser
	out     *bufio.Reader
}

// NewShell begins a session in a folder; env is added to the present environment. The session ends with its context.
func NewShell(ctx context.Context, dir string, env ...string) (*Shell, error) {
	s := &Shell{command: exec.CommandContext(ctx, "bash", "--noprofile", "--norc")}
	// Until a step selects a lab, kubectl must reach neither the developer's own cluster nor its default address.
	offline := []string{"KUBECONFIG=" + filepath.Join(dir, "hack", "offline.kubeconfig")}
	s.command.Dir, s.command.Env = dir, slices.Concat(os.Environ(), offline, env)
	out, write, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer write.Close()
	s.command.Stdout, s.command.Stderr, s.out = write, write, bufio.NewReader(out)
	if s.in, err = s.command.StdinPipe(); err != nil {
		return nil, err
	}
	return s, s.command.Start()
}

// Run types a line, waits until it has ended, and returns what was printed meanwhile, also by jobs in the background.
func (s *Shell) Run(line string) (output string, code int, err error) {
	// The command must not read the lines that come after it.
	if _, err := fmt.Fprintf(s.in, "{ %s\n} </dev/null\necho \"%s $?\"\n", line, endMark); err != nil {
		return "", 0, err
	}
	var printed strings.Builder
	for {
		text, err := s.out.ReadString('\n')
		if before, rest, found := strings.Cut(text, endMark); found {
			printed.WriteString(before)
			code, err := strconv.Atoi(strings.TrimSpace(rest))
			return printed.String(), code, err
		}
		printed.WriteString(text)
		if err != nil {
			return printed.String(), 0, fmt.Errorf("the session has ended: %w", err)
		}
	}
}

// End ends the session.
func (s *Shell) End() error {
	_ = s.in.Close()
	return s.command.Wait()
}
