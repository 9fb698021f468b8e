package groups

import (
	"testing"

	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
)

// An agent that restarts without its settings has no generation, and has not adopted what its predecessor left running.
func TestGuardianWatchesUntilAdoption(t *testing.T) {
	node, lease := &fakeNode{}, &memoryLease{active: true}
	cfg := fakeConfig(t, &agenttest.Clock{}, node, &fakeMonitor{})
	cfg.Lease, cfg.Objects = lease, func() *apicache.Reader { return nil }
	node.stand(nil, 0, 0)
	New(cfg).Step(t.Context())
	if !lease.active {
		t.Error("the guardian was told that nothing runs")
	}
}
