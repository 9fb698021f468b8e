package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/internal/hostloss"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/internal/problem"
)

// observeTimeout keeps an API server that hangs from blocking the next look at the hosts.
const observeTimeout = 20 * time.Second

// runGone restores service without the nodes of --gone. survivor is the node on which to force quorum, or "".
func (f *forceOptions) runGone(c *cobra.Command, survivor string) error {
	if !c.Flags().Changed("timeout") {
		f.timeout = hostloss.DefaultTimeout
	}

	// The API may come and go while the command runs, so each observation chooses its source anew.
	f.IgnoreOutage()
	api := &apiCluster{source: &f.Source, gone: f.gone, survivor: survivor}
	var cluster hostloss.Cluster = api
	if f.OnOwnHost() {
		cluster = &ownHost{host: hostloss.ThisHost(hostview.RunDir), api: api}
	}

	command := hostloss.Command{
		Cluster: cluster, Gone: f.gone, Reason: f.reason, DryRun: f.dryRun != "", Timeout: f.timeout, Out: c.OutOrStdout(),
		Confirm: func(question string) error {
			if err := f.ask(c, question); err != nil {
				return err
			}
			f.DelayExit() // an interrupted command still withdraws its consents
			return nil
		},
	}

	err := command.Run(c.Context())
	if _, refused := errors.AsType[hostloss.RefusedError](err); refused {
		return cli.BadInput(err)
	}
	return err
}

// ownHost is a standalone cluster as seen from one of its hosts. It uses the API while that works, because only the API reaches
// the other hosts, and otherwise the local agent.
type ownHost struct {
	// Cluster is the source of the latest observation.
	hostloss.Cluster

	host *hostloss.Host
	api  *apiCluster
}

// Observe implements hostloss.Cluster.
func (o *ownHost) Observe(ctx context.Context, probe []string) (*hostloss.State, error) {
	local, err := o.host.Observe(ctx, probe)
	if err != nil {
		return nil, err
	}
	if err := o.checkArguments(local); err != nil {
		return nil, err
	}

	o.Cluster = o.host
	if !local.Quorum || local.APIDown || local.Rebuilding {
		return local, nil
	}

	s, err := o.api.Observe(ctx, nil)
	if err != nil {
		local.Doubt = err.Error()
		return local, nil //nolint:nilerr // the API is starting or stopping, and the agent's own observations still hold
	}
	o.Cluster = o.api

	// The API lags behind the agent, which hears the hosts itself.
	if !s.Quorum {
		s.Doubt = "the API does not show the cluster's quorum yet"
	}
	s.Node, s.Quorum, s.Situation = local.Node, true, ""
	s.Silent, s.Answers = local.Silent, local.Answers
	return s, nil
}

func (o *ownHost) checkArguments(local *hostloss.State) error {
	if name := o.api.source.Cluster; name != "" && name != local.Objects.Name {
		return cli.BadInput(fmt.Errorf("flag --cluster: this host belongs to cluster %s", local.Objects.Name))
	}
	if name := o.api.survivor; name != "" && name != local.Node {
		return cli.BadInput(fmt.Errorf("this is %s, so it cannot force quorum on %q: leave that argument out, or run the command there", local.Node, name))
	}
	return nil
}

// Withdraw implements hostloss.Cluster.
func (o *ownHost) Withdraw(ctx context.Context) error {
	return errors.Join(o.host.Withdraw(ctx), o.api.Withdraw(ctx))
}

// adviseOnHost explains an outage in which this host's agent has no quorum. It reports whether that is the case.
func adviseOnHost(ctx context.Context, in *load.Source, out io.Writer) bool {
	if in.Outage() == nil {
		return false
	}
	survey, err := hostloss.ThisHost(hostview.RunDir).Survey(ctx, nil)
	if err != nil || survey.Quorum {
		return false
	}

	next := problem.WithoutQuorum(survey.Node, survey.Silent, true)
	_, _ = fmt.Fprintf(out, "%s\nnext: %s\n", survey.Situation, next.Text()) // the exit code says the same
	return true
}

// withAgentHint adds the command that works while the API server is unreachable.
func withAgentHint(err error, gone []string) error {
	return fmt.Errorf("%w; without the API server or a manager, run on a surviving host: quorate-agent quorum force --gone %s", err, problem.NodeList(gone))
}

// waitingCheckpoints returns the versions from which the waiting resources could start, by identity.
func waitingCheckpoints(resources []*v1alpha1.Resource) map[string]string {
	waiting := map[string]string{}
	for _, r := range resources {
		if c := r.Status.Checkpoint; c != nil && c.State == v1alpha1.CheckpointWaiting {
			waiting[r.Identity()] = cmp.Or(c.Version, hostloss.NoCheckpoint)
		}
	}
	return waiting
}
