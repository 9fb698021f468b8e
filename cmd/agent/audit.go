package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/audit"
	"github.com/quorate/quorate/pkg/audit/collect"
	"github.com/quorate/quorate/pkg/audit/report"
	"github.com/quorate/quorate/pkg/nodeagent"
)

// errViolations says that the audit has found, and told, violations.
var errViolations = errors.New("the audit found violations")

// blindError says that it could not be told: an audit could not look, a request is not done in time.
type blindError struct{ error }

func (e *blindError) Unwrap() error { return e.error }

// localAudit are the flags of `audit`.
type localAudit struct {
	hostFlags
	node, output string
	stateDir     string
	local        bool
	length       time.Duration
}

func auditCommand() *cobra.Command {
	o := &localAudit{}
	cmd := &cobra.Command{
		Use:   "audit --local",
		Short: "Compare what runs on this host with the agent's records",
		Long: "Inspect the mounts, addresses, processes and exports of this host without asking its agent. Report anything that is missing\n" +
			"from the agent's run state, or that still runs after the self-fence deadline of an expired lease. With -o json the output\n" +
			"includes the collected facts, which `kubectl quorate audit --host-facts` compares with the whole cluster.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !o.local {
				return errors.New(manual.Commands("flag --local is required: this command audits only this host; to audit the cluster, use kubectl quorate audit"))
			}
			err := o.run(cmd.Context(), cmd.OutOrStdout())
			if err != nil && !errors.Is(err, errViolations) {
				return &blindError{err}
			}
			return err
		},
	}
	o.add(cmd.Flags())
	cmd.Flags().StringVar(&o.stateDir, "state-dir", defaultStateDir, "the agent's state directory")
	cmd.Flags().BoolVar(&o.local, "local", false, "audit this host")
	cmd.Flags().StringVar(&o.node, "node", "", "name of this host's Node (default: the name in the agent's status, or else the host name)")
	cmd.Flags().StringVarP(&o.output, "output", "o", report.Table, "output format: table, json or yaml")
	cmd.Flags().DurationVar(&o.length, "for", 6*time.Second, "how long to observe the host; a cleanup in progress needs a few seconds to finish")
	return cmd
}

func (o *localAudit) run(ctx context.Context, out io.Writer) error {
	if err := report.CheckFormat(o.output); err != nil {
		return err
	}
	node, err := o.nodeName()
	if err != nil {
		return err
	}
	options := collect.HostOptions{Node: node, RunDir: o.runDir, CgroupRoot: o.cgroupRoot, StateDir: o.stateDir}
	facts, err := collect.Host(ctx, options)
	if err != nil {
		return err
	}
	collectors := &collect.Collectors{Hosts: func(ctx context.Context) ([]audit.Host, []audit.Unseen) {
		h, err := collect.Host(ctx, options)
		if err != nil {
			return nil, []audit.Unseen{{Source: audit.SourceHosts, Object: node, Message: err.Error()}}
		}
		facts = h
		return []audit.Host{h}, nil
	}}
	limited, cancel := context.WithTimeout(ctx, o.length)
	defer cancel()
	auditor := audit.New(audit.Options{})
	collect.Run(limited, collectors, auditor, 500*time.Millisecond, func(*audit.Look, []audit.Finding) {})
	verdict := auditor.Verdict()
	if o.output == report.Table {
		err = report.Verdict(out, verdict, o.output)
	} else {
		err = report.Value(out, collect.LocalReport{Host: facts, Verdict: verdict}, o.output)
	}
	if err == nil && verdict.Violations() > 0 {
		return errViolations
	}
	return err
}

// nodeName is the name that the facts go by.
func (o *localAudit) nodeName() (string, error) {
	if o.node != "" {
		return o.node, nil
	}
	if status, err := nodeagent.ReadLocalStatus(o.runDir); err == nil && status.Node != "" {
		return status.Node, nil
	}
	name, err := os.Hostname()
	if err != nil {
		return "", fmt.Errorf("flag --node is not set, and this host's name cannot be read: %w", err)
	}
	return name, nil
}
