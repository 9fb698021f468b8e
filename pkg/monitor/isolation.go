package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// isolationInterval is how often a resource's network is asked after. What is answered has been confirmed before.
const isolationInterval = time.Second

// isolation is the question whether the network that a resource serves on is lost here; nil when there is nothing to ask.
func (g *group) isolation(typeName string, spec json.RawMessage) func() error {
	t, _ := g.monitor.opts.Types.Get(typeName) // an unknown type is nil
	return g.monitor.isolation(t, spec, g.id)
}

func (m *Monitor) isolation(t resourcetype.Type, spec json.RawMessage, group resourcetype.Identity) func() error {
	ask := m.opts.Isolated
	networked, ok := t.(resourcetype.Networked)
	if ask == nil || !ok {
		return nil
	}
	network := networked.ClientNetwork(spec)
	if network == "" {
		return nil
	}
	return func() error { return ask(network, group) }
}

// lostNetwork is the network that a resource has failed for; empty when it has failed by itself.
func lostNetwork(err error) string {
	if lost := (&resourcetype.NetworkLostError{}); errors.As(err, &lost) {
		return lost.Network
	}
	return ""
}

// isolations asks after the networks of all resources from one place: a timer for each of a thousand addresses would wake the agent a thousand
// times a second. The zero value is ready to use.
type isolations struct {
	mu      sync.Mutex
	waiting map[*checker]chan struct{}
	running bool
}

// join returns what the checker hears on when its network seems lost; nil, on which nobody hears anything, for one that needs none.
func (i *isolations) join(c *checker) <-chan struct{} {
	if c.isolated == nil {
		return nil
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if !i.running {
		i.running, i.waiting = true, map[*checker]chan struct{}{}
		m := c.group.monitor
		m.work.Go(func() { i.run(m.ctx) })
	}
	told := make(chan struct{}, 1)
	i.waiting[c] = told
	return told
}

func (i *isolations) leave(c *checker) {
	i.mu.Lock()
	defer i.mu.Unlock()
	delete(i.waiting, c)
}

// run asks until nobody is left, or ctx ends.
func (i *isolations) run(ctx context.Context) {
	ticker := tick.NewTicker(isolationInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		i.mu.Lock()
		now := maps.Clone(i.waiting)
		i.running = len(now) > 0
		i.mu.Unlock()
		if len(now) == 0 {
			return
		}
		for c, told := range now {
			if c.isolated() != nil {
				select {
				case told <- struct{}{}:
				default:
				}
			}
		}
	}
}

// network fails a resource whose network is lost here. As in check, a node that may start nothing anyhow waits.
func (c *checker) network(ctx context.Context) bool {
	err := c.isolated()
	if err == nil || c.inst.MayStart() != nil {
		return true
	}
	c.fail(ctx, lifecycle.ReasonNetworkLost, err)
	return false
}
