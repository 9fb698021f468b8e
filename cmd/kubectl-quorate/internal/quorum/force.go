package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	authenticationv1 "k8s.io/api/authentication/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/internal/hostloss"
	"github.com/quorate/quorate/pkg/forcing"
	"github.com/quorate/quorate/pkg/snapshot"
)

// forceOptions are the flags of quorum force.
type forceOptions struct {
	load.Source
	reason, dryRun string
	gone           []string
	yes            bool
	timeout        time.Duration
}

func forceCommand(env *cli.Env) *cobra.Command {
	o := &forceOptions{Source: load.Source{Env: env}}
	c := &cobra.Command{
		Use:   "force {--gone NODES | NODE --reason TEXT}",
		Short: "Restore service without hosts that are lost, or only force quorum",
		Long: hostloss.Help + `
On a host of a standalone cluster, it also works while the API is down.

With NODE instead, the command only gives quorum to that node and to those that it can reach. It lists
the other nodes, which are declared failed, and asks. State in --reason how you know that they are down.

Warning: if a host that you give up still runs, this causes split brain. Power it off first.
Normal quorum resumes automatically when a majority of the configured votes returns.

Through the API, the command needs a running manager and the role quorate-admin. Without an API
server, run "quorate-agent quorum force" on a surviving host.

Exit codes:
  0  the cluster has quorum, and with --gone its groups run; with --dry-run, the request is valid
  1  invalid input, or the request was refused or not confirmed
  2  the request failed, or did not take effect in time; with --gone, also if a group stays down`,
		Example: `  kubectl quorate quorum force --gone node-b,node-c
  kubectl quorate quorum force node-a --reason "rack 2 is destroyed and its hosts are powered off"`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) > 1 || len(args) == 0 && !c.Flags().Changed("gone") {
				return cli.BadInput(errors.New("name the lost nodes, or exactly one surviving node: quorum force --gone NODES, or quorum force NODE --reason TEXT"))
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error { return o.run(c, strings.Join(args, "")) },
		ValidArgsFunction: func(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return o.Complete(c, load.NodeNames)
		},
	}
	c.SetFlagErrorFunc(cli.BadFlag)
	f := c.Flags()
	f.StringSliceVar(&o.gone, "gone", nil, "restore service without these nodes, which are lost for good (comma-separated)")
	_ = c.RegisterFlagCompletionFunc("gone", func(c *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return o.Complete(c, load.NodeNames)
	})
	f.StringVar(&o.reason, "reason", "", "how you know that the other nodes are down (required without --gone); recorded in the status and in an Event")
	f.BoolVarP(&o.yes, "yes", "y", false, "skip confirmation")
	f.StringVar(&o.dryRun, "dry-run", "", "change nothing; \"client\" prints the plan, \"server\" also has the API server validate it")
	f.Lookup("dry-run").NoOptDefVal = cli.DryRunServer
	f.DurationVar(&o.timeout, "timeout", 2*time.Minute, "maximum time to wait; with --gone, 5m unless it is given")
	return c
}

func (f *forceOptions) run(c *cobra.Command, node string) error {
	if err := cmp.Or(cli.CheckDryRun(f.dryRun), cli.CheckTimeout(f.timeout)); err != nil {
		return cli.BadInput(err)
	}
	if c.Flags().Changed("gone") {
		return f.runGone(c, node)
	}
	if strings.TrimSpace(f.reason) == "" {
		return cli.BadInput(errors.New("flag --reason is required: state how you know that the other nodes are down"))
	}
	o, err := f.ReadLive(c.Context())
	if err != nil {
		return err
	}
	p, err := planForce(o, node, f.reason, "kubectl-"+rand.String(8), f.Now())
	if err != nil {
		return cli.BadInput(err)
	}
	if err := p.write(c.OutOrStdout()); err != nil {
		return err
	}
	if f.dryRun == "" {
		if err := f.confirm(c, p); err != nil {
			return err
		}
	}
	if f.dryRun != cli.DryRunClient {
		api, err := f.Client()
		if err != nil {
			return err
		}
		if err := p.submit(c.Context(), api, f.dryRun == cli.DryRunServer); err != nil {
			return err
		}
		if f.dryRun == "" {
			return p.await(c.Context(), api, c.OutOrStdout(), f.timeout)
		}
	}
	_, err = fmt.Fprintln(c.OutOrStdout(), "Nothing was changed.")
	return err
}

