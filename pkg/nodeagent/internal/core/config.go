package core

import (
	"context"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/blackout"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/enrol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/fencing"
	"github.com/quorate/quorate/pkg/nodeagent/internal/groups"
	"github.com/quorate/quorate/pkg/nodeagent/internal/journal"
	"github.com/quorate/quorate/pkg/nodeagent/internal/member"
	"github.com/quorate/quorate/pkg/nodeagent/internal/publish"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Config holds what the store needs, and what most components share.
type Config struct {
	Log               logr.Logger
	NodeName, Cluster string
	// Boot is the wall-clock time at which Clock.Now was 0.
	Boot       time.Time
	Clock      Clock
	Membership Membership
	Lease      *member.Lease

	// API caches the API server's objects. Server reads from it directly, and Writer writes to it.
	API    clusterstate.API
	Server apicache.Server
	Writer publish.Writer
}

// Clock is the time since boot.
type Clock interface {
	groups.Clock
	journal.Clock
}

// Membership is the membership loop.
type Membership interface {
	blackout.Membership
	enrol.Membership
	groups.Membership
	journal.Membership
	journal.WitnessMembership
	// SetReachesAPI sets whether heartbeats announce that this node reaches the API server.
	SetReachesAPI(ctx context.Context, reaches bool) error
}

// Epochs stores the highest epoch of each group (O6).
type Epochs interface {
	journal.Epochs
	Floor(groupUID string) model.Epoch
}

// Send queues a message for another agent without blocking.
type Send func(to model.NodeID, key string, data []byte)

// Host connects the components to their host. The components' own configurations explain the fields.
type Host struct {
	// The state directory. Stored are the settings in it, or nil.
	Files       enrol.Files
	Stored      *state.Settings
	JournalDisk journal.Disk
	// PreviousDisk is the journal's copy from before deletions.
	PreviousDisk journal.Disk
	Epochs       Epochs

	// The other agents.
	OnWait                                 state.WaitFunc
	Network                                journal.Network
	SendHandOver, SendMigration, SendReach Send
	// OnHandOver is called after each pass of the reconciler during a hand-over. It may be nil.
	OnHandOver func()

	// The resources on this host.
	Monitor    groups.Monitor
	Migrations groups.Migrations
	Freezing   blackout.Monitor
	Prepare    func(monitor.GroupDesired)
	// Reconciling is groups.Observer.Reconciling.
	Reconciling   func(groups int) time.Duration
	OnBlackoutEnd func(blackout.Outcome)

	// Fencing, of this host and of others.
	Guardian  groups.Guardian
	ResetHost func([]monitor.Leftover)
	CanReset  bool
	Power     fencing.PowerSwitch
	Secret    func(ctx context.Context, namespace, name string) (map[string][]byte, error)
	WallClock func() time.Time

	// Describe adds the host's own facts to an observation. The other sources of status are optional.
	Describe       func(*publish.Observation)
	Instances      func() []v1alpha1.AgentInstance
	HasBalancers   func() bool
	BalancerStatus func(uid string) (*v1alpha1.BalancerStatus, bool)
	Checkpoint     func(uid string) *v1alpha1.CheckpointStatus
	Throttle       *publish.Throttle
	Metrics        *publish.Metrics

	// Simulation is the zero value on a real host.
	Simulation Simulation
}

// Simulation replaces the parts of the components that would start a goroutine, block or use a file.
type Simulation struct {
	NewPublisher   func(publish.Config) *publish.Publisher
	NewFencer      func(fencing.Config) *fencing.Fencer
	WitnessJournal journal.WitnessJournal
	Go             func(func())
	FenceLock      sync.Locker
	Codec          journal.Codec
	Many           int
	// NoHints leaves out two hints from the reconciler that change only when the publisher writes.
	NoHints bool
}
