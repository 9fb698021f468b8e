package diskhealth

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
)

const (
	// childName is the child's argv[0]. Its only argument is the directory.
	childName = "quorate-probe"
	// replyFormat is the child's answer to each byte on its standard input: the state and the error message.
	replyFormat = "%d %q\n"
	// childGC keeps the child's heap under 1 MiB. Importing runtime/debug instead would delay ServeIfChild, and with it the agent's
	// rise in priority, until many more packages are initialised.
	childGC = "GOGC=10"
)

// dispatches is true in a program that has called ServeIfChild.
var dispatches bool

// ServeIfChild answers the parent and exits, if this process is the probing child. A program calls it as early as it can, so that the
// child does not pay for initialising the program's other packages.
func ServeIfChild() {
	if len(os.Args) == 2 && os.Args[0] == childName {
		serve(os.Args[1])
		os.Exit(0)
	}
	dispatches = true
}

// serve answers requests until the parent exits.
func serve(dir string) {
	_ = os.WriteFile("/proc/self/comm", []byte(childName), 0)
	for request := make([]byte, 1); ; {
		if _, err := os.Stdin.Read(request); err != nil {
			return
		}
		state, err := probe(dir)
		message := ""
		if err != nil {
			message = err.Error()
		}
		if _, err := fmt.Fprintf(os.Stdout, replyFormat, state, message); err != nil {
			return
		}
	}
}

// NewInChild returns a monitor that probes in a child process, which lives until ctx ends. A process cannot exit, even on SIGKILL,
// while one of its threads waits for a disk, and it keeps its locks and sockets meanwhile. The child holds only two pipes.
// A program that has not called ServeIfChild, such as a test with an agent in it, probes in its own process.
func NewInChild(ctx context.Context, dir string) *Monitor {
	if !dispatches {
		return New(dir)
	}
	c := &child{dir: dir}
	return &Monitor{probe: func() (State, error) { return c.probe(ctx) }}
}

// child is the parent's handle of the probing process.
type child struct {
	dir string
	// cmd is nil while no process runs.
	cmd      *exec.Cmd
	requests io.Writer
	replies  *bufio.Reader
}

// probe replaces a child that has died. If no child can run, it probes in this process rather than blame the disk.
func (c *child) probe(ctx context.Context) (State, error) {
	for range 2 {
		switch state, message, err := c.ask(ctx); {
		case err != nil:
			c.stop()
		case message != "":
			return state, errors.New(message)
		default:
			return state, nil
		}
	}
	if ctx.Err() != nil {
		return Healthy, nil //nolint:nilerr // the agent is exiting, which is no fault of the disk
	}
	return probe(c.dir)
}

func (c *child) ask(ctx context.Context) (state State, message string, err error) {
	if c.cmd == nil {
		if err := c.start(ctx); err != nil {
			return state, "", err
		}
	}
	if _, err = c.requests.Write([]byte{0}); err == nil {
		_, err = fmt.Fscanf(c.replies, replyFormat, &state, &message)
	}
	return state, message, err
}

func (c *child) start(ctx context.Context) error {
	// This path also works for a program that was replaced on disk, or that runs from memory.
	cmd := exec.CommandContext(ctx, "/proc/self/exe", c.dir)
	cmd.Args[0], cmd.Env, cmd.SysProcAttr = childName, []string{"GOMAXPROCS=1", childGC}, &syscall.SysProcAttr{Setsid: true}
	requests, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	replies, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	c.cmd, c.requests, c.replies = cmd, requests, bufio.NewReader(replies)
	return nil
}

func (c *child) stop() {
	if c.cmd != nil {
		_, _ = c.cmd.Process.Kill(), c.cmd.Wait()
		c.cmd = nil
	}
}
