package change

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/snapshot"
)

const lossHelp = `
The command first prints what would be lost, and your other choices. It changes nothing without
--accept-data-loss. It removes its annotation when it ends, also after a timeout or an interruption.
A group's name stands for its only promotable resource.

Exit codes:
  0  done; with --dry-run, possible
  1  invalid input, the request was refused, or --accept-data-loss is missing
  2  the request failed, or did not take effect in time
  3  with --dry-run: a group would be blocked or unschedulable`

func promoteCommand(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "promote RESOURCE --node NODE",
		Short: "Force the promotion of a replica that may lack writes",
		Long: `Makes a replica the primary although it may lack acknowledged writes, and brings its group to that
node. Use it when no instance is fit and you cannot wait for one, or to adopt existing data. For a
switchover to a fit replica, use "move". While a healthy primary runs, the command accepts only a
diverged copy of PostgreSQL.

It requires the verb force-promotion on the Resource. An Event records your user name.
` + lossHelp,
		Example: `  kubectl quorate promote bookings-db --node node-b -n demo --dry-run
  kubectl quorate promote bookings-db --node node-b -n demo --accept-data-loss`,
	}
	return instanceCommand(env, c, func(s *runner, o *snapshot.Objects, res *v1alpha1.Resource, node string) (*operation.Plan, error) {
		return operation.Promote(o, res, node, s.userName(c), s.Now())
	})
}

func reinitializeCommand(env *cli.Env) *cobra.Command {
	return instanceCommand(env, &cobra.Command{
		Use:   "reinitialize RESOURCE --node NODE",
		Short: "Discard a replica's data, so that it copies the primary's",
		Long: `Lets an instance overwrite data that it has refused to touch, such as that of a former primary that
has diverged. The request applies only to the data that the instance reports now. The command ends
when that data is gone; "status" shows the progress of the new copy.

It requires the verb discard-data on the Resource.
` + lossHelp,
		Example: "  kubectl quorate reinitialize bookings-db --node node-a -n demo --accept-data-loss",
	}, func(_ *runner, o *snapshot.Objects, res *v1alpha1.Resource, node string) (*operation.Plan, error) {
		return operation.Reinitialize(o, res, node)
	})
}

// instanceCommand completes a command that may lose the data of one instance.
func instanceCommand(env *cli.Env, c *cobra.Command, plan func(*runner, *snapshot.Objects, *v1alpha1.Resource, string) (*operation.Plan, error)) *cobra.Command {
	s, node := &runner{Source: load.Source{Env: env}, losesData: true}, ""
	s.command(c, 1, func(o *snapshot.Objects, args []string) (*operation.Plan, error) {
		if node == "" {
			return nil, errors.New("flag --node is required: name the node of the instance")
		}
		n, err := load.FindNode(o, node)
		if err != nil {
			return nil, err
		}
		res, err := s.promotable(o, args[0])
		if err != nil {
			return nil, err
		}
		return plan(s, o, res, n.Name)
	})
	c.Flags().StringVar(&node, "node", "", "node of the instance")
	return s.completeInstances(c)
}

func (s *runner) userName(c *cobra.Command) string {
	if !s.Live() {
		return "unknown"
	}
	return s.Env.UserName(c.Context())
}

// completeInstances completes the resource's name and the flag --node.
func (s *runner) completeInstances(c *cobra.Command) *cobra.Command {
	_ = c.RegisterFlagCompletionFunc("node", func(c *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return s.Complete(c, load.NodeNames)
	})
	c.ValidArgsFunction = func(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return s.Complete(c, func(o *snapshot.Objects) []string { return load.Names(replication.Promotable(o.Resources)) })
	}
	return c
}

// promotable finds the resource that arg names, or the only promotable resource of the group that it names.
func (s *runner) promotable(o *snapshot.Objects, arg string) (*v1alpha1.Resource, error) {
	ref, err := s.ParseRef(arg, cli.KindResource, cli.KindGroup)
	if err != nil {
		return nil, err
	}
	isGroup := slices.ContainsFunc(o.Groups, func(g *v1alpha1.ResourceGroup) bool { return g.Name == ref.Name })
	if ref.Kind != cli.KindGroup {
		res, err := s.FindResource(o.Resources, ref)
		if ref.Kind == cli.KindResource || !isGroup || err == nil && res.Spec.Promotable() {
			return res, err
		}
	}
	g, err := s.group(o, arg)
	if err != nil {
		return nil, err
	}
	switch found := replication.Promotable(o.ResourcesByGroup()[snapshot.Key(g)]); len(found) {
	case 0:
		return nil, fmt.Errorf("group %s has no promotable resource", snapshot.Key(g))
	case 1:
		return found[0], nil
	default:
		return nil, fmt.Errorf("group %s has several promotable resources; name one of them: %s", snapshot.Key(g), strings.Join(load.Names(found), ", "))
	}
}
