package e2etest

import (
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/observe"
)

// clearLeftovers ends the quarantine and the flap damping that the faults of the previous test have caused.
func (s *Suite) clearLeftovers(c *Test) {
	c.Helper()
	if s.used {
		c.Within(2 * beside.Recovery).AwaitUp(c.Hosts...)
		c.Forgive()
		c.awaitDamping(s.downAtBegin)
	}
	s.used = true

	c.Eventually("the Nodes can be read", func(ctx context.Context) (err error) {
		s.downAtBegin, err = c.shownDown(ctx)
		return err
	})
}

// awaitDamping waits until the Nodes show no link or network as down, apart from the expected ones. Only a restart
// resets an agent's damping, and a restart is a fault of its own.
func (c *Test) awaitDamping(expected []string) {
	c.Helper()
	err := observe.Wait(c.Ctx, DampingLimit, "flap damping ends", func(ctx context.Context) (bool, string, error) {
		down, err := c.shownDown(ctx)
		damped := slices.DeleteFunc(down, func(name string) bool { return slices.Contains(expected, name) })
		return len(damped) == 0, strings.Join(damped, ", "), err
	})

	// What is still down is no longer damped: the previous test has changed the networks for good.
	if err != nil {
		c.Log(err)
	}
}

// shownDown names the links, interfaces and networks that the Nodes show as down.
func (c *Test) shownDown(ctx context.Context) ([]string, error) {
	var down []string
	for _, host := range c.Hosts {
		node, err := c.Cluster.Node(ctx, host)
		if err != nil {
			return nil, err
		}
		if node.Status.Agent == nil {
			continue
		}

		for _, peer := range node.Status.Agent.Peers {
			if peer.State == v1alpha1.LinkDown {
				down = append(down, host+" to "+peer.Node+" on "+peer.Network)
			}
		}
		for _, i := range node.Status.Agent.Interfaces {
			if i.State == v1alpha1.LinkDown || i.Reach == v1alpha1.NetworkIsolated {
				down = append(down, host+" on "+i.Network)
			}
		}
	}
	return down, nil
}
