// Package agentsim gives the cluster simulation (test/sim/cluster) access to the agent's internal components. It only renames them.
// It is not a supported API: it changes whenever they do.
package agentsim

import (
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/blackout"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/core"
	"github.com/quorate/quorate/pkg/nodeagent/internal/fencing"
	"github.com/quorate/quorate/pkg/nodeagent/internal/groups"
	"github.com/quorate/quorate/pkg/nodeagent/internal/journal"
	"github.com/quorate/quorate/pkg/nodeagent/internal/member"
	"github.com/quorate/quorate/pkg/nodeagent/internal/netwatch"
	"github.com/quorate/quorate/pkg/nodeagent/internal/publish"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Types of the components.
//
//nolint:revive // each is documented where it is defined
type (
	Reader          = apicache.Reader
	Subscription    = clusterstate.Subscription
	Core            = core.Core
	CoreConfig      = core.Config
	Host            = core.Host
	Simulation      = core.Simulation
	BlackoutOutcome = blackout.Outcome
	Fencer          = fencing.Fencer
	SteppedFencer   = fencing.Stepped
	FencerConfig    = fencing.Config
	StuckConfig     = groups.StuckConfig
	FileCodec       = journal.FileCodec
	MemberStepper   = member.Stepper
	Prober          = netwatch.Prober
	Observation     = publish.Observation
	Publisher       = publish.Publisher
	PublisherConfig = publish.Config
	Credentials     = state.Credentials
	Settings        = state.Settings
	Snapshot        = state.Snapshot
	WitnessSettings = state.WitnessSettings
)

// Intervals of the components' loops.
const (
	CopyInterval  = journal.CopyInterval
	WriteTimeout  = state.JournalWriteTimeout
	ReachInterval = netwatch.ReachInterval
	ReporterTick  = publish.ReporterTick
)

// Functions and tables of the components.
var (
	AsCached         = apicache.AsCached
	ResourceIndexes  = apicache.ResourceIndexes
	NewCore          = core.New
	NewFencer        = fencing.NewStepped
	NewStuckWatcher  = groups.NewStuckWatcher
	NewMemberStepper = member.NewStepper
	NewPublisher     = publish.NewStepped
	MembershipConfig = state.MembershipConfig
	SettingsEqual    = state.SettingsEqual
	SettingsFrom     = state.SettingsFrom
)
