package shutdown

import (
	"context"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Config configures a Coordinator.
type Config struct {
	Log               logr.Logger
	NodeName, Cluster string
	StateDir, RunDir  string
	// Evacuation is shared with the group reconciler.
	Evacuation *state.Evacuation
	Membership Membership
	Lease      Lease
	Groups     Groups
	State      *clusterstate.Store
	// OnChange is called when the shutdown is announced in Status.
	OnChange func()
}

// Membership is the membership loop.
type Membership interface {
	Snapshot() *state.Snapshot
	Leave(ctx context.Context) error
}

// Lease tells the guardian whether anything runs.
type Lease interface {
	SetActive(active bool)
}

// Groups is the group reconciler.
type Groups interface {
	HasBegun(generation model.Generation) bool
	WakeUp()
}
