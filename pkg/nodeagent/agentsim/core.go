package agentsim

import (
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/core"
	"github.com/quorate/quorate/pkg/nodeagent/internal/fencing"
	"github.com/quorate/quorate/pkg/nodeagent/internal/netwatch"
)

// Types of the wiring that the agent and the simulation share. A release makes each name permanent, so add few.
//
//nolint:revive // each is documented where it is defined
type (
	Core         = core.Core
	CoreConfig   = core.Config
	CoreFencer   = fencing.Fencer
	Host         = core.Host
	Prober       = netwatch.Prober
	Simulation   = core.Simulation
	Subscription = clusterstate.Subscription
)

// ReachInterval is the interval of the gateway check.
const ReachInterval = netwatch.ReachInterval

// NewCore connects the agent's components.
var NewCore = core.New
