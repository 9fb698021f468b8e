package contract

import (
	"cmp"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/agentguests"
	"github.com/quorate/quorate/test/lab"
)

// checkFailover cuts the power of standby, because home has the deciding vote and the guests' SCSI target.
func checkFailover(c *cell) {
	c.keep = true
	c.createGroup()
	if !c.balanced {
		c.patchGroup(`{"preferredOwners": ["node-b", "node-a"]}`)
	}
	c.addSubject()
	c.setGroup(v1alpha1.DesiredOnline)
	c.await("the first start", func() error { return cmp.Or(c.groupOnline(standby)(), c.serving()) })
	c.on(c.user(standby), c.store)
	c.await("before the power cut", func() error { return cmp.Or(c.groupOnline(standby)(), c.serving()) })

	c.together(func() {
		if c.bed.emulated {
			agentguests.PowerCut(c.Test, standby)
		} else {
			c.PowerCut(standby)
		}
		c.AwaitNodes(v1alpha1.NodeDown, standby)
	})

	c.await("the failover", c.groupOnline(home))
	c.await("the new owner serves", c.onlineAndAnswers)
	c.await("the new owner has the data", func() error {
		_, err := c.try(c.user(home), c.load)
		return err
	})
}

// user returns the host that uses the resource while it runs on owner.
func (c *cell) user(owner string) string {
	if c.local {
		return owner
	}
	return lab.Client
}
