package inspect

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/url"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/audit/report"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// wide is the format with everything in it.
const wide = "wide"

// statusOptions are the flags of `status`.
type statusOptions struct {
	load.Source
	output cli.Output
	watch  bool
}

func statusCommand(env *cli.Env) *cobra.Command {
	o := &statusOptions{Source: load.Source{Env: env}}
	c := &cobra.Command{
		Use:   "status",
		Short: "Show cluster health: problems with next steps, quorum, nodes and groups",
		Long: `Shows each cluster on one screen: first the problems, each with a reason and a next step, then
quorum, nodes and groups. -o wide shows everything, and -n limits the groups to one namespace.
STANDBYS are the hosts that are ready to take a group, the best first, followed by the others with
their reasons. With more than 100 groups, the default table leaves them out while there is a warning
or an error. The health is Healthy only if they were checked. In a cluster of that size, --watch
checks them only with -o wide, and otherwise shows Unknown instead of Healthy.

The data comes from the statuses that managers and agents write. If either stops reporting, nodes
and groups appear as Unknown within 10 s.

With --watch, the command redraws a terminal on each change. To a pipe or file it writes one line
per change.

Exit codes:
  0  healthy, or only notices
  1  there is an error or a warning
  2  the health is unknown, or the command failed

-o nagios prints the result as a monitoring plug-in, and exits with 0 (OK), 1 (WARNING), 2 (CRITICAL)
or 3 (UNKNOWN).`,
		Example: `  kubectl quorate status
  kubectl quorate status --cluster demo --watch
  kubectl get quorate -A -o yaml > saved.yaml; kubectl quorate status -f saved.yaml`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			err := o.run(c)
			if _, printed := errors.AsType[cli.ExitError](err); err != nil && !printed && o.output.Format == nagios {
				return reportPluginFailure(c.OutOrStdout(), err)
			}
			return err
		},
	}
	f := c.Flags()
	o.AddFlags(f)
	f.Lookup("filename").Usage = "read saved objects from this file or directory instead of the cluster; - for standard input (repeatable)"
	o.output.AddFlag(c, report.Table, report.JSON, report.YAML, wide, nagios)
	o.AddAllNamespacesFlag(c)
	f.BoolVarP(&o.watch, "watch", "w", false, "keep running and show changes as they happen")
	c.MarkFlagsMutuallyExclusive("watch", "filename")
	return c
}

func (o *statusOptions) run(c *cobra.Command) error {
	if err := o.output.Check(); err != nil {
		return err
	}
	if !o.Live() {
		clusters, err := o.ReadSaved(c)
		if err != nil {
			return err
		}
		return o.show(c.OutOrStdout(), withOrphans(o.evaluate(clusters, nil, load.Whole), o.SavedOrphans()))
	}
	if o.watch && o.output.Format != report.Table && o.output.Format != wide {
		return errors.New(manual.Commands("flag --watch requires -o table or -o wide; for JSON, use kubectl get --watch -o json"))
	}
	if state := o.Outage(); state != nil {
		return o.runOnHost(c, state)
	}
	return o.runLive(c, o.output.Format != report.Table)
}

// runOnHost answers from the local agent. A watch goes on with the API server when that is back.
func (o *statusOptions) runOnHost(c *cobra.Command, state *hostview.State) error {
	if !o.watch {
		return o.show(c.OutOrStdout(), o.evaluateHost(state))
	}
	o.IgnoreOutage()
	screen := o.screen(c.OutOrStdout())
	for state != nil {
		if err := screen.draw(o.evaluateHost(state)); err != nil {
			return err
		}
		if tick.Sleep(c.Context(), time.Second) != nil {
			return healthExit(screen.last)
		}
		state = o.CurrentOutage(c.Context())
	}
	// A starting API server accepts connections before it serves objects.
	_ = wait.PollUntilContextTimeout(c.Context(), time.Second, time.Minute, true, func(ctx context.Context) (bool, error) {
		_, err := o.ListLive(ctx)
		return err == nil, nil
	})
	return o.runLive(c, o.output.Format != report.Table)
}

func (o *statusOptions) evaluateHost(state *hostview.State) []*overview.Overview {
	objects := load.FromHost(state, o.Namespace)
	looks := load.Overviews([]*snapshot.Objects{objects}, load.HostFreshness(state), nil, o.Now())
	looks[0].AddTakeovers(objects, o.Now())
	return looks
}

