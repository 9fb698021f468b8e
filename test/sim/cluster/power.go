package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent/agentsim"
	"github.com/quorate/quorate/pkg/powerfence"
)

var errDeviceSilent = errors.New("the fence device does not answer")

// powerSwitch is the fence device of all hosts, as one agent sees it. A level's only parameter names the host.
type powerSwitch struct{ *agent }

func (p powerSwitch) target(l *powerfence.Level) *node {
	nodes := p.node.c.nodes
	return nodes[slices.IndexFunc(nodes, func(n *node) bool { return n.name == l.Parameters[0].Value })]
}

func (powerSwitch) Check(context.Context, *powerfence.Level) error { return nil }

// Off takes effect in the middle of its time, even if the agent has died by then.
func (p powerSwitch) Off(_ context.Context, levels []powerfence.Level, still func() error) (powerfence.Result, error) {
	c := p.node.c
	if err := still(); err != nil {
		return powerfence.Result{}, err
	}
	half := c.Between(20*time.Millisecond, 700*time.Millisecond)
	if c.Now() < c.deviceSilentUntil {
		p.pause(half)
		return powerfence.Result{}, errDeviceSilent
	}
	target := p.target(&levels[0])
	c.After(half, func() {
		c.count("fenced", 1)
		powerOut(c, Fault{Node: int(target.id), For: 8 * time.Second}) // an operator switches it on if no agent does
	})
	p.pause(2 * half)
	return powerfence.Result{Level: levels[0].Number, Driver: levels[0].Driver}, nil
}

func (p powerSwitch) On(_ context.Context, l *powerfence.Level) error {
	p.node.c.powerOnLater(p.target(l), time.Second)
	return nil
}

func (a *agent) newFencer(cfg agentsim.FencerConfig) *agentsim.CoreFencer {
	n := a.node
	var err error
	if a.fencer, err = agentsim.NewFencer(cfg, func(f func()) { a.spawn(func(*thread) { f() }) }, &n.fencingFile); err != nil {
		n.c.Fail("fencing history of %s: %v", n.name, err)
	}
	return a.fencer.Fencer
}

func (a *agent) startFencer(ctx context.Context) {
	if a.node.c.opts.Fencing {
		a.loops.fencer.start(a, func() time.Duration { return a.fencer.Step(ctx) })
		a.loops.levels.start(a, func() time.Duration { return a.fencer.StepLevels(ctx) })
	}
}

func (a *agent) pollFencer() {
	step, levels := a.fencer.Woken()
	if step {
		a.loops.fencer.wake()
	}
	if levels {
		a.loops.levels.wake()
	}
}

// requireFencing gives every host a fence device, and makes the cluster depend on them.
func (c *Cluster) requireFencing() {
	change(c.api, clusterRef, func(o *v1alpha1.Cluster) { o.Spec.RequireFencing = true })
	for _, n := range c.nodes {
		level := v1alpha1.FencingLevel{Level: 1, Driver: "fence_ipmilan", Parameters: []v1alpha1.NameValue{{Name: "ip", Value: n.name}}}
		change(c.api, ref{"Node", n.name}, func(o *v1alpha1.Node) { o.Spec.Fencing = []v1alpha1.FencingLevel{level} })
	}
}

// fencedByPowerAlone says that no deadline excuses what the host still has, even while it hangs (O13).
func (n *node) fencedByPowerAlone() bool { return n.c.opts.Fencing && !n.watchdog }
