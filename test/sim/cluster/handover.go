package cluster

import (
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// sendHandOver carries a message of a hand-over. In random layouts, some are lost, late or repeated.
func (a *agent) sendHandOver(id model.NodeID, key string, data []byte) {
	from, c := a.node, a.node.c
	to := c.nodes[id-1]
	c.check.noteReady(from, data)
	if !from.linked(to) || from.dialing {
		return
	}
	c.sent++
	c.count("hand-over message", 1)
	from.lastHandOver = data
	receiver := to.agent
	deliver := func() { receiver.Groups.ReceiveHandOver(from.id, key, data) }
	unlucky := func() bool { return c.opts.Layout == nil && c.Between(0, time.Second) < 150*time.Millisecond }
	if !unlucky() {
		receiver.after(c.Between(200*time.Microsecond, 3*time.Millisecond), deliver)
	}
	if unlucky() {
		receiver.after(c.Between(0, 5*time.Second), deliver)
	}
}

// withSuccessor lets the checks treat a hand-over as the assignment that it reserves.
func withSuccessor(a model.Assignment) model.Assignment {
	if next := a.Successor(); next != nil {
		a.Node, a.ID, a.Generation, a.Epoch = next.Node, next.ID, next.Generation, next.Epoch
	}
	return a
}
