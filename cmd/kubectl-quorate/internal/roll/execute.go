package roll

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// sshFailure is the exit status of ssh when it has no connection.
	sshFailure = 255
	// killDelay is the time from SIGTERM to SIGKILL for an interrupted command.
	killDelay = 10 * time.Second
)

var (
	errDisconnected = errors.New("exit status 255, which ssh returns without a connection")
	// plainWord matches values that neither a shell nor an option parser interprets.
	plainWord = regexp.MustCompile(`^[A-Za-z0-9:][A-Za-z0-9:._-]*$`)
)

// hostCommand is the operator's command, with placeholders.
type hostCommand struct {
	words          []string
	stdin          io.Reader
	stdout, stderr io.Writer
}

// expand returns the arguments and the additional environment for a node.
func (h *hostCommand) expand(o *snapshot.Objects, n *v1alpha1.Node) (args, env []string, err error) {
	args = slices.Clone(h.words)
	for name, value := range map[string]string{"node": n.Name, "host": n.HostNameOrDefault(), "address": addressOf(o, n)} {
		if !plainWord.MatchString(value) {
			return nil, nil, fmt.Errorf("the %s of Node %s is %q, which is not safe in a command: correct the Node", name, n.Name, value)
		}
		env = append(env, "QUORATE_"+strings.ToUpper(name)+"="+value)
		for i := range args {
			args[i] = strings.ReplaceAll(args[i], "{"+name+"}", value)
		}
	}
	return args, env, nil
}

// addressOf returns the node's first address outside the heartbeat-only networks, or else its first address.
func addressOf(o *snapshot.Objects, n *v1alpha1.Node) string {
	if len(n.Spec.Addresses) == 0 {
		return ""
	}
	i := slices.IndexFunc(n.Spec.Addresses, func(a v1alpha1.NodeAddress) bool {
		return slices.ContainsFunc(o.Cluster.Spec.Networks, func(network v1alpha1.ClusterNetwork) bool {
			return network.Name == a.Network && network.Role != v1alpha1.NetworkInternal
		})
	})
	return n.Spec.Addresses[max(i, 0)].Address
}

// run has no time limit, because ending a package manager halfway would damage the host.
func (h *hostCommand) run(ctx context.Context, o *snapshot.Objects, n *v1alpha1.Node) error {
	args, env, err := h.expand(o, n)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = h.stdin, h.stdout, h.stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = killDelay
	err = cmd.Run()
	if cmd.ProcessState.ExitCode() == sshFailure {
		return errDisconnected
	}
	return err
}
