package change

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/snapshot"
)

func restartCommand(env *cli.Env) *cobra.Command {
	s := &runner{Source: load.Source{Env: env}}
	c := s.command(&cobra.Command{
		Use:   "restart GROUP|res/NAME",
		Short: "Take a group or resource offline, and bring it online again",
		Long: `Runs "offline" and then "online". Everything that depends on the group or resource restarts too.
The restart does not count as a failure. If you interrupt the command, run "online".
` + commonHelp,
		Example: "  kubectl quorate restart shop -n demo\n  kubectl quorate restart res/shop-web -n demo",
	}, 1, nil)
	c.RunE = func(c *cobra.Command, args []string) error { return s.restart(c, args[0]) }
	c.ValidArgsFunction = s.completeWorkloads
	return c
}

func (s *runner) restart(c *cobra.Command, target string) error {
	if s.Live() && s.Outage() != nil {
		return cli.ErrAPIDown
	}
	online := manual.Commands("kubectl quorate online ") + target
	waitsForStart := s.wait
	s.wait = true
	var stop *operation.Plan
	stopErr := s.run(c, func(o *snapshot.Objects) (_ *operation.Plan, err error) {
		stop, err = s.setState(o, target, v1alpha1.DesiredOffline)
		if err == nil && stop.Empty() {
			err = fmt.Errorf("%s is offline: start it with `%s`", stop.Object, online)
		}
		return stop, err
	})
	if stop == nil || !stop.Changed {
		return stopErr
	}
	// A stop that is only slow must not leave the workload offline.
	s.wait = waitsForStart
	s.yes = true
	var start *operation.Plan
	startErr := s.run(c, func(o *snapshot.Objects) (_ *operation.Plan, err error) {
		start, err = s.setState(o, target, v1alpha1.DesiredOnline)
		if g, isGroup := stop.Subjects()[0].(*v1alpha1.ResourceGroup); isGroup && err == nil && g.Status.Owner != "" {
			start.StartOn(g.Status.Owner, s.Now())
		}
		return start, err
	})
	if startErr != nil && (start == nil || !start.Changed) {
		startErr = fmt.Errorf("%s stays offline until you run `%s`: %w", stop.Object, online, startErr)
	}
	return errors.Join(stopErr, startErr)
}