// confirm asks whether the others are really dead.
func (f *forceOptions) confirm(c *cobra.Command, p *forcePlan) error {
	question := "Continue?"
	if len(p.sides.Without) > 0 {
		question = fmt.Sprintf("Are you certain that nothing is running on %s?", strings.Join(p.sides.Without, ", "))
	}
	return f.ask(c, question)
}

func (f *forceOptions) ask(c *cobra.Command, question string) error {
	switch {
	case f.yes:
		return nil
	case !cli.IsTerminal(c.InOrStdin()):
		return cli.BadInput(errors.New("nothing was changed: use --yes if you are certain that nothing is running on the nodes that would be declared failed"))
	case !cli.Confirm(c.InOrStdin(), c.ErrOrStderr(), question):
		return cli.BadInput(errors.New("nothing was changed"))
	}
	return nil
}

// forcePlan is what is to be asked for, and what it means.
type forcePlan struct {
	quorum *v1alpha1.QuorumConfig
	node   string
	token  string
	sides  forcing.Sides
	// had are the groups that the nodes had when they were last heard of.
	had map[string][]string
	// missed says that the node was not in the last view with quorum, but others were.
	missed []string
	// annotations are the request.
	annotations map[string]string
}

// planForce refuses what the manager would.
func planForce(o *snapshot.Objects, node, reason, token string, now time.Time) (*forcePlan, error) {
	if o.Cluster == nil || o.Quorum == nil {
		return nil, errors.New("the cluster has no QuorumConfig and cannot form without one")
	}
	n, err := load.FindNode(o, node)
	if err != nil {
		return nil, err
	}
	p := &forcePlan{quorum: o.Quorum, node: n.Name, token: token, sides: forcing.SidesOf(o, n), had: map[string][]string{}}
	p.annotations = map[string]string{
		v1alpha1.ForceQuorumAnnotation: n.Name + "/" + token, v1alpha1.ForceQuorumWithoutAnnotation: strings.Join(p.sides.Without, ","),
		v1alpha1.ForceQuorumAtAnnotation: now.UTC().Format(time.RFC3339), v1alpha1.ForceQuorumReasonAnnotation: reason,
	}
	request, err := forcing.Parse(p.annotations)
	if err != nil {
		return nil, err
	}
	if refusal := forcing.Refuse(o, request); refusal != "" {
		return nil, errors.New(refusal)
	}
	for _, g := range o.Groups {
		for _, other := range o.Nodes {
			if snapshot.Holds(g, other.Name) {
				p.had[other.Name] = append(p.had[other.Name], snapshot.Key(g).String())
			}
		}
	}
	p.missed = forcing.RanLast(o, n)
	return p, nil
}

func (p *forcePlan) write(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
	// A table keeps what is written until Flush, which returns the error.
	row := func(name, text string) { _, _ = fmt.Fprintf(table, "%s\t%s\n", name, text) }
	_, _ = fmt.Fprintf(table, "Cluster %s has no quorum. If you force quorum:\n\n", p.quorum.Name)
	row(p.node, "continues without a majority")
	for _, name := range p.sides.With {
		row(name, "is reachable from "+p.node+" and continues with it")
	}
	for _, name := range p.sides.Without {
		text := "is declared failed"
		if groups := p.had[name]; len(groups) > 0 {
			text += "; it was running " + strings.Join(groups, ", ")
		}
		row(name, text)
	}
	if len(p.sides.Without) > 0 {
		_, _ = fmt.Fprint(table, "\nWarning: if a node that is declared failed is still running, this causes split brain:\ntwo hosts write to the same disks and answer on the same virtual IP.\n")
	}
	if len(p.missed) > 0 {
		_, _ = fmt.Fprintf(table, "\n%s was not among the last nodes with quorum (%s), so it may have missed changes made by those nodes.\n",
			p.node, strings.Join(p.missed, ", "))
	}
	_, _ = fmt.Fprintln(table)
	return table.Flush()
}

