package groups

import (
	"context"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// Config holds every input of a Reconciler.
type Config struct {
	// Prepare is told what a hand-over will start here, and OnOutage that its clients are now waiting for this node.
	// Both may be nil, and must not block.
	Prepare  func(monitor.GroupDesired)
	OnOutage func()

	Log               logr.Logger
	NodeName, Cluster string
	Problems          *state.Problems
	Evacuation        *state.Evacuation

	Clock       Clock
	Membership  Membership
	Lease       Lease
	Guardian    Guardian
	Monitor     Monitor
	Enroller    Enroller
	Assignments Assignments
	Observer    Observer

	// Objects returns the API cache, or nil before it was first filled.
	Objects func() *apicache.Reader
	// PeersShuttingDown returns the statuses of the other members that are stopping their groups for a shutdown.
	PeersShuttingDown func() []*v1alpha1.AgentStatus
	// JournalAnnounced reports whether the heartbeats correctly announce whether this node uses a journal (J2).
	JournalAnnounced func() bool
	// Proofs returns the node generations whose hosts were powered off, or confirmed to be off.
	Proofs func(context.Context) (fenced, confirmed map[model.Member]bool, err error)
	// OnEditApplied is called for each resource whose new generation the monitor has taken. It may be nil.
	OnEditApplied func(kube.Key)
	// Unfenced returns the lost hosts that block resources in any group, and their settings (O66). nil means none.
	Unfenced func(off []model.Member) ([]lifecycle.UnfencedHost, []state.NodeSettings, error)
	// SendHandOver queues a message for ReceiveHandOver on another node, and must not block. nil leaves all moves to the manager.
	SendHandOver func(to model.NodeID, key string, data []byte)
	// SendMigration is the same for ReceiveMigration. Without it and Migrations, nothing moves live.
	SendMigration func(to model.NodeID, key string, data []byte)
	Migrations    Migrations
	// Linked reports for each peer whether such messages pass in both directions. It is set if SendHandOver is.
	Linked func() map[model.NodeID]bool
	// ResetHost is called when resources remain at the self-fence deadline.
	ResetHost func([]monitor.Leftover)
	// FenceLock is held while everything is being stopped. It defaults to a mutex; a simulation, which has one thread, passes its own.
	FenceLock sync.Locker
}

// Clock is the reconciler's only source of time.
type Clock interface {
	// Now returns the time since boot.
	Now() time.Duration
	After(d time.Duration) <-chan time.Time
	WithTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc)
}

// Membership is the membership loop.
type Membership interface {
	Snapshot() *state.Snapshot
	// SetReady declares that nothing is left of the generations before this one (O3).
	SetReady(ctx context.Context, generation model.Generation) error
}

// Lease is the node's right to run resources, which the guardian enforces. See member.Lease.
type Lease interface {
	Generation() model.Generation
	MayAct(generation model.Generation) error
	SetActive(active bool)
	SetClean(generation model.Generation)
	StopBegins() time.Duration
}

// Guardian gives access to the lock with which the guardian invalidates a generation (O11).
type Guardian interface {
	// Invalidated reports whether the guardian has begun to stop the generation.
	Invalidated(generation model.Generation) bool
	// Unlock removes the lock, once a later generation has cleaned up.
	Unlock() error
}

// Monitor starts, watches and stops resources. See monitor.Monitor.
type Monitor interface {
	SetIdentity(node model.NodeID, generation model.Generation, clusterID string) error
	Adopt() ([]resourcetype.Identity, error)
	CleanUp(ctx context.Context) []monitor.Leftover
	Apply(d monitor.GroupDesired) error
	Forget(groupUID string)
	ViewInstalled(view lifecycle.View)
	ViewLost()
	SetFencing(f lifecycle.Fencing)
	Reports() []monitor.GroupReport
	Named(namespace, name string) []monitor.GroupReport
	Active() bool
	StopAll(ctx context.Context, deadline time.Duration) []monitor.Leftover
}

// Enroller keeps the node's settings in step with the API.
type Enroller interface {
	// Sync reports whether the API's assignments may be applied, and when to call it again (0 for no limit).
	Sync(ctx context.Context, w *apicache.Reader) (usable bool, again time.Duration)
}

// Assignments selects between the API server's assignments and the journal's. See assignment.Gate.
type Assignments interface {
	Current() *assignment.Source
	Hold(s *state.Snapshot, api *apicache.Reader) (w *apicache.Reader, release func())
}

// Observer receives the reconciler's notifications, on the goroutine of Run.
type Observer interface {
	// Reconciling is called with the number of groups in a pass. It returns the longest delay until the next pass, or 0 for any.
	Reconciling(groups int) time.Duration
	// Reconciled is called at the end of each pass.
	Reconciled()
	// GenerationBegan is called with the groups that the new generation starts with.
	GenerationBegan(present []monitor.GroupReport)
	// ResourcesDeparted is called when the monitor has been told that resources have left the group.
	ResourcesDeparted(from *v1alpha1.ResourceGroup)
}
