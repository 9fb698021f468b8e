package genericapplication

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/probing"
)

// readiness is the check that a process must pass to count as online.
func readiness(h *v1alpha1.Health) *v1alpha1.Probe {
	if h == nil {
		return nil
	}
	return probing.Readiness(h.LooksAlive, h.IsAlive)
}

// probe runs one check; nil means healthy.
func (t *Type) probe(ctx context.Context, inst *resourcetype.Instance, p *v1alpha1.GenericApplication, probe *v1alpha1.Probe) error {
	return probing.Run(ctx, probe, probing.Host, func(ctx context.Context, e *v1alpha1.ExecProbe) error { return probeExec(ctx, inst, p, e) })
}

func probeExec(ctx context.Context, inst *resourcetype.Instance, p *v1alpha1.GenericApplication, probe *v1alpha1.ExecProbe) error {
	command, err := sideCommand(inst, p, probe.Command)
	if err != nil {
		return fmt.Errorf("health check %s: %w", probe.Command[0], err)
	}
	var output probing.Output
	command.Stdout, command.Stderr = &output, &output
	if err := proc.Run(ctx, command); err != nil {
		return fmt.Errorf("health check %s: %w: %s", probe.Command[0], err, output.String())
	}
	return nil
}

// sideCommand prepares a probe or a hook. It runs as the application's user, and in its cgroup, so that it ends with it.
func sideCommand(inst *resourcetype.Instance, p *v1alpha1.GenericApplication, command []string) (proc.Command, error) {
	cg, r, err := cgroupOf(inst)
	if err != nil {
		return proc.Command{}, err
	}
	who, err := accountOf(p.User)
	if err != nil {
		return proc.Command{}, err
	}
	argv, err := inVirtualServer(inst, p, &r, slices.Concat(who.become(), command))
	if err != nil {
		return proc.Command{}, err
	}
	env, err := probeEnvironment(inst, p, who, &r)
	return proc.Command{
		Path: argv[0], Args: argv[1:], Env: env, CleanEnv: true, Dir: p.WorkingDir, Cgroup: birthplace(p, cg),
	}, err
}

// probeEnvironment is the environment with which the process was started. Values from Secrets that are lost are left out.
func probeEnvironment(inst *resourcetype.Instance, p *v1alpha1.GenericApplication, who account, r *record) ([]string, error) {
	if !slices.ContainsFunc(p.Env, func(v v1alpha1.EnvVar) bool { return v.ValueFrom != nil }) {
		return environment(inst, p, who)
	}
	known := keptVariables(inst, r)
	own, some := *inst, *p
	own.Variables = known
	some.Env = slices.DeleteFunc(slices.Clone(p.Env), func(v v1alpha1.EnvVar) bool {
		_, found := known[v.Name]
		return v.ValueFrom != nil && !found
	})
	return environment(&own, &some, who)
}
