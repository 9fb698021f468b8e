package main

import (
	"context"
	_ "embed"
	"time"

	"github.com/quorate/quorate/test/internal/machinelab"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

//go:embed pacemaker.sh
var startPacemaker string

type pacemaker struct{ *guest }

func measurePacemaker(ctx context.Context) (failover time.Duration, err error) {
	options := machinelab.Options("")
	options.NoAgents = true
	options.NoControlPlane = true
	err = onLab(ctx, options, func(l *lab.Lab) error {
		g, err := newGuest(l)
		if err != nil {
			return err
		}
		defer g.listener.Close()
		p := pacemaker{g}
		// source joins last, so it is never the designated controller. That is the best case for Pacemaker.
		if err := p.bringTo(ctx, target, "node-a", target); err != nil {
			return err
		}
		failover, err = g.failovers(ctx, "Pacemaker", func() error { return p.bringTo(ctx, source, source) })
		return err
	})
	return failover, err
}

// bringTo starts Pacemaker on hosts, and waits until it runs the guest on owner and is idle.
func (p pacemaker) bringTo(ctx context.Context, owner string, hosts ...string) error {
	for _, host := range hosts {
		if _, err := p.lab.Exec(ctx, host, "sh", "-ec", startPacemaker, "sh", p.Spec().Domain); err != nil {
			return err
		}
	}
	const script = `sleep 1; crm_resource --resource guest --locate | grep "$1"; crm_resource --wait`
	return observe.Wait(ctx, patience, "Pacemaker runs the guest on "+owner, func(ctx context.Context) (bool, string, error) {
		out, err := p.lab.Exec(ctx, "node-a", "sh", "-ec", script, "sh", owner)
		return err == nil, out, err
	})
}
