package journal

import (
	"context"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Config holds every input of a Journal.
type Config struct {
	Log               logr.Logger
	NodeName, Cluster string
	// Boot is the wall-clock time at which Clock.Now was 0.
	Boot     time.Time
	Problems *state.Problems
	// State supplies the API server's objects and the peers' reports, and receives the journal's copy.
	State *clusterstate.Store
	// Gate receives the journal's choice of the assignment source.
	Gate *assignment.Gate

	Clock      Clock
	Disk       Disk
	Network    Network
	Membership Membership
	Lease      Lease
	Node       Node
	Epochs     Epochs
	Witness    Witness
	OnWait     state.WaitFunc
	// PreviousDisk is the file that Disk.KeepCopy(PreviousSuffix) replaces.
	PreviousDisk Disk
	// Server serves the direct reads of those who read the journal's copy of the objects.
	Server apicache.Server

	// Codec replaces the file's encoding, and Many replaces autonomy.DefaultMany. Only a simulation sets them.
	Codec Codec
	Many  int
}

// Clock is the package's only source of time.
type Clock interface {
	// Now returns the time since boot.
	Now() time.Duration
	After(d time.Duration) <-chan time.Time
	Tick(d time.Duration) <-chan time.Time
}

// Disk holds the journal's one file.
type Disk interface {
	// Path names the file in messages.
	Path() string
	// Read returns fs.ErrNotExist if the file was never written.
	Read() ([]byte, error)
	// Write replaces the file atomically. When it returns nil, the content survives a power cut.
	Write(raw []byte) error
	// KeepCopy preserves the current content under the file's name plus suffix.
	KeepCopy(suffix string) error
	// Background runs a write that the journal does not wait for, at any later time.
	Background(write func())
}

// Network carries messages to the other nodes' journals. Incoming messages go to Journal.Receive.
type Network interface {
	// Send must not block, and may drop the message.
	Send(to model.NodeID, m *autonomy.Message)
	// Linked reports for each peer whether messages pass in both directions.
	Linked() map[model.NodeID]bool
}

// Membership is the membership loop.
type Membership interface {
	Snapshot() *state.Snapshot
	// SetPending sets whether heartbeats announce that the node uses its journal. When it returns nil, they do.
	SetPending(ctx context.Context, pending bool) error
}

// Lease is the node's right to act. It is more recent than the snapshot.
type Lease interface {
	// Acting returns the generation that may act, and until when.
	Acting() (model.Generation, time.Duration)
}

// Node is the rest of the agent.
type Node interface {
	// HasBegun reports whether the generation has begun, so that it is known what runs on this node.
	HasBegun(generation model.Generation) bool
	// Report describes what runs on this node. It updates before, the resource statuses last reported.
	Report(before map[string]v1alpha1.ResourceStatus) *autonomy.Report
}

// Epochs stores the lowest epoch that the node still accepts for each group (O6).
type Epochs interface {
	RaiseFloor(groupUID string, epoch model.Epoch) error
}

// Witness saves the journal on the witness while this node holds it.
type Witness interface {
	// Keep queues a state. Journal.WitnessSaved is called once it is saved.
	Keep(k *autonomy.Keep)
}
