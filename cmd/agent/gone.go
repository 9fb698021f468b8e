package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/hostloss"
)

// adviceTimeout keeps an agent that hangs from delaying its status.
const adviceTimeout = 2 * time.Second

// goneOptions are the flags of quorum force that declare hosts gone.
type goneOptions struct {
	nodes       []string
	yes, dryRun bool
	timeout     time.Duration
}

func (o *goneOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVar(&o.nodes, "gone", nil, "restore service without these nodes, which are lost for good (comma-separated)")
	f.BoolVarP(&o.yes, "yes", "y", false, "with --gone: do not ask for confirmation")
	f.BoolVar(&o.dryRun, "dry-run", false, "with --gone: only list what may be lost")
	f.DurationVar(&o.timeout, "timeout", hostloss.DefaultTimeout, "with --gone: maximum time to wait")
}

// checkUnused refuses the flags that mean nothing without --gone. Ignoring --dry-run would force quorum.
func (*goneOptions) checkUnused(cmd *cobra.Command) error {
	for _, name := range []string{"yes", "dry-run", "timeout"} {
		if cmd.Flags().Changed(name) {
			return fmt.Errorf("flag --%s requires --gone", name)
		}
	}
	return nil
}

func (o *goneOptions) run(cmd *cobra.Command, runDir, reason string) error {
	if o.timeout <= 0 {
		return fmt.Errorf("flag --timeout: %s is not a positive duration", o.timeout)
	}

	command := hostloss.Command{
		Cluster: hostloss.ThisHost(runDir), Gone: o.nodes, Reason: reason, DryRun: o.dryRun, Timeout: o.timeout, Out: cmd.OutOrStdout(),
		Confirm: func(question string) error { return o.ask(cmd, question) },
	}
	err := command.Run(cmd.Context())
	if _, refused := errors.AsType[hostloss.RefusedError](err); err == nil || refused {
		return err
	}
	return &blindError{err}
}

func (o *goneOptions) ask(cmd *cobra.Command, question string) error {
	if o.yes {
		return nil
	}
	if _, err := unix.IoctlGetTermios(int(os.Stdin.Fd()), unix.TCGETS); err != nil {
		return errors.New("nothing was changed: there is no terminal to ask on; add --yes if you are certain that the hosts are off")
	}

	cmd.PrintErr(question + " [y/N] ")
	answers := make(chan string, 1)
	go func() {
		var answer string
		_, _ = fmt.Scanln(&answer) // no answer is a no
		answers <- strings.ToLower(answer)
	}()

	select {
	case <-cmd.Context().Done():
	case answer := <-answers:
		if answer == "y" || answer == "yes" {
			return nil
		}
	}
	return errors.New("nothing was changed")
}

// printMissingHosts says what waits for hosts that this one does not hear, and how to end the wait.
func printMissingHosts(ctx context.Context, w io.Writer, runDir string) error {
	ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
	defer cancel()

	situation, next := hostloss.ThisHost(runDir).Advice(ctx)
	if situation == "" {
		return nil
	}
	_, err := fmt.Fprintf(w, "\n%s\nnext: %s\n", situation, next)
	return err
}
