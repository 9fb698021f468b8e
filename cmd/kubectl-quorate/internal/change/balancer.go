package change

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	verbSuspend   = "suspend"
	verbUnsuspend = "resume"
)

func suspendCommand(env *cli.Env) *cobra.Command {
	return memberCommand(env, verbSuspend, &cobra.Command{
		Short: "Stop sending new clients to a balancer member",
		Long: `Marks a member as suspended in spec.networkLoadBalancer.members. The other members take its new
clients, and its open connections continue. NODE suspends all members on the node, NODE/CONTAINER
one container. Weights and priorities do not change.

The command waits until the traffic is rebalanced.
` + commonHelp,
	})
}

func unsuspendCommand(env *cli.Env) *cobra.Command {
	return memberCommand(env, verbUnsuspend, &cobra.Command{
		Short: "Send clients to a suspended balancer member again",
		Long: `Clears the suspended field of a member in spec.networkLoadBalancer.members, so that it serves its
share of the clients again. NODE resumes all members on the node. Under a port rule with an
affinityTimeout, a client stays with its current member until it has been idle for that long.

The command waits until the traffic is rebalanced.
` + commonHelp,
	})
}

// memberCommand makes one of the two commands.
func memberCommand(env *cli.Env, verb string, c *cobra.Command) *cobra.Command {
	s := &runner{Source: load.Source{Env: env}}
	c.Use = verb + " NAME NODE[/CONTAINER]"
	c.Example = fmt.Sprintf("  kubectl quorate nlb %[1]s front-share node-b -n demo\n  kubectl quorate nlb %[1]s duo-share node-b/duo-2 -n demo --timeout 10s", verb)
	c = s.command(c, 2, func(o *snapshot.Objects, args []string) (*operation.Plan, error) {
		r, err := s.balancer(o, args[0])
		if err != nil {
			return nil, err
		}
		return operation.SuspendMember(o, r, args[1], verb == verbSuspend)
	})
	c.Args = cli.RangeArgs(2, 2)
	c.ValidArgsFunction = func(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		switch len(args) {
		case 0:
			return s.Complete(c, load.BalancerNames)
		case 1:
			return s.Complete(c, func(o *snapshot.Objects) []string { return s.memberNames(o, args[0]) })
		}
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return c
}

// memberNames are what may be suspended of a balancer.
func (s *runner) memberNames(o *snapshot.Objects, balancer string) []string {
	r, err := s.balancer(o, balancer)
	if err != nil {
		return nil
	}
	var names []string
	for _, n := range o.Nodes {
		names = append(names, n.Name)
		for _, c := range r.Spec.NetworkLoadBalancer.Containers {
			names = append(names, n.Name+"/"+c)
		}
	}
	return names
}

// balancer finds the NetworkLoadBalancer resource that arg names.
func (s *runner) balancer(o *snapshot.Objects, arg string) (*v1alpha1.Resource, error) {
	ref, err := s.ParseRef(arg, cli.KindResource)
	if err != nil {
		return nil, err
	}
	balancers := slices.DeleteFunc(slices.Clone(o.Resources), func(r *v1alpha1.Resource) bool { return r.Spec.NetworkLoadBalancer == nil })
	r, err := s.FindResource(balancers, ref)
	if err != nil {
		return nil, fmt.Errorf("looking for a NetworkLoadBalancer: %w", err)
	}
	return r, nil
}