// submit writes the request in the name of whoever runs the command, as the API server knows them.
func (p *forcePlan) submit(ctx context.Context, api client.Client, dryRun bool) error {
	me := &authenticationv1.SelfSubjectReview{}
	if err := api.Create(ctx, me); err != nil {
		return fmt.Errorf("reading your user name from the API server: %w", err)
	}
	asked := p.quorum.DeepCopy()
	if asked.Annotations == nil {
		asked.Annotations = map[string]string{}
	}
	maps.Copy(asked.Annotations, p.annotations)
	asked.Annotations[v1alpha1.ForceQuorumByAnnotation] = me.Status.UserInfo.Username
	var opts []client.PatchOption
	if dryRun {
		opts = append(opts, client.DryRunAll)
	}
	if err := api.Patch(ctx, asked, client.MergeFrom(p.quorum), opts...); err != nil {
		return fmt.Errorf("quorum was not forced: %w", err)
	}
	return nil
}

// await follows the request to its end. One that nobody has taken is taken back.
func (p *forcePlan) await(ctx context.Context, api client.Client, out io.Writer, timeout time.Duration) error {
	taken := false
	a := await.Waiter{Timeout: timeout, Out: out, Poll: func(ctx context.Context) ([]await.Status, error) {
		q, c := &v1alpha1.QuorumConfig{}, &v1alpha1.Cluster{}
		if err := errors.Join(api.Get(ctx, client.ObjectKeyFromObject(p.quorum), q), api.Get(ctx, client.ObjectKeyFromObject(p.quorum), c)); err != nil {
			return nil, err
		}
		st := p.progress(q)
		taken = st.Done || st.Final || q.Annotations[v1alpha1.ForceQuorumAnnotation] != p.annotations[v1alpha1.ForceQuorumAnnotation]
		list := []await.Status{st}
		if st.Done {
			list = append(list, await.Status{Name: "cluster " + c.Name, Text: map[bool]string{true: "has quorum", false: "has no quorum yet"}[c.Status.Quorate], Done: c.Status.Quorate})
		}
		return list, nil
	}}
	missing, err := a.Wait(ctx)
	if !taken {
		err = errors.Join(err, p.withdraw(context.WithoutCancel(ctx), api))
	}
	if err != nil || len(missing) == 0 {
		return err
	}
	return a.Failure(ctx, "quorum was not restored", missing)
}

// progress is how the request stands.
func (p *forcePlan) progress(q *v1alpha1.QuorumConfig) await.Status {
	st := await.Status{Name: p.node}
	switch f := q.Status.Forcing; {
	case f != nil && f.Token == p.token:
		st.Done, st.Final = f.State == v1alpha1.ForcingForced, f.State == v1alpha1.ForcingFailed
		st.Text = map[v1alpha1.ForcingState]string{
			v1alpha1.ForcingRequested: "waiting for its agent", v1alpha1.ForcingForced: "continues without a majority", v1alpha1.ForcingFailed: f.Message,
		}[f.State]
	case q.Annotations[v1alpha1.ForceQuorumAnnotation] == p.annotations[v1alpha1.ForceQuorumAnnotation]:
		st.Text = "no manager has accepted the request yet; if none is running, run quorate-agent quorum force on that host"
	default:
		st.Text, st.Final = "the request was refused; see: kubectl events --for quorumconfig/"+q.Name, true
	}
	return st
}

func (p *forcePlan) withdraw(ctx context.Context, api client.Client) error {
	ctx, cancel := context.WithTimeout(ctx, await.CleanupTimeout)
	defer cancel()
	q := &v1alpha1.QuorumConfig{}
	if err := api.Get(ctx, client.ObjectKeyFromObject(p.quorum), q); err != nil {
		return fmt.Errorf("withdrawing the request: %w", err)
	}
	if q.Annotations[v1alpha1.ForceQuorumAnnotation] != p.annotations[v1alpha1.ForceQuorumAnnotation] {
		return nil
	}
	changed := q.DeepCopy()
	for _, name := range forcing.Annotations {
		delete(changed.Annotations, name)
	}
	if err := api.Patch(ctx, changed, client.MergeFromWithOptions(q, client.MergeFromWithOptimisticLock{})); err != nil {
		return fmt.Errorf("withdrawing the request: %w", err)
	}
	return nil
}
