// Package agentsim gives the cluster simulation (test/sim/cluster) access to the agent's internal components. It only renames them.
// It is not a supported API: it changes whenever they do.
package agentsim

import (
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/blackout"
	"github.com/quorate/quorate/pkg/nodeagent/internal/enrol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/fencing"
	"github.com/quorate/quorate/pkg/nodeagent/internal/groups"
	"github.com/quorate/quorate/pkg/nodeagent/internal/journal"
	"github.com/quorate/quorate/pkg/nodeagent/internal/member"
	"github.com/quorate/quorate/pkg/nodeagent/internal/publish"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Types of the components.
//
//nolint:revive // each is documented where it is defined
type (
	Reader          = apicache.Reader
	Gate            = assignment.Gate
	BlackoutOutcome = blackout.Outcome
	FreezerConfig   = blackout.Config
	EnrollerConfig  = enrol.Config
	Fencer          = fencing.Stepped
	FencerConfig    = fencing.Config
	Reconciler      = groups.Reconciler
	GroupsConfig    = groups.Config
	StuckConfig     = groups.StuckConfig
	StuckWatcher    = groups.StuckWatcher
	FileCodec       = journal.FileCodec
	Journal         = journal.Journal
	JournalConfig   = journal.Config
	WitnessConfig   = journal.WitnessConfig
	WitnessStore    = journal.WitnessStore
	MemberStepper   = member.Stepper
	Observation     = publish.Observation
	Publisher       = publish.Publisher
	PublisherConfig = publish.Config
	Reporter        = publish.Reporter
	ReporterConfig  = publish.ReporterConfig
	Applied         = state.Applied
	Credentials     = state.Credentials
	Evacuation      = state.Evacuation
	Problems        = state.Problems
	Settings        = state.Settings
	Snapshot        = state.Snapshot
	WitnessSettings = state.WitnessSettings
)

// Intervals of the components' loops.
const (
	CopyInterval = journal.CopyInterval
	WriteTimeout = state.JournalWriteTimeout
	ReporterTick = publish.ReporterTick
)

// Functions and tables of the components.
var (
	AsCached         = apicache.AsCached
	Objects          = apicache.Objects
	ResourceIndexes  = apicache.ResourceIndexes
	NewFreezer       = blackout.NewFreezer
	NewEnroller      = enrol.New
	NewFencer        = fencing.NewStepped
	NewReconciler    = groups.New
	NewStuckWatcher  = groups.NewStuckWatcher
	NewJournal       = journal.New
	NewWitnessStore  = journal.NewWitnessStore
	NewMemberStepper = member.NewStepper
	NewPublisher     = publish.NewStepped
	NewReporter      = publish.NewReporter
	NewProblems      = state.NewProblems
	MembershipConfig = state.MembershipConfig
	SettingsEqual    = state.SettingsEqual
	SettingsFrom     = state.SettingsFrom
)
