package publish

import (
	"context"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Config configures a Publisher.
type Config struct {
	Log      logr.Logger
	NodeName string
	// Boot is the wall-clock time at boot, from which the times in reports count.
	Boot time.Time
	// Started is the time since boot at which this agent started.
	Started time.Duration
	API     clusterstate.API
	Writer  Writer
	Source  Source
	// Checkpoint returns the status of a resource's checkpoints, or nil to keep the published one. It is optional.
	Checkpoint func(uid string) *v1alpha1.CheckpointStatus
	// RollCallEnded reports whether every node that may hold a resource has answered the current roll call.
	// It is optional.
	RollCallEnded func(context.Context, *apicache.Reader) bool
	// Throttle and Metrics are optional.
	Throttle *Throttle
	Metrics  *Metrics
}

// Source supplies the content of the statuses.
type Source interface {
	// Observe collects the inputs of status.agent.
	Observe() *Observation
	// Applied returns what the monitor was last told about a group.
	Applied(groupUID string) (state.Applied, bool)
	// EpochFloor returns the highest epoch of a group on this node's disk.
	EpochFloor(groupUID string) model.Epoch
	// Journal returns the current value of status.agent.journal.
	Journal() *v1alpha1.AgentJournal
	// GenerationBegun reports whether it is known what the node's previous generation left behind.
	GenerationBegun() bool
	// BalancerStatus returns this node's share of a load balancer. If known is false, the published status stays.
	BalancerStatus(uid string) (status *v1alpha1.BalancerStatus, known bool)
}

// Writer writes to the API server.
type Writer interface {
	Apply(ctx context.Context, a kube.Applied) (version string, err error)
	PatchStatus(ctx context.Context, o kube.Object, how types.PatchType, patch []byte, manager string) error
}
