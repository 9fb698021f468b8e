package nodeagent

import (
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/fencing"
	"github.com/quorate/quorate/pkg/nodeagent/internal/override"
	"github.com/quorate/quorate/pkg/nodeagent/internal/process"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/watchdog"
)

// These types have the fields of the components' own. They are not aliases, because apidiff counts a type that has moved to another
// package as an incompatible change.
type (
	// NetworkSettings is one network of the cluster.
	NetworkSettings state.NetworkSettings
	// NodeSettings is one node of the cluster.
	NodeSettings state.NodeSettings
	// WitnessSettings is a witness as the QuorumConfig names it.
	WitnessSettings state.WitnessSettings
	// ConfirmOff is an operator's confirmation that a host is powered off.
	ConfirmOff fencing.ConfirmOff
	// FenceStatus is this host's view of power fencing.
	FenceStatus fencing.FenceStatus
	// ClearForeign is an operator's confirmation that the owner of foreign keys on a disk is gone.
	ClearForeign override.ClearForeign
	// LocalDecision is a decision or operator request in the journal that the API server does not have yet.
	LocalDecision assignment.LocalDecision
)

// Settings are what the agent needs from the API to take part in its cluster: the content of cluster.json in the state directory.
// The file holds the heartbeat keys and is readable only by root. The fields mirror, and are described at, internal/state.Settings.
type Settings struct {
	Cluster          string            `json:"cluster"`
	ClusterID        string            `json:"clusterID"`
	NodeName         string            `json:"nodeName"`
	Self             model.NodeID      `json:"self"`
	Interval         time.Duration     `json:"interval"`
	Threshold        int               `json:"threshold"`
	Port             uint16            `json:"port"`
	SelfFence        time.Duration     `json:"selfFence"`
	FunctionalLevel  int32             `json:"functionalLevel,omitempty"`
	FreezeTimeout    time.Duration     `json:"freezeTimeout,omitempty"`
	WatchdogDevice   string            `json:"watchdogDevice,omitempty"`
	DynamicVotes     bool              `json:"dynamicVotes"`
	Autonomy         bool              `json:"autonomy,omitempty"`
	Balancers        bool              `json:"balancers,omitempty"`
	Witness          *WitnessSettings  `json:"witness,omitempty"`
	WitnessOnly      bool              `json:"witnessOnly,omitempty"`
	EarlierWitnesses []WitnessSettings `json:"earlierWitnesses,omitempty"`
	Networks         []NetworkSettings `json:"networks"`
	Nodes            []NodeSettings    `json:"nodes"`
	Keys             [][]byte          `json:"keys"`
}

// String names the witness for messages.
func (w *WitnessSettings) String() string { return (*state.WitnessSettings)(w).String() }

// Stuck returns what the agent and its guardian do when a resource misses its stop deadline: reset the host (O10, O17). An operator
// who wants to inspect such a host instead starts the agent without a SysRq trigger.
func Stuck(resetter watchdog.Resetter, log logr.Logger) func([]monitor.Leftover) {
	return process.ResetWhenStuck(resetter, log)
}
