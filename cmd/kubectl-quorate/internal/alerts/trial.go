package alerts

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/internal/receiver"
	"github.com/quorate/quorate/internal/tick"
)

func testCommand(env *cli.Env) *cobra.Command {
	var timeout time.Duration
	c := &cobra.Command{
		Use:   "test [NAME]",
		Short: "Send a test message from every host",
		Long: `Has every host send a test message to one receiver, or to all, because any host may be the one
that survives.

Exit codes:
  0  every host has delivered its message
  1  a host has not, or the input is invalid
  2  the command failed`,
		Example: "  kubectl quorate alerts test ops",
		Args:    cli.RangeArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) error {
			if err := cli.CheckTimeout(timeout); err != nil {
				return cli.BadInput(err)
			}
			s, err := connect(c, env)
			if err != nil {
				return err
			}
			return s.test(c.Context(), strings.Join(args, ""), timeout)
		},
	}
	c.Flags().DurationVar(&timeout, "timeout", 3*receiver.Timeout, "maximum time to wait")
	return c
}

const delivered = "delivered"

func (s *session) test(ctx context.Context, name string, timeout time.Duration) error {
	if len(s.receivers()) == 0 {
		return cli.BadInput(errors.New(noReceivers()))
	}
	if err := s.checkName(name); name != "" && err != nil {
		return err
	}
	token := rand.Text()
	if err := s.annotate(ctx, strconv.Quote(token+"/"+name)); err != nil {
		return err
	}
	defer func() { _ = s.annotate(context.WithoutCancel(ctx), "null") }() // a token that stays causes no second message
	for deadline := time.Now().Add(timeout); ; {
		nodes, err := s.nodes(ctx)
		if err != nil {
			return err
		}
		report, passed, final := s.results(nodes, name, token)
		if !final && time.Now().Before(deadline) && tick.Sleep(ctx, 500*time.Millisecond) == nil {
			continue
		}
		if _, err := io.WriteString(s.out, report); err != nil || passed {
			return err
		}
		return cli.ExitError(cli.ExitFound)
	}
}

func (s *session) annotate(ctx context.Context, valueJSON string) error {
	ctx, cancel := context.WithTimeout(ctx, receiver.Timeout)
	defer cancel()
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%s}}}`, v1alpha1.TestAlertsAnnotation, valueJSON)
	return s.api.Patch(ctx, s.cluster.DeepCopy(), client.RawPatch(types.MergePatchType, patch))
}

func (s *session) results(nodes []v1alpha1.Node, name, token string) (report string, passed, final bool) {
	passed, final = len(nodes) > 0, true
	for _, r := range s.receivers() {
		if name != "" && r.Name != name {
			continue
		}
		for i := range nodes {
			text, known := result(&nodes[i], r.Name, token)
			report += fmt.Sprintf("%s from %s: %s\n", r.Name, nodes[i].Name, text)
			passed = passed && text == delivered
			final = final && known
		}
	}
	return cmp.Or(report, "the cluster has no nodes\n"), passed, final
}

func result(n *v1alpha1.Node, name, token string) (text string, final bool) {
	if n.Status.Agent == nil || n.Status.State == v1alpha1.NodeDown {
		return "not tested: the node is down", true
	}
	for _, t := range n.Status.Agent.AlertTest {
		switch {
		case t.Receiver != name || t.Token != token:
		case t.Error == "":
			return delivered, true
		default:
			return "FAILED: " + t.Error, true
		}
	}
	return "no answer: check that the agent is up to date and reaches the API server", false
}