// runLive answers from the API server. Unless whole is set, it first reads only a summary of a large cluster.
func (o *statusOptions) runLive(c *cobra.Command, whole bool) error {
	api, err := load.NewPartialReader(o.Env)
	if err != nil {
		return err
	}
	g := &load.Lister{API: api, Cluster: o.Cluster, Namespace: o.Namespace, OrphanReader: api}
	if !whole && !o.watch {
		g.Summary = api
	}
	clusters, extent, err := g.ListWhole(c.Context(), api.Whole(), whole)
	if _, unreached := errors.AsType[*url.Error](err); unreached {
		return o.ExplainOutage(err)
	}
	if err != nil {
		return err
	}
	if err := o.CheckFreshness(c.Context(), clusters...); err != nil {
		return err
	}
	if o.watch {
		screen := o.screen(c.OutOrStdout())
		source := &load.Watch{Source: &o.Source, Clusters: clusters, FindOrphans: true, Orphans: g.Orphans}
		err := screen.follow(c.Context(), source, func(clusters []*snapshot.Objects) ([]*overview.Overview, error) {
			if !o.Fresh.Silence("").API.IsZero() {
				if state := o.CurrentOutage(c.Context()); state != nil {
					return o.evaluateHost(state), nil
				}
			}
			return withOrphans(o.evaluate(clusters, nil, extent), source.Orphans), nil
		})
		return cmp.Or(err, healthExit(screen.last))
	}

	// A summary is enough to show trouble quickly. Only the standbys can show that there is none.
	looks := o.evaluate(clusters, g.Omitted, extent)
	if extent == load.Shortened && slices.ContainsFunc(looks, hasOnlyNotices) {
		return o.runLive(c, true)
	}
	return o.show(c.OutOrStdout(), withOrphans(looks, g.Orphans))
}

func hasOnlyNotices(look *overview.Overview) bool {
	return !slices.ContainsFunc(look.Findings, func(f overview.Finding) bool { return f.Severity != overview.Notice })
}

// evaluate returns the overviews. It judges the standbys only if the objects are complete.
func (o *statusOptions) evaluate(
	clusters []*snapshot.Objects, omitted map[string]*overview.Others, extent load.Extent,
) []*overview.Overview {
	looks := load.Overviews(clusters, o.Fresh, omitted, o.Now())
	for i, look := range looks {
		if extent == load.Whole {
			look.AddTakeovers(clusters[i], o.Now())
		} else {
			look.OmitTakeovers(clusters[i], extent == load.Unreadable)
		}
	}
	return looks
}

// withOrphans adds the findings about objects of no cluster to the first overview, so that each appears once.
func withOrphans(looks []*overview.Overview, orphans []overview.Finding) []*overview.Overview {
	looks[0].Findings = append(looks[0].Findings, orphans...)
	return looks
}

func (o *statusOptions) screen(out io.Writer) *screen[[]*overview.Overview] {
	return &screen[[]*overview.Overview]{out: out, now: o.Now, write: o.write, changes: changes}
}

// show writes the looks, and says with its error how the clusters are.
func (o *statusOptions) show(out io.Writer, looks []*overview.Overview) error {
	if o.output.Format == nagios {
		return writePlugin(out, looks)
	}
	if o.output.Format == report.JSON || o.output.Format == report.YAML {
		if err := report.Value(out, map[string]any{"clusters": looks}, o.output.Format); err != nil {
			return err
		}
		return healthExit(looks)
	}
	if err := cli.WriteColoured(out, func(w io.Writer, paint overview.Paint) error { return o.write(w, looks, paint) }); err != nil {
		return err
	}
	return healthExit(looks)
}

func (o *statusOptions) write(out io.Writer, looks []*overview.Overview, paint overview.Paint) error {
	style := overview.Style{Now: o.Now(), Paint: paint, Wide: o.output.Format == wide, Namespace: o.Namespace}
	for i, look := range looks {
		if i > 0 {
			if _, err := io.WriteString(out, "\n"); err != nil {
				return err
			}
		}
		if err := look.Write(out, style); err != nil {
			return err
		}
	}
	return nil
}

func healthExit(looks []*overview.Overview) error {
	worst := 0
	for _, look := range looks {
		// Scripts tell an unreachable API by this exit code, also when a host's copy shows the health.
		apiDown := slices.ContainsFunc(look.Findings, func(f overview.Finding) bool { return f.Reason == problem.APIDown })
		switch {
		case look.Health == overview.Unknown, apiDown:
			return cli.ExitError(cli.ExitFailed)
		case look.Health != overview.Healthy:
			worst = cli.ExitFound
		}
	}
	if worst != 0 {
		return cli.ExitError(worst)
	}
	return nil
}
