package support

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/output"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// showOnHost is the command while the API is down.
func (o *logsOptions) showOnHost(c *cobra.Command, state *hostview.State, args []string) error {
	arg := "rg/" + v1alpha1.SystemNamespace + "/" + snapshot.ControlPlaneGroup
	if len(args) > 0 {
		arg = args[0]
	}
	ref, err := o.ParseRef(arg, cli.KindNode, cli.KindGroup, cli.KindResource)
	if err != nil {
		return err
	}
	objects := load.FromHost(state, "")
	if mayBeNode := ref.Kind == cli.KindNode || ref.Bare; mayBeNode && objects.Node(ref.Name) != nil {
		_, err := fmt.Fprintf(c.OutOrStdout(), "On %s, run: journalctl -u quorate-agent\n", ref.Name)
		return err
	}
	source := &load.Source{Env: o.Env}
	_, g, groupErr := source.FindGroup([]*snapshot.Objects{objects}, arg)
	if groupErr == nil {
		resources := objects.ResourcesByGroup()[snapshot.Key(g)]
		return o.showWorkload(c, nil, &workload{name: g.Name, group: g, isGroup: true, resources: resources})
	}
	r, err := source.FindResource(objects.Resources, ref)
	switch {
	case ref.Kind == cli.KindGroup, err != nil && ref.Kind != cli.KindResource:
		return groupErr
	case err != nil:
		return err
	}
	return o.showWorkload(c, nil, &workload{name: r.Name, resources: []*v1alpha1.Resource{r}})
}

func (o *logsOptions) fetch(ctx context.Context, api client.Client, sections []output.Section, lines int) {
	if state := o.Outage(); state != nil {
		output.FetchLocal(ctx, state.Node, sections, lines)
	} else {
		output.Fetch(ctx, api, sections, lines)
	}
}
