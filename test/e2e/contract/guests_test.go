package contract

import (
	"testing"
	"time"

	"github.com/quorate/quorate/test/internal/agentguests"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// TestGuests runs the table for the types that need SCSI reservations or DRBD. Each node is an emulated guest with a real agent.
func TestGuests(t *testing.T) {
	e2etest.Long(t)
	b := &bed{
		emulated:     true,
		restartAgent: func(c *cell, node string) { c.on(node, agentguests.RestartAgent) },
		intervals:    "{looksAliveInterval: 5s, isAliveInterval: 15s}",
		pause:        3 * time.Second,
		settle:       20 * time.Second,
	}
	suite, c := agentguests.Up(t, "contract", clusterFile(t, agentguests.Octets[home], agentguests.Octets[standby], "2s"), nil)
	b.Suite = suite
	b.install(c, "wrap /usr/sbin/e2fsck", "")
	b.runTable(t)
}
